package main

import (
	"context"
	"fmt"
	"net"
	"path/filepath"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench/vms"
)

// installer sets up the services on a director, with connection sync and default timers, and enables them at boot.
type installer func(ctx context.Context, at *vms.Site, index int) error

// The agent's ipvs-settings. By default, it syncs connections over its API.
const defaultSync, multicastSync = `{}`, `{"connection_sync":{"interface":"eth0"}}`

func installAgent(s settings, ipvsSettings string) installer {
	return func(ctx context.Context, at *vms.Site, index int) error {
		if err := s.agent.Install(ctx, at, index); err != nil {
			return err
		}
		m := at.Directors[index]
		if err := vms.CopyFile(ctx, m, filepath.Join(s.agent.CA, "token"), "/root/token"); err != nil {
			return err
		}

		script := &strings.Builder{}
		fmt.Fprintf(script, `
			cd /etc/lvs-agent
			put() { curl --fail-with-body -sS --cacert ca.pem --oauth2-bearer "$(cat /root/token)" -X PUT --data "$2" https://%s:8443/v1/$1 >&2; }
			put partners '{"d%d":"https://192.0.2.%d:8443"}'
			put ipvs-settings '%s'
`, vms.DirectorAddress(index), 2-index, 12-index, ipvsSettings)
		for i, v := range services {
			fmt.Fprintf(script, `put virtual-servers/echo%d '{"address":%q,"port":%d,"scheduler":"rr","forwarding_method":%q,`+
				`"health_check":{"tcp":{}},"recommended":true}'`+"\n",
				i, v.at.Addr(), v.at.Port(), v.method)
			fmt.Fprintf(script, `put virtual-servers/echo%d/real-servers '{"servers":{%q:{},%q:{}}}'`+"\n",
				i, net.JoinHostPort(v.servers[0], "7"), net.JoinHostPort(v.servers[1], "7"))
		}
		for name, vips := range instances {
			fmt.Fprintf(script, `put vrrp-instances/%s '{"virtual_router_id":51,"interface":"eth0","priority":%d,"sync_group":"all",`+
				`"virtual_addresses":["%s"],"recommended":true}'`+"\n",
				name, priorities[index], strings.Join(vips, `","`))
		}
		_, err := vms.Shell(ctx, m, script.String())
		return err
	}
}

func installKeepalived(ctx context.Context, at *vms.Site, index int) error {
	m, config := at.Directors[index], &strings.Builder{}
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
	_, err := vms.Shell(ctx, m, `
		echo ip_vs >/etc/modules-load.d/ipvs.conf
		printf 'net.ipv4.vs.sync_threshold=3 0\nnet.ipv4.vs.sync_refresh_period=60\n' >/etc/sysctl.d/sync.conf
		modprobe ip_vs
		systemctl restart systemd-sysctl
		systemctl enable --now keepalived`)
	return err
}
