package pairtest

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func ip(t *testing.T, d *director.Director, commands string) {
	t.Helper()
	if err := d.Host.IP(t.Context(), commands); err != nil {
		t.Fatal(err)
	}
}

// wantServing waits until a director's /servedz starts with a verdict, and its status has a warning about routes or none.
func (p *pair) wantServing(t *testing.T, d *director.Director, verdict, warning string) {
	t.Helper()
	lab.Eventually(t, fmt.Sprintf("%s reports %q and %q", d.Host.Name(), verdict, warning), func() bool {
		_, got := call(t, d.From(p.Client), http.MethodGet, "/servedz", "")
		status := d.From(p.Client).MustCall(t, http.MethodGet, "/v1/status", "")
		return strings.HasPrefix(got, verdict) && strings.Contains(status, warning) && strings.Contains(status, `"code":"no_route"`) == (warning != "")
	})
}

func (p *pair) wantResponses(t *testing.T) {
	t.Helper()
	lab.Eventually(t, "both servers respond", func() bool {
		got, err := traffic.Ask(t.Context(), p.Client, netip.AddrPortFrom(vip.Addr(), 80), 4)
		return err == nil && got["rs1"] > 0 && got["rs2"] > 0
	})
}

func TestServersWithoutARouteAreReported(t *testing.T) {
	p := newPair(t)
	for _, d := range p.Directors {
		put(t, d, "/v1/virtual-servers/web", `{"address":"192.0.2.100","port":80,"forwarding_method":"tunnel"}`)
		put(t, d, "/v1/virtual-servers/web/real-servers", `{"servers":{"198.51.100.21:80":{},"203.0.113.22:80":{}}}`)
	}
	const instance = `{"virtual_router_id":51,"interface":"eth0","advertisement_interval":"200ms","virtual_addresses":["192.0.2.100/24"],"priority":`
	const routes = `"virtual_routes":[{"destination":"198.51.100.0/24","via":"192.0.2.1"},{"destination":"203.0.113.0/24","via":"192.0.2.1"}]}`
	put(t, p.D1, "/v1/vrrp-instances/web", instance+"150}")
	p.wantServing(t, p.D1, "no: no_route", "2 of 2 healthy real servers fail: there is no route to 198.51.100.21")
	ip(t, p.D1, "route add default via 192.0.2.1\nroute add blackhole 203.0.113.22")
	p.wantServing(t, p.D1, "ok", "1 of 2 healthy real servers fail: there is no route to 203.0.113.22")
	ip(t, p.D1, "route del blackhole 203.0.113.22")
	p.wantServing(t, p.D1, "ok", "")

	t.Log("the backup gets its routes at a takeover")
	put(t, p.D2, "/v1/vrrp-instances/web", instance+"100,"+routes)
	p.wantActive(t, p.D1, p.D2)
	if status := p.D2.MustCall(t, http.MethodGet, "/v1/status", ""); strings.Contains(status, "no_route") {
		t.Errorf("the backup warns: %s", status)
	}
}

func TestServiceInAVRF(t *testing.T) {
	p := newPair(t)
	if err := p.D1.Host.IP(t.Context(), "link add probe type vrf table 9"); err != nil {
		testmark.Unavailable(t, "a kernel with VRFs")
	}
	for priority, d := range map[int]*director.Director{150: p.D1, 100: p.D2} {
		ip(t, d, "link add blue up type vrf table 1000")
		if err := d.Host.SetSysctl("net.ipv4.tcp_l3mdev_accept", "1"); err != nil { // for the API
			t.Fatal(err)
		}
		put(t, d, "/v1/virtual-servers/web", `{"address":"192.0.2.100","port":80,"scheduler":"rr","forwarding_method":"dr",
			"health_check":{"interval":"500ms","timeout":"400ms","source":"eth0","tcp":{}}}`)
		put(t, d, "/v1/virtual-servers/web/real-servers", `{"servers":{"192.0.2.21:80":{},"192.0.2.22:80":{}}}`)
		put(t, d, "/v1/vrrp-instances/web", fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,
			"advertisement_interval":"200ms","virtual_addresses":[%q],"virtual_mac":true}`, priority, vip))
		ip(t, d, "link set eth0 master blue")
	}
	const inVRF = "192.0.2.21 is on eth0, which is in a VRF"
	p.wantServing(t, p.D1, "no: no_route", inVRF)

	ip(t, p.D1, "route add 192.0.2.0/24 dev eth0")
	ip(t, p.D2, "route add 192.0.2.0/24 dev eth0")
	p.wantServing(t, p.D1, "ok", "")

	t.Log("a default route through a management network does not help direct routing")
	ip(t, p.D1, "link add mgmt up type veth peer name switch\nlink set switch up\naddress add 198.51.100.11/24 dev mgmt\n"+
		"route add default via 198.51.100.1\nroute del 192.0.2.0/24 dev eth0")
	p.wantServing(t, p.D1, "no: no_route", inVRF)
	ip(t, p.D1, "route add 192.0.2.0/24 dev eth0")
	p.wantServing(t, p.D1, "ok", "")
	p.wantResponses(t)

	acceptsVIP := func(d *director.Director) bool {
		routes, err := d.Host.Output(t.Context(), "ip", "route", "show", "table", "all", "type", "local")
		if err != nil {
			t.Fatal(err)
		}
		return strings.Contains(routes, vip.Addr().String())
	}
	lab.Eventually(t, "only d1 accepts packets to the VIP", func() bool { return acceptsVIP(p.D1) && !acceptsVIP(p.D2) })
	p.D1.From(p.Client).MustCall(t, http.MethodPost, "/v1/vrrp-instances/web/failover", "")
	lab.Eventually(t, "only d2 accepts packets to the VIP", func() bool { return acceptsVIP(p.D2) && !acceptsVIP(p.D1) })
	p.wantResponses(t)
}
