package pairtest

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// Established connections must survive while other services and servers change, while the agent restarts, and while their
// own server drains.
func TestConnectionsOutliveChangesRestartsAndADrain(t *testing.T) {
	const connections, changes = 200, 100
	p := newPair(t)
	for _, rs := range p.Servers {
		serveEcho(t, rs.Host)
	}
	put(t, p.D1, "/v1/vrrp-instances/web",
		fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","virtual_addresses":[%q]}`, vip))
	lab.Eventually(t, "d1 holds the VIP", func() bool { return holds(t, p.D1) })
	service := func(scheduler string) {
		put(t, p.D1, "/v1/virtual-servers/echo",
			fmt.Sprintf(`{"address":"192.0.2.100","port":7,"scheduler":%q,"forwarding_method":"dr",
			"drain_timeout":"10m","health_check":{"interval":"500ms","timeout":"400ms","fall":3,"tcp":{}}}`, scheduler))
	}
	server := func(address string, weight int) {
		put(t, p.D1, serverPath(address), fmt.Sprintf(`{"weight":%d}`, weight))
	}
	service("rr")
	server("192.0.2.21:7", 1)
	server("192.0.2.22:7", 1)
	lab.Eventually(t, "both servers are in", func() bool { return strings.Count(table(t, p.D1), " -w 1\n") == 2 })

	clients := connect(t, p.Client, connections)
	for i := range changes {
		switch schedulers := []string{"wrr", "lc", "wlc", "sh", "sed", "mh", "rr"}; i % 4 {
		case 0:
			service(schedulers[i/4%len(schedulers)])
		case 1:
			server("192.0.2.21:7", i)
		case 2:
			server("192.0.2.23:7", i) // unreachable
		case 3:
			remove(t, p.D1, "192.0.2.23:7")
		}
		switch i {
		case changes / 3:
			if err := p.D1.Kill(); err != nil {
				t.Fatal(err)
			}
			p.D1.MustStart(t)
		case changes / 2:
			if err := p.D1.Stop(); err != nil {
				t.Fatal(err)
			}
			p.D1.MustStart(t)
		case 2 * changes / 3:
			remove(t, p.D1, "192.0.2.22:7")
		}
	}
	if got := table(t, p.D1); !strings.Contains(got, "192.0.2.22:7 -g -w 0\n") {
		t.Errorf("the server that drains is not in the table with weight 0:\n%s", got)
	}
	wantResponses(t, clients)

	clients.Close()
	lab.Eventually(t, "the server is drained and gone", func() bool {
		status, _ := call(t, p.D1, http.MethodGet, serverPath("192.0.2.22:7"), "")
		return status == http.StatusNotFound && !strings.Contains(table(t, p.D1), "192.0.2.22:7")
	})
}

func serverPath(address string) string { return "/v1/virtual-servers/echo/real-servers/" + address }

// remove takes a server out of the service, with time to drain.
func remove(t *testing.T, d *director.Director, address string) {
	t.Helper()
	if status, response := call(t, d, http.MethodDelete, serverPath(address), ""); status != http.StatusAccepted &&
		status != http.StatusNoContent {
		t.Fatalf("DELETE of %s answered %d: %s", address, status, response)
	}
}

// serveEcho runs an echo server on the host until the test ends.
func serveEcho(t *testing.T, h *lab.Host) {
	t.Helper()
	server, err := traffic.ListenEcho(t.Context(), h, netip.MustParseAddrPort("0.0.0.0:7"))
	if err != nil {
		t.Fatal(err)
	}
	lab.Background(t, server.Run)
}

// connect opens n connections, and waits for a response on each.
func connect(t *testing.T, from *lab.Host, n int) *traffic.Connections {
	t.Helper()
	c, err := traffic.Connect(t.Context(), from, netip.AddrPortFrom(vip.Addr(), 7), n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	wantResponses(t, c)
	return c
}

// wantResponses waits until every connection has echoed a new line.
func wantResponses(t *testing.T, c *traffic.Connections) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	if err := c.WaitForAnswers(ctx); err != nil {
		t.Fatal(err)
	}
}
