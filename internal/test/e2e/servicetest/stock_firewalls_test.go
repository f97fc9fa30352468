//go:build stock

package servicetest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ipvsSettings moves connection sync to a group and a port that the guide has not opened.
func ipvsSettings(conntrack bool) [2]string {
	return [2]string{"ipvs-settings", fmt.Sprintf(`{"connection_sync":{"interface":"eth0","group":"224.0.0.82","port":8849},
		"sysctls":{"ip_forward":true,"conntrack":%t}}`, conntrack)}
}

// managedFirewalls adds what the guide has not opened, and follows doctor's advice.
func (s *stockSite) managedFirewalls(t *testing.T) {
	s.addRoutes(t)
	s.putBoth(t, ipvsSettings(false),
		[2]string{"bgp-peers/router", `{"address":"192.0.2.3","remote_as":65000,"local_as":65001,"hold_time":"30s","bfd":{"interval":"1s","multiplier":10}}`},
		[2]string{"vrrp-instances/web6", `{"virtual_router_id":52,"interface":"eth0","virtual_mac":true,"virtual_addresses":["fe80::34/64","2001:db8::100/64"]}`},
		[2]string{"virtual-servers/web6", `{"address":"2001:db8::100","port":82,"additional_ports":["30000-30010"],"forwarding_method":"dr"}`},
		[2]string{"virtual-servers/web6/real-servers/[2001:db8::23]:0", "{}"},
		[2]string{"virtual-servers/nat", `{"address":"192.0.2.100","port":81,"forwarding_method":"nat"}`},
		[2]string{"virtual-servers/nat/real-servers/192.0.2.23:81", "{}"})
	macvlan := spec.VirtualLinkOf("eth0", 52, spec.IPv6).Name
	printed := s.wantFindings(t,
		[]string{"connection_sync", "BGP peer router", "virtual server nat", macvlan, "IPv6_rpfilter"},
		[]string{"connection_sync", "BGP peer router", "virtual server nat", "virtual server web6", "VRRP instance web6"})
	s.runPrinted(t, printed)

	// The remaining findings have no command or need a reboot. They are not false alarms.
	printed = s.wantFindings(t, []string{"virtual server nat", "IPv6_rpfilter"}, []string{"virtual server nat"})
	s.wantDropped(t, []string{"nat", "web6"}, []string{"nat"})
	s.alone(t, s.d1, func() {
		s.wantServedBy(t, s.d1, s.near, webService)
		if s.responds(t, s.far, natService) || s.responds(t, s.near, ipv6Service) {
			t.Error("d1 serves a client whose packets doctor reports as dropped")
		}
	})
	for _, text := range printed {
		if !strings.Contains(text, "sysctls = { conntrack = true }") {
			t.Errorf("doctor does not suggest conntrack for nat:\n%s", text)
		}
	}
	s.putBoth(t, ipvsSettings(true))
	s.wantEverythingAfterReboot(t)
}

func (s *stockSite) wantEverythingAfterReboot(t *testing.T) {
	t.Helper()
	s.reboot(t)
	s.wantOnlyAllowedClientServed(t)
	s.wantServed(t, s.far, natService, ipv6Service, rangeService)
	s.wantBFD(t)
	s.wantDropped(t, nil, nil)
	s.wantFindings(t, nil, nil)
}

// plainFirewalls replaces the firewalls with handwritten ones that open only the web port, and only for new connections.
func (s *stockSite) plainFirewalls(t *testing.T) {
	s.putBoth(t, ipvsSettings(false))
	s.onBoth(t, `
		systemctl disable --now firewalld
		for iptables in iptables ip6tables; do
			$iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
			$iptables -A INPUT -i lo -j ACCEPT
			$iptables -A INPUT -p ipv6-icmp -j ACCEPT
			$iptables -A INPUT -p tcp --dport 8080 -m conntrack --ctstate NEW -j ACCEPT
			$iptables -A INPUT -j REJECT
			$iptables -P FORWARD DROP
		done
		systemctl enable netfilter-persistent`, `
		ufw disable
		cat >/etc/nftables.conf <<-'END'
			flush ruleset
			table inet filter {
				chain input {
					type filter hook input priority filter; policy drop;
					ct state vmap { established : accept, related : accept, invalid : drop }
					iif lo accept
					meta l4proto ipv6-icmp accept
					tcp dport { 22, 8080 } ct state new accept
				}
				chain forward { type filter hook forward priority filter; policy drop; }
			}
			table ip unused {
				flags dormant
				chain input { type filter hook input priority filter; policy drop; }
			}
		END
		systemctl enable --now nftables`)
	all := []string{
		"VRRP instance web", "VRRP instance web6", "connection_sync", "BGP peer router", "API listener",
		"virtual server web", "virtual server web6", "virtual server nat",
	}
	s.wantDropped(t, []string{"nat", "web6"}, []string{"nat", "web6"})
	s.runPrinted(t, s.wantFindings(t, all, all))
	s.wantFindings(t, nil, nil)
	s.wantEverythingAfterReboot(t)
}
