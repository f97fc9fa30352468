package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/container"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// setUpHAProxy follows the tutorial, but binds only IPv4, so that it works on any kernel.
const setUpHAProxy = `cd /etc/haproxy
openssl req -x509 -newkey rsa:2048 -nodes -days 90 -keyout vip.pem -out vip.crt -subj /CN=test
cat vip.crt >>vip.pem
cat >>haproxy.cfg <<'END'

frontend web
    bind :80
    bind :443 ssl crt /etc/haproxy/vip.pem
    monitor-uri /healthz
    http-request return content-type text/plain lf-string "%H\n"
END
systemctl start haproxy`

// proxyHost is a director as in the tutorial: Debian with systemd and HAProxy. It runs in a container, at native speed.
type proxyHost struct{ *container.Container }

// bootProxyHosts turns both directors into proxy hosts, and moves their programs there. pair.close shuts them down.
func (p *pair) bootProxyHosts(ctx context.Context) error {
	for role, slot := range []*program{&p.preferred, &p.other} {
		c, err := container.Start(ctx, p.Directors[role].Host, container.Nspawn)
		if err != nil {
			return err
		}
		h := proxyHost{c}
		p.proxyHosts = append(p.proxyHosts, h)

		if err := h.Run(ctx, setUpHAProxy); err != nil {
			return err
		}
		switch program := (*slot).(type) {
		case *agent:
			program.daemon, err = h.installAgent(ctx, p.Agent.Binary, p.Agent.Dir)
		case *keepalived:
			*slot = service{h, "keepalived.service"}
			err = h.installKeepalived(ctx, program.config())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// installAgent installs the agent with its own unit. dir has the pair's configuration files, which refer to each other by
// absolute paths, so it is copied to the same place.
func (h proxyHost) installAgent(ctx context.Context, binary, dir string) (service, error) {
	copied := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		return h.CopyFile(ctx, path, path)
	})

	packaging := filepath.Join("agent", "packaging")
	return service{h, "lvs-agent.service"}, errors.Join(copied,
		h.CopyFile(ctx, binary, "/usr/bin/lvs-agent"),
		h.CopyFile(ctx, filepath.Join(packaging, "lvs-agent.service"), "/etc/systemd/system/lvs-agent.service"),
		h.CopyFile(ctx, filepath.Join(packaging, "lvs-agent.sysusers"), "/usr/lib/sysusers.d/lvs-agent.conf"),
		h.Run(ctx, fmt.Sprintf(`systemd-sysusers
			cd %q
			install -D -m 644 %[2]s/agent.hcl /etc/lvs-agent/agent.hcl
			mkdir -m 700 %[2]s/state
			chown -R lvs-agent .`, dir, h.Host.Name())))
}

func (h proxyHost) installKeepalived(ctx context.Context, config string) error {
	return errors.Join(
		h.WriteFile(ctx, "/etc/keepalived/keepalived.conf", config),
		h.WriteFile(ctx, "/etc/default/keepalived", "DAEMON_ARGS=--vrrp\n"))
}

// systemdTime returns the CPU time that systemd and D-Bus have used. On an otherwise idle host, that is their responses to
// the unit check.
func (h proxyHost) systemdTime() time.Duration {
	return bench.UsageOf(service{h, "init.scope"}.group()).Time + bench.UsageOf(service{h, "dbus.service"}.group()).Time
}

var haproxyCounters = regexp.MustCompile(`(?s)\nCumReq: (\d+)\n.*\nCumSslConns: (\d+)\n`)

// checks returns how many HTTP and HTTPS requests HAProxy has received. Each check opens a connection.
func (h proxyHost) checks(ctx context.Context) (plain, secure int, err error) {
	socket := fmt.Sprintf("/proc/%d/root/run/haproxy/admin.sock", service{h, "init.scope"}.group())
	conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
	if err != nil {
		return 0, 0, err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()

	_, errWrite := io.WriteString(conn, "show info\n")
	info, errRead := io.ReadAll(conn)
	found := haproxyCounters.FindStringSubmatch(string(info))
	if found == nil {
		return 0, 0, errors.Join(fmt.Errorf("HAProxy reports no counters: %q", info), errWrite, errRead)
	}

	all, errAll := strconv.Atoi(found[1])
	secure, errSecure := strconv.Atoi(found[2])
	return all - secure, secure, errors.Join(errAll, errSecure)
}

// service is a program that systemd runs.
type service struct {
	host proxyHost
	unit string
}

func (s service) start(ctx context.Context) error {
	return s.host.Run(ctx, fmt.Sprintf("systemctl start %s || { journalctl --unit %[1]s --lines 20; exit 1; }", s.unit))
}

func (s service) stop() error { return s.host.Run(context.Background(), "systemctl stop "+s.unit) }

// group returns the process group of the main process, which systemd makes the leader of a session. Scripts have their own.
func (s service) group() int {
	for _, pid := range s.host.Processes(s.unit) {
		if session, err := unix.Getsid(pid); err == nil {
			return session
		}
	}
	return -1
}
