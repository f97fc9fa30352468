package site

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix"
)

// hostSysctls are what other software has set before the agent starts.
var hostSysctls = map[matrix.Value]map[string]string{
	matrix.SyncPorts:       {"net.ipv4.vs.sync_ports": "4"},
	matrix.SyncVersion:     {"net.ipv4.vs.sync_version": "0"},
	matrix.SyncPersistMode: {"net.ipv4.vs.sync_persist_mode": "1"},
	matrix.RoutedServers:   forwardingByInterface,
	// Without it, the write is a mistake: the service would stop at the next reboot.
	matrix.OptOut: forwardingByInterface,
}

var forwardingByInterface = map[string]string{"net.ipv4.conf.eth0.forwarding": "1", "net.ipv4.conf.eth1.forwarding": "1"}

// firewallRules are those of ufw, with the openings of docs/guides/firewalls.md. The operand is the family's ICMP.
const firewallRules = `*filter
:INPUT DROP
:FORWARD DROP
:OUTPUT ACCEPT
-A INPUT -i lo -j ACCEPT
-A INPUT -p %s -j ACCEPT
-A INPUT -p 112 -j ACCEPT
-A INPUT -p tcp --dport 80 -j ACCEPT
-A INPUT -p udp --dport 80 -j ACCEPT
-A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
-A INPUT -m conntrack --ctstate INVALID -j DROP
-A INPUT -p tcp --dport 8443 -j ACCEPT
-A FORWARD -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
COMMIT
`

// foreignService is in the format of ipvsadm --restore.
const foreignService = "-A -t 192.0.2.200:443 -s rr\n-a -t 192.0.2.200:443 -r 192.0.2.201:443 -g\n"

// prepareHosts gives the directors what the row's host has apart from the agent's configuration.
func (s *site) prepareHosts(ctx context.Context) (err error) {
	for _, d := range s.Directors {
		for _, value := range s.row {
			for key, setting := range hostSysctls[value] {
				err = errors.Join(err, d.Host.SetSysctl(key, setting))
			}
		}

		hasFirewall := s.row.Has(matrix.Firewall, matrix.Conntrack)
		switch {
		case s.row.Has(matrix.ForeignIPVS):
			err = errors.Join(err, feed(ctx, d.Host, foreignService, "ipvsadm", "--restore"))
		case hasFirewall && s.row.Has(matrix.IPv6):
			err = errors.Join(err, feed(ctx, d.Host, fmt.Sprintf(firewallRules, "ipv6-icmp"), "ip6tables-legacy-restore", "--wait"))
		case hasFirewall:
			err = errors.Join(err, feed(ctx, d.Host, fmt.Sprintf(firewallRules, "icmp"), "iptables-legacy-restore", "--wait"))
		}
	}
	return err
}

// feed runs a program on a host with this standard input.
func feed(ctx context.Context, h *lab.Host, input, program string, arguments ...string) error {
	return h.Do(func() error {
		cmd := exec.CommandContext(ctx, program, arguments...)
		cmd.Stdin = strings.NewReader(input)
		if output, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s on %s: %w: %s", program, h.Name(), err, output)
		}
		return nil
	})
}
