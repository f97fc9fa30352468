package mistaketest

import (
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// forwarded is a service with its own VIP and its own routed client. Both of its servers pass their checks.
type forwarded struct {
	name   string
	method spec.ForwardingMethod
	// number ends the addresses of the VIP and of the client.
	number int
	// prepared is how many servers have the VIP or the return route from the start.
	prepared int
}

// complaint is what a director reports about a service: why it is not served, and why clients get no response.
type complaint struct{ outage, cause string }

// A single director has no witness, so only its clients can show these mistakes.
func TestUnansweredClientsAreReported(t *testing.T) {
	testmark.Long(t)
	var (
		noVIP    = forwarded{name: "no-vip", method: spec.DirectRouting, number: 100}
		noRoute  = forwarded{name: "no-route", method: spec.NAT, number: 101}
		oneOfTwo = forwarded{name: "one-of-two", method: spec.DirectRouting, number: 102, prepared: 1}
		healthy  = []forwarded{{"dr", spec.DirectRouting, 103, 2}, {"one-armed", spec.NAT, 104, 2}}
	)
	s := newSingleDirector(t)
	d := s.Directors[0]
	for _, f := range append(healthy, noVIP, noRoute, oneOfTwo) {
		f.start(t, s)
	}

	warning := complaint{cause: spec.ReasonServerLacksVIP}
	awaitComplaints(t, d, http.StatusServiceUnavailable, map[string]complaint{
		noVIP.name:    {string(serving.Unanswered), spec.ReasonServerLacksVIP},
		noRoute.name:  {string(serving.Unanswered), spec.ReasonNoReturnRoute},
		oneOfTwo.name: warning,
	})
	for _, f := range healthy {
		if responses, err := traffic.Ask(t.Context(), s.Client, f.endpoint(), 4); err != nil || len(responses) != 2 {
			t.Errorf("the responses of %s are %v, want both servers: %v", f.name, responses, err)
		}
	}

	noVIP.prepare(t, s.Servers)
	noRoute.prepare(t, s.Servers)
	awaitComplaints(t, d, http.StatusOK, map[string]complaint{oneOfTwo.name: warning})

	oneOfTwo.prepare(t, s.Servers[1:])
	awaitComplaints(t, d, http.StatusOK, nil)
}

// newSingleDirector returns a site whose two servers have the client's host as their gateway.
func newSingleDirector(t *testing.T) *fixture.Site {
	t.Helper()
	s := fixture.MustSite(t, fixture.Config{}, 1)
	for range 2 {
		if _, err := s.AddServer(t.Context()); err != nil {
			t.Fatal(err)
		}
	}

	d := s.Directors[0]
	for _, h := range []*lab.Host{d.Host, s.Servers[0].Host, s.Servers[1].Host} {
		mustIP(t, h, "route add default via 192.0.2.1")
	}
	for _, link := range []string{"all", "eth0"} {
		if err := d.Host.SetSysctl("net.ipv4.conf."+link+".send_redirects", "0"); err != nil {
			t.Fatal(err)
		}
	}

	s.MustStart(t)
	d.MustCall(t, http.MethodPut, "/v1/ipvs-settings", `{"sysctls":{"ip_forward":true}}`)
	d.MustCall(t, http.MethodPut, "/v1/vrrp-instances/web", `{"virtual_router_id":51,"interface":"eth0","virtual_addresses":
		["192.0.2.100/24","192.0.2.101/24","192.0.2.102/24","192.0.2.103/24","192.0.2.104/24"]}`)
	return s
}

func (f forwarded) endpoint() netip.AddrPort {
	return netip.MustParseAddrPort(fmt.Sprintf("192.0.2.%d:80", f.number))
}

func (f forwarded) client() string { return fmt.Sprintf("198.51.100.%d", f.number) }

// start creates the service, and has its client send requests until the test ends.
func (f forwarded) start(t *testing.T, s *fixture.Site) {
	t.Helper()
	f.prepare(t, s.Servers[:f.prepared])

	d, path, vip := s.Directors[0], "/v1/virtual-servers/"+f.name, f.endpoint().Addr()
	d.MustCall(t, http.MethodPut, path, fmt.Sprintf(`{"address":"%s","port":80,"forwarding_method":%q,"scheduler":"rr",
		"initial_state":"up","health_check":{"tcp":{}}}`, vip, f.method))
	d.MustCall(t, http.MethodPut, path+"/real-servers/192.0.2.21:80", `{}`)
	d.MustCall(t, http.MethodPut, path+"/real-servers/192.0.2.22:80", `{}`)

	mustIP(t, s.Client, fmt.Sprintf("address add %[1]s/32 dev lo\nroute add %[2]s dev eth0 src %[1]s", f.client(), vip))
	lab.Background(t, traffic.NewProbe(s.Client, f.endpoint(), 500*time.Millisecond).Run)
}

// prepare gives servers what the forwarding method requires.
func (f forwarded) prepare(t *testing.T, servers []*fixture.Server) {
	t.Helper()
	for _, server := range servers {
		if f.method == spec.NAT {
			mustIP(t, server.Host, fmt.Sprintf("route add %s via %s", f.client(), f.endpoint().Addr()))
		} else if err := server.Host.RealServerDR(f.endpoint().Addr()); err != nil {
			t.Fatal(err)
		}
	}
}

func mustIP(t *testing.T, h *lab.Host, commands string) {
	t.Helper()
	if err := h.IP(t.Context(), commands); err != nil {
		t.Fatal(err)
	}
}

// awaitComplaints waits until a director has exactly these, and /servedz that status. Any other cause fails the test at once.
func awaitComplaints(t *testing.T, d *director.Director, servedz int, want map[string]complaint) {
	t.Helper()
	began := time.Now()
	var got map[string]complaint
	var code int
	defer func() {
		t.Logf("RESULT after %s, /servedz returns %d: %v", time.Since(began).Round(time.Second), code, got)
	}()

	before := complaintsOf(t, d)
	lab.Poll(t, 500*time.Millisecond, fmt.Sprintf("/servedz returns %d, and the status has %v", servedz, want), func() bool {
		got = complaintsOf(t, d)
		for name, c := range got {
			if c.cause != "" && c.cause != want[name].cause && c.cause != before[name].cause {
				t.Fatalf("%s has a false alarm: %v", name, c)
			}
		}

		code, _, _ = d.Call(t.Context(), http.MethodGet, "/servedz", "") // an error is no status
		return code == servedz && maps.Equal(got, want)
	})
}

func complaintsOf(t *testing.T, d *director.Director) map[string]complaint {
	t.Helper()
	var status spec.Status
	if err := json.Unmarshal([]byte(d.MustCall(t, http.MethodGet, "/v1/status", "")), &status); err != nil {
		t.Fatal(err)
	}
	var verdicts spec.Serving
	if err := json.Unmarshal([]byte(d.MustCall(t, http.MethodGet, "/v1/serving", "")), &verdicts); err != nil {
		t.Fatal(err)
	}

	all := map[string]complaint{}
	for name, v := range verdicts.Services {
		var c complaint
		if v.Served.Verdict != spec.VerdictYes {
			c.outage = string(v.Served.Reason)
		}
		for _, w := range status.VirtualServers[name].WarningDetails {
			if w.Code == spec.WarningClientsUnanswered {
				c.cause = w.Reason
			}
		}
		if c != (complaint{}) {
			all[name] = c
		}
	}
	return all
}
