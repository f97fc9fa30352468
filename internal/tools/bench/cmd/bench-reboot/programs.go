package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
)

// installer sets up the services on a director, with connection sync and default timers, and enables them at boot.
type installer func(ctx context.Context, m *machine.Machine, index int) error

func installAgent(s settings) installer {
	return func(ctx context.Context, m *machine.Machine, index int) (err error) {
		address, bundle := fmt.Sprintf("192.0.2.%d", 11+index), filepath.Join(s.ca, m.Name()+".bundle")
		err = errors.Join(
			s.runAgent(ctx, "ca", "issue", "--ca", s.ca, "--name", m.Name(), "--address", address, bundle),
			copyFile(ctx, m, bundle, "/root/bundle"),
			os.Remove(bundle),
			copyFile(ctx, m, filepath.Join(s.ca, "token"), "/root/token"),
			copyFile(ctx, m, s.deb, "/root/agent.deb"))
		if err != nil {
			return err
		}

		script := &strings.Builder{}
		fmt.Fprintf(script, `
			dpkg --install /root/agent.deb
			lvs-agent init --bundle /root/bundle
			systemctl start lvs-agent
			cd /etc/lvs-agent
			put() { curl --fail-with-body -sS --cacert ca.pem --oauth2-bearer "$(cat /root/token)" -X PUT --data "$2" https://%s:8443/v1/$1 >&2; }
			put partners '{"d%d":"https://192.0.2.%d:8443"}'
			put ipvs-settings '{"connection_sync":{"interface":"eth0"}}'
`, address, 2-index, 12-index)
		for i, v := range services {
			fmt.Fprintf(script, `put virtual-servers/echo%d '{"address":%q,"port":%d,"scheduler":"rr","forwarding_method":%q,"health_check":{"tcp":{}}}'`+"\n",
				i, v.at.Addr(), v.at.Port(), v.method)
			fmt.Fprintf(script, `put virtual-servers/echo%d/real-servers '{"servers":{%q:{},%q:{}}}'`+"\n",
				i, net.JoinHostPort(v.servers[0], "7"), net.JoinHostPort(v.servers[1], "7"))
		}
		for name, vips := range instances {
			fmt.Fprintf(script, `put vrrp-instances/%s '{"virtual_router_id":51,"interface":"eth0","priority":%d,"sync_group":"all","virtual_addresses":["%s"]}'`+"\n",
				name, priorities[index], strings.Join(vips, `","`))
		}
		_, err = shell(ctx, m, script.String())
		return err
	}
}

// runAgent runs a command of the agent on this host.
func (s settings) runAgent(ctx context.Context, args ...string) error {
	if output, err := exec.CommandContext(ctx, s.agent, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("lvs-agent %s: %w: %s", strings.Join(args, " "), err, output)
	}
	return nil
}

func copyFile(ctx context.Context, m *machine.Machine, source, path string) error {
	file, err := os.Open(source)
	if err != nil {
		return err
	}
	return errors.Join(m.WriteFile(ctx, path, file, 0o600), file.Close())
}

func installKeepalived(ctx context.Context, m *machine.Machine, index int) error {
	config := &strings.Builder{}
	fmt.Fprint(config, "global_defs {\n vrrp_version 3\n lvs_sync_daemon eth0\n}\nvrrp_sync_group all {\n group {\n  v4\n  v6\n }\n}\n")
	for name, vips := range instances {
		fmt.Fprintf(config, "vrrp_instance %s {\n state BACKUP\n interface eth0\n virtual_router_id 51\n priority %d\n virtual_ipaddress {\n  %s\n }\n}\n",
			name, priorities[index], strings.Join(vips, "\n  "))
	}
	for _, v := range services {
		fmt.Fprintf(config, "virtual_server %s %d {\n protocol TCP\n lvs_sched rr\n lvs_method %s\n", v.at.Addr(), v.at.Port(), strings.ToUpper(v.method))
		for _, server := range v.servers {
			fmt.Fprintf(config, " real_server %s 7 {\n  TCP_CHECK {\n  }\n }\n", server)
		}
		fmt.Fprint(config, "}\n")
	}
	if err := m.WriteFile(ctx, "/etc/keepalived/keepalived.conf", strings.NewReader(config.String()), 0o644); err != nil {
		return err
	}
	// The agent sets the same, so that the kernel reports a connection from its first packets on.
	_, err := shell(ctx, m, `
		echo ip_vs >/etc/modules-load.d/ipvs.conf
		printf 'net.ipv4.vs.sync_threshold=3 0\nnet.ipv4.vs.sync_refresh_period=60\n' >/etc/sysctl.d/sync.conf
		modprobe ip_vs
		systemctl restart systemd-sysctl
		systemctl enable --now keepalived`)
	return err
}
