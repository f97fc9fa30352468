package stocktest

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
)

// firewall filters the VIPs as firewalld and ufw do, and masquerades all that leaves for port 7.
const firewall = `table inet host {
	chain input {
		type filter hook input priority 0;
		meta l4proto != tcp accept; tcp dport 8443 accept;
		ct state established,related accept; ct state invalid drop;
		SERVICE accept; drop;
	};
	chain out { type nat hook postrouting priority 100; tcp dport 7 masquerade; };
}`

func TestStatusReportsAForwardChainThatDropsResponses(t *testing.T) {
	s := newSiteOf(t, fixture.Config{IPv6: true, Readers: true})
	listen(t, s.remote, 80)
	s.D1.MustCall(t, http.MethodPut, "/v1/partners", `{"d2":"`+s.D2.Endpoint+`"}`)
	s.D2.MustCall(t, http.MethodPut, "/v1/partners", `{"d1":"`+s.D1.Endpoint+`"}`)
	s.serve(t, "web", netip.AddrPortFrom(vip, 80), `"forwarding_method":"nat","source_nat":{}`, "198.51.100.21:80")
	s.activate(t)
	want := func(servedReason, redundantReason spec.Reason) {
		t.Helper()
		eventually(t, fmt.Sprintf("served is %s, and redundant is %s", servedReason, redundantReason), func() bool {
			var report spec.Serving
			must(t, json.Unmarshal([]byte(s.D2.MustCall(t, http.MethodGet, "/v1/serving", "")), &report))
			web := report.Services["web"]
			return web.Served.Reason == servedReason && web.Redundant != nil && web.Redundant.Reason == redundantReason
		})
		if _, err := dial(t, s.Client, "tcp", netip.AddrPort{}, netip.AddrPortFrom(vip, 80)); (err == nil) != (servedReason == serving.OK) {
			t.Errorf("served is %s, and a client gets: %v", servedReason, err)
		}
	}
	const closed = "table inet closed { chain forward { type filter hook forward priority 0; policy drop; }; }"
	run(t, s.D2.Host, "nft", closed)
	want(serving.OK, serving.NotForwarded)
	if output, err := s.command(t, s.D1, "failover", "web"); err == nil {
		t.Errorf("failover moved the VIP to a director that drops the responses:\n%s", output)
	}
	run(t, s.D2.Host, "nft", "delete table inet closed")
	want(serving.OK, serving.OK)

	release := s.D2.MustHold(t, "web") // so that d1 cannot yield
	run(t, s.D1.Host, "nft", closed)
	want(serving.NotForwarded, serving.NotForwarded)
	if output, err := s.command(t, s.D2, "status", "--check"); err == nil || !strings.Contains(output+err.Error(), "chain inet closed forward") {
		t.Errorf("status does not name the chain (%v):\n%s", err, output)
	}
	release()
	want(serving.OK, serving.NotForwarded)
	run(t, s.D1.Host, "nft", "delete table inet closed")
	want(serving.OK, serving.OK)
}

func TestDirectRoutingWorksBehindStatefulFirewalls(t *testing.T) {
	for name, c := range map[string]struct {
		rule string
		// closes means that the firewall passes FINs without help from source NAT's conntrack entries.
		closes bool
	}{
		"by port":           {"tcp dport { 7, 8 }", true},
		"by port and state": {"ct state new tcp dport { 7, 8 }", false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, "")
			run(t, s.D1.Host, "nft", strings.Replace(firewall, "SERVICE", c.rule, 1))
			near, far := listen(t, []*lab.Host{s.RS1.Host}, 7), listen(t, s.remote, 7)
			s.serve(t, "v4", netip.AddrPortFrom(vip, 7), `"forwarding_method":"dr"`, "192.0.2.21:7")
			s.serve(t, "v6", netip.AddrPortFrom(vip6, 7), `"forwarding_method":"dr"`, "[2001:db8::21]:7")
			s.activate(t)
			connect := func(when string) (links []link) {
				t.Helper()
				for _, address := range []netip.Addr{vip, vip6} {
					l := near.connect(t, s.Client, netip.AddrPort{}, netip.AddrPortFrom(address, 7))
					if talk(t, when, 100_000, l); l.server.RemoteAddr().String() != l.client.LocalAddr().String() {
						t.Errorf("%s: the server sees %s as %s", when, l.client.LocalAddr(), l.server.RemoteAddr())
					}
					links = append(links, l)
				}
				return links
			}
			wantClosed := func(when string, left int, links []link) {
				t.Helper()
				for _, l := range links {
					must(t, l.client.Close())
				}
				eventually(t, when+", IPVS sees the connections close", func() bool { return connectionsOn(t, s.D1) == left })
			}
			if c.closes {
				wantClosed("without source NAT", 0, connect("without source NAT"))
			}

			older := connect("before source NAT")
			s.serve(t, "translated", netip.AddrPortFrom(vip, 8), `"forwarding_method":"nat","source_nat":{}`, "198.51.100.21:7")
			l := far.connect(t, s.Client, netip.AddrPort{}, netip.AddrPortFrom(vip, 8))
			if seen := addressOf(l.server.RemoteAddr()).Addr(); seen != vip {
				t.Errorf("the source is %s, want the VIP", seen)
			}
			talk(t, "with source NAT", 100_000, append(older, l)...)
			wantClosed("with source NAT", len(older)+1, connect("with source NAT"))

			// conntrack stays on for another program's service, so the direct services still need their rules.
			run(t, s.D1.Host, "ipvsadm", "-A", "-t", "10.96.0.1:443")
			eventually(t, "the agent sees that service", func() bool {
				return strings.Contains(s.D1.MustCall(t, http.MethodGet, "/v1/status", ""), "10.96.0.1:443")
			})
			s.D1.MustCall(t, http.MethodDelete, "/v1/virtual-servers/translated?cascade=true", "")
			talk(t, "after source NAT", 100_000, append(older, connect("after source NAT")...)...)
			if got := run(t, s.D1.Host, "sysctl", "-n", "net.ipv4.vs.conntrack"); got != "1\n" {
				t.Errorf("conntrack is %s", got)
			}
		})
	}
}
