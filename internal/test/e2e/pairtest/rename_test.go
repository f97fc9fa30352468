package pairtest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// A rename does not affect the kernel, other routers or clients.
func TestRenamesKeepConnections(t *testing.T) {
	testmark.Long(t)
	p := newPair(t)
	for _, rs := range p.Servers {
		serveEcho(t, rs.Host)
	}
	put(t, p.D1, "/v1/vrrp-instances/web",
		fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","virtual_addresses":[%q]}`, vip))
	lab.Eventually(t, "d1 holds the VIP", func() bool { return holds(t, p.D1) })
	put(t, p.D1, "/v1/virtual-servers/echo", `{"address":"192.0.2.100","port":7,"scheduler":"rr","forwarding_method":"dr",
		"follow":"web","health_check":{"interval":"500ms","timeout":"400ms","fall":3,"tcp":{}}}`)
	put(t, p.D1, serverPath("192.0.2.21:7"), `{"weight":1}`)
	put(t, p.D1, serverPath("192.0.2.22:7"), `{"weight":1}`)
	lab.Eventually(t, "both servers are in", func() bool { return strings.Count(table(t, p.D1), " -w 1\n") == 2 })
	clients, before := connect(t, p.Client, 100), table(t, p.D1)
	for range 5 {
		for _, path := range []string{
			"/v1/virtual-servers/echo/rename?to=reply", "/v1/vrrp-instances/web/rename?to=outside",
			"/v1/virtual-servers/reply/rename?to=echo", "/v1/vrrp-instances/outside/rename?to=web",
		} {
			if status, response := call(t, p.D1, http.MethodPost, path, ""); status != http.StatusOK {
				t.Fatalf("POST %s answered %d: %s", path, status, response)
			}
			if now := table(t, p.D1); now != before || !holds(t, p.D1) {
				t.Fatalf("after %s it has the VIP: %t, and the table\n%s", path, holds(t, p.D1), now)
			}
		}
	}
	wantResponses(t, clients)
	if _, is := call(t, p.D1, http.MethodGet, "/v1/vrrp-instances/web", ""); !strings.Contains(is, `"became_active":1,`) {
		t.Errorf("the instance left its role: %s", is)
	}
}
