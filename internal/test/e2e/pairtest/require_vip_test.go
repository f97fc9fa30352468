package pairtest

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const vipCheck = `"health_check":{"interval":"1s","timeout":"900ms","fall":2,"require_vip":true,"tcp":{"port":80}}`

// vipService is a service on port 80 with both real servers.
type vipService struct {
	vip, options string
	// fault is a command that stops a server from receiving the service's traffic, and fix undoes it.
	fault, fix string
}

func (s vipService) address() netip.Addr { return netip.MustParseAddr(s.vip) }

func (s vipService) server(number int) string {
	if s.address().Is6() {
		return fmt.Sprintf("[2001:db8::%d]:80", number)
	}
	return fmt.Sprintf("192.0.2.%d:80", number)
}

func directService(vip, options string) vipService {
	return vipService{vip, `"forwarding_method":"dr"` + options, "address delete " + vip + " dev lo", "address add " + vip + " dev lo"}
}

func tunnelService(vip, tunnel, link string) vipService {
	return vipService{vip, `"forwarding_method":"tunnel","tunnel":` + tunnel, "link set " + link + " down", "link set " + link + " up"}
}

// The directors filter reverse paths strictly and have a stateful firewall. The servers forward, so a broken one passes
// the backup's probes on to the active director.
func TestServerThatLosesTheVIPFailsOnBothDirectors(t *testing.T) {
	for name, test := range map[string]struct {
		instance string
		services map[string]vipService
	}{
		"dr": {"", map[string]vipService{
			"tcp4": directService("192.0.2.100", ""), "tcp6": directService("2001:db8::100", ""),
			"udp4": directService("192.0.2.101", `,"protocol":"udp"`), "udp6": directService("2001:db8::101", `,"protocol":"udp"`),
		}},
		"virtual MAC": {`,"virtual_mac":true`, map[string]vipService{
			"tcp4": directService("192.0.2.100", ""), "tcp6": directService("2001:db8::100", ""),
		}},
		"tunnel": {"", map[string]vipService{
			"ipip4": tunnelService("192.0.2.100", `{}`, "tunnel4"), "ipip6": tunnelService("2001:db8::100", `{}`, "tunnel6"),
			"gue4": tunnelService("192.0.2.101", `{"type":"gue","port":6080}`, "tunnel4"),
			"gue6": tunnelService("2001:db8::101", `{"type":"gue","port":6080,"checksum":"checksum"}`, "tunnel6"),
			"gre4": tunnelService("192.0.2.102", `{"type":"gre","checksum":"checksum"}`, "gre4"),
			"gre6": tunnelService("2001:db8::102", `{"type":"gre"}`, "gre6"),
		}},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "dr" {
				testmark.Long(t)
			}
			p := newVIPPair(t, test.instance, test.services)
			if name == "tunnel" {
				addTunnels(t, p.RS1.Host, 21)
				addTunnels(t, p.RS2.Host, 22)
			}
			want := func(rs2 string, serving ...string) {
				t.Helper()
				for name, s := range test.services {
					for _, d := range p.Directors {
						wantReason(t, d, name, s.server(21), "")
						wantReason(t, d, name, s.server(22), rs2)
					}
					if !strings.Contains(s.options, "udp") {
						wantServedBy(t, p.Client, s.address(), serving...)
					}
				}
			}
			want("", "rs1", "rs2")
			for _, s := range test.services {
				shell(t, p.RS2.Host, "ip "+s.fault)
			}
			want("no response on the VIP", "rs1")
			if name == "dr" {
				file := filepath.Join(p.Agent.Dir, "d1", "agent.hcl")
				if output := shell(t, p.D1.Host, p.Agent.Binary+" doctor --config "+file+" || true"); !strings.Contains(output, "ip address add 192.0.2.100/32") {
					t.Errorf("doctor does not print the fix:\n%s", output)
				}
			}
			for _, s := range test.services {
				shell(t, p.RS2.Host, "ip "+s.fix)
			}
			want("", "rs1", "rs2")
			if got := shell(t, p.RS1.Host, "ss -Htn state syn-recv"); strings.Count(got, "\n") > 2 {
				t.Errorf("probes leave half-open connections:\n%s", got)
			}
			if got := shell(t, p.D2.Host, "tail -n +2 /proc/net/ip_vs_conn"); got != "" {
				t.Errorf("probes leave connection entries:\n%s", got)
			}
		})
	}
}

func TestVIPProbeFollowsTheServersFirewall(t *testing.T) {
	testmark.Long(t)
	web := directService("192.0.2.100", "")
	p := newVIPPair(t, "", map[string]vipService{"web": web, "udp": directService("192.0.2.101", `,"protocol":"udp"`)})

	t.Log("rs1 drops echo requests and passes the VIP's port to a container, and nothing listens there on rs2")
	inside := lab.Start(t)
	container := inside.Host(t, "container", "10.0.0.2/24")
	if err := p.RS1.Host.PlugInto(inside, "eth1", netip.MustParsePrefix("10.0.0.1/24")); err != nil {
		t.Fatal(err)
	}
	shell(t, container, "ip route add default via 10.0.0.1")
	traffic.ServeWeb(t, container, 80)
	shell(t, p.RS1.Host, `iptables-legacy -A INPUT -p icmp -j DROP
		iptables-legacy -t nat -A PREROUTING -d 192.0.2.100 -p tcp --dport 80 -j DNAT --to 10.0.0.2`)
	shell(t, p.RS2.Host, "iptables-legacy -t nat -A PREROUTING -d 192.0.2.100 -p tcp --dport 80 -j DNAT --to :81")
	for _, d := range p.Directors {
		wantReason(t, d, "web", web.server(22), "connection refused on the VIP 192.0.2.100:80")
		wantReason(t, d, "web", web.server(21), "")
		wantReason(t, d, "udp", web.server(21), "")
	}
	wantServedBy(t, p.Client, web.address(), "container")
}

func TestDirectorsThatAreServersPassWhileTheyHaveTheVIP(t *testing.T) {
	testmark.Long(t)
	p := newPair(t)
	p.serveOnDirectors(t, `{"connection_sync":{"interface":"eth0"}}`)
	for _, d := range p.Directors {
		shell(t, d.Host, "sysctl -qw net.ipv4.ip_forward=1")
		put(t, d, "/v1/virtual-servers/web", `{"address":"192.0.2.100","port":80,"scheduler":"rr","forwarding_method":"dr","follow":"web",`+vipCheck+"}")
	}
	wantFollowed(t, p.D1, p.D2)
	for range 3 { // a balanced probe would fail every other time
		for _, d := range p.Directors {
			wantNextRoundPasses(t, d, "192.0.2.11:80")
			wantNextRoundPasses(t, d, "192.0.2.12:80")
		}
	}
	wantServedBy(t, p.Client, vip.Addr(), "d1", "d2")
	shell(t, p.D2.Host, "ip address delete 192.0.2.100/32 dev lo")
	wantReason(t, p.D1, "web", "192.0.2.12:80", "no response on the VIP")
	wantServedBy(t, p.Client, vip.Addr(), "d1")
}

// newVIPPair returns a pair on which d1 is active for the services.
func newVIPPair(t *testing.T, instanceOptions string, services map[string]vipService) *pair {
	t.Helper()
	var vips []netip.Addr
	byFamily := map[spec.Family][]string{}
	for _, s := range services {
		family := spec.FamilyOf(s.address())
		vips = append(vips, s.address())
		bits := map[spec.Family]int{spec.IPv4: 24, spec.IPv6: 64}[family]
		byFamily[family] = append(byFamily[family], fmt.Sprintf(`"%s/%d"`, s.vip, bits))
	}
	p := &pair{Pair: fixture.MustPair(t, fixture.Config{IPv6: true}, vips...)}
	for _, s := range p.Servers {
		shell(t, s.Host, "sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1")
	}
	p.MustStart(t)
	for i, d := range p.Directors {
		shell(t, d.Host, `sysctl -qw net.ipv4.conf.all.rp_filter=1
			for tables in iptables-legacy ip6tables-legacy; do
				$tables -A INPUT -p tcp --sport 80 -m conntrack ! --ctstate ESTABLISHED -j DROP
			done`)
		for family, addresses := range byFamily {
			if family == spec.IPv6 {
				addresses = append([]string{`"fe80::33/64"`}, addresses...)
			}
			put(t, d, "/v1/vrrp-instances/"+string(family), fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,
				"advertisement_interval":"500ms","virtual_addresses":[%s]%s}`, 150-50*i, strings.Join(addresses, ","), instanceOptions))
		}
		for name, s := range services {
			put(t, d, "/v1/virtual-servers/"+name, fmt.Sprintf(`{"address":%q,"port":80,"scheduler":"rr",%s,%s}`, s.vip, s.options, vipCheck))
			put(t, d, "/v1/virtual-servers/"+name+"/real-servers/"+s.server(21), "{}")
			put(t, d, "/v1/virtual-servers/"+name+"/real-servers/"+s.server(22), "{}")
		}
	}
	lab.Eventually(t, "d1 is active", func() bool {
		return strings.Count(p.D1.MustCall(t, http.MethodGet, "/v1/vrrp-instances", ""), `"state":"active"`) == len(byFamily)
	})
	return p
}

func addTunnels(t *testing.T, server *lab.Host, number int) {
	t.Helper()
	shell(t, server, fmt.Sprintf(`modprobe -a fou fou6
		sysctl -qw net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.default.rp_filter=0
		ip link add tunnel4 up type ipip local 192.0.2.%[1]d
		ip link add tunnel6 up type ip6tnl mode any local 2001:db8::%[1]d
		ip link add gre4 up type gre local 192.0.2.%[1]d csum
		ip link add gre6 up type ip6gre local 2001:db8::%[1]d
		ip fou add port 6080 gue
		ip fou add port 6080 gue -6`, number))
}

func shell(t *testing.T, h *lab.Host, script string) string {
	t.Helper()
	output, err := h.Output(t.Context(), "sh", "-ec", script)
	if err != nil {
		t.Fatal(err)
	}
	return output
}

func serverStatus(t *testing.T, d *director.Director, service, server string) spec.RealServerStatus {
	t.Helper()
	var status spec.Status
	if err := json.Unmarshal([]byte(d.MustCall(t, http.MethodGet, "/v1/status", "")), &status); err != nil {
		t.Fatal(err)
	}
	return status.VirtualServers[service].RealServers[server]
}

// wantReason waits until a server is out for this reason, or passes if the reason is empty.
func wantReason(t *testing.T, d *director.Director, service, server, reason string) {
	t.Helper()
	lab.Eventually(t, fmt.Sprintf("%s reports %q for %s/%s", d.Host.Name(), reason, service, server), func() bool {
		s := serverStatus(t, d, service, server)
		if reason == "" {
			return s.Weight > 0 && s.Check.Passed
		}
		return !s.Healthy && s.Weight == 0 && strings.HasPrefix(s.Reason, reason)
	})
}

func wantNextRoundPasses(t *testing.T, d *director.Director, server string) {
	t.Helper()
	before := serverStatus(t, d, "web", server).Check
	var after *spec.CheckFacts
	lab.Eventually(t, "another round ends", func() bool {
		after = serverStatus(t, d, "web", server).Check
		return after.At.After(before.At)
	})
	if !after.Passed {
		t.Fatalf("%s fails on %s: %s", server, d.Host.Name(), after.Reason)
	}
}

// wantServedBy checks that no connection fails, and that exactly these servers respond.
func wantServedBy(t *testing.T, client *lab.Host, vip netip.Addr, servers ...string) {
	t.Helper()
	got, err := traffic.Ask(t.Context(), client, netip.AddrPortFrom(vip, 80), 6)
	for _, name := range servers {
		if err != nil || got[name] == 0 || len(got) != len(servers) {
			t.Fatalf("responses on %s: %v, %v; want them from %v", vip, got, err, servers)
		}
	}
}
