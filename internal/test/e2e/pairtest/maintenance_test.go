package pairtest

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const firstHost = "192.0.2.21"

// newMaintainedPair has both hosts in two services. web gets the options, and echo is matched by a firewall mark.
func newMaintainedPair(t *testing.T, options string) *pair {
	t.Helper()
	p := &pair{Pair: fixture.MustPair(t, fixture.Config{Readers: true}, vip.Addr())}
	p.MustStart(t)
	introduce(t, p.Directors)
	for _, rs := range p.Servers {
		serveEcho(t, rs.Host)
	}

	for priority, d := range map[int]*director.Director{150: p.D1, 100: p.D2} {
		mustRun(t, d.Host, "iptables-legacy -w -t mangle -A PREROUTING -d 192.0.2.100 -p tcp --dport 7 -j MARK --set-mark 7")
		put(t, d, "/v1/virtual-servers/web", `{"address":"192.0.2.100","port":80,"scheduler":"rr","forwarding_method":"dr",
			"health_check":{"interval":"1s","tcp":{}},`+options+`}`)
		put(t, d, "/v1/virtual-servers/web/real-servers", `{"servers":{"192.0.2.21:80":{},"192.0.2.22:80":{}}}`)
		put(t, d, "/v1/virtual-servers/echo", `{"firewall_mark":7,"family":"ipv4","scheduler":"rr","forwarding_method":"dr"}`)
		put(t, d, "/v1/virtual-servers/echo/real-servers", `{"servers":{"192.0.2.21:0":{},"192.0.2.22:0":{}}}`)
		put(t, d, "/v1/vrrp-instances/web", fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,"virtual_addresses":[%q]}`,
			priority, vip))
	}

	p.wantActive(t, p.D1, p.D2)
	lab.Eventually(t, "both directors have all servers in service", func() bool {
		return strings.Count(table(t, p.D1)+table(t, p.D2), "-w 1") == 8
	})
	return p
}

// wantDrain runs the command on d1, and checks its result and a part of its output.
func (p *pair) wantDrain(t *testing.T, arguments string, succeeds bool, want string) {
	t.Helper()
	output, err := p.D1.Command(t.Context(), strings.Fields("drain "+arguments)...)
	if (err == nil) != succeeds || !strings.Contains(output, want) {
		t.Fatalf("drain %s: %v, want %q in:\n%s", arguments, err, want, output)
	}
}

func wantDrained(t *testing.T, d *director.Director, n int) {
	t.Helper()
	if got := table(t, d); strings.Count(got, "-w 0") != n {
		t.Fatalf("%s should have %d drained servers:\n%s", d.Host.Name(), n, got)
	}
}

func TestHostIsDrainedInEveryServiceOnEveryDirector(t *testing.T) {
	testmark.Long(t)
	p := newMaintainedPair(t, `"recommended":true`)
	open := connect(t, p.Client, 2)

	p.wantDrain(t, "192.0.2.29", false, "no director has real server 192.0.2.29")
	p.wantDrain(t, "--min-remaining 2 "+firstHost, false, "nothing was changed")
	wantDrained(t, p.D1, 0)

	p.wantDrain(t, "--min-remaining 1 --wait 1s "+firstHost, true, "still has 1 connection")
	wantDrained(t, p.D1, 2)
	wantDrained(t, p.D2, 2)
	wantResponses(t, open)

	// The kernel keeps the closed connections for two minutes.
	open.Close()
	p.wantDrain(t, "--wait 30s "+firstHost, true, "has no connections left")

	p.wantDrain(t, "--undo --wait 30s "+firstHost, true, "d2: web/192.0.2.21:80 takes connections again")
	p.wantDrain(t, "--local web "+firstHost+":80", true, "d1: web/192.0.2.21:80 gets no new connections")
	wantDrained(t, p.D1, 1)
	wantDrained(t, p.D2, 0)

	if err := p.D2.Stop(); err != nil {
		t.Fatal(err)
	}
	p.wantDrain(t, firstHost, false, "1 of 2 directors were changed")
	wantDrained(t, p.D1, 2)
}

func TestDrainIsNotDoneWhilePersistentClientsArrive(t *testing.T) {
	testmark.Long(t)
	p := newMaintainedPair(t, `"persistence":{}`)
	server := func() string {
		answers, err := traffic.Ask(t.Context(), p.Client, netip.AddrPortFrom(vip.Addr(), 80), 1)
		if err != nil {
			t.Fatal(err)
		}
		return slices.Collect(maps.Keys(answers))[0]
	}

	usual := server()
	arguments := "--wait 3s web 192.0.2.2" + strings.TrimPrefix(usual, "rs")
	p.wantDrain(t, arguments, false, "new connections still arrive from 1 persistent client")
	if server() != usual {
		t.Error("the client has left although the wait has failed")
	}

	for _, d := range p.Directors {
		put(t, d, "/v1/ipvs-settings", `{"sysctls":{"expire_quiescent_template":true}}`)
	}
	p.wantDrain(t, arguments, true, "has no connections left")
	if server() == usual {
		t.Error("the client still arrives after the wait")
	}
}
