package provider

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
)

// checkedBackend starts a web server that responds with a status that the test can change.
func checkedBackend(t *testing.T) (netip.AddrPort, *atomic.Int32) {
	t.Helper()
	status := new(atomic.Int32)
	status.Store(http.StatusOK)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(status.Load())) }))
	t.Cleanup(server.Close)
	return server.Listener.Addr().(*net.TCPAddr).AddrPort(), status
}

func TestPlanWarnsOfEveryServiceThatIsDown(t *testing.T) {
	t.Parallel()
	backend, status := checkedBackend(t)
	_, d2, block := agents(t)
	w := newRootModule(t, block)
	w.write(t, "services.tf", fmt.Sprintf(`
resource "lvs_virtual_server" "all" {
  for_each          = { api = 81, web = 82, shop = 83, retired = 84, unchecked = 85 }
  name              = each.key
  directors         = ["d2"]
  address           = "192.0.2.100"
  port              = each.value
  forwarding_method = "nat"
  health_check      = each.key == "unchecked" ? null : { interval = "200ms", fall = 1, http = {} }
  meant             = each.key == "retired" ? ["service_down"] : null
}
resource "lvs_real_server" "all" {
  for_each       = lvs_virtual_server.all
  virtual_server = each.value.name
  directors      = ["d2"]
  address        = %q
  port           = %d
}`, backend.Addr(), backend.Port()))
	w.must(t, "apply", "-auto-approve")

	status.Store(http.StatusNotFound)
	api, err := client.New(client.Config{Name: "d2", Endpoint: d2.endpoint})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"api", "web", "shop", "retired"} {
		lab.Eventually(t, name+" is down", func() bool {
			server, err := api.RealServers().Get(t.Context(), name+"/"+backend.String())
			return err == nil && !server.Status.Healthy && strings.Contains(server.Status.Reason, "404")
		})
	}
	plan := wantCost(t, w, "Virtual Server api Is Down; Virtual Server shop Is Down; Virtual Server web Is Down")
	if !hasNoChanges(plan) || !strings.Contains(plan, " 404") {
		t.Errorf("want no changes, and the reason of the check:\n%s", plan)
	}
}

func TestPlanWarnsWhenTheLastServerLeaves(t *testing.T) {
	t.Parallel()
	directors, w := startServing(t, twoServers())
	for _, d := range directors {
		d.setConnections(map[string]uint64{"192.0.2.21:80": 0, "192.0.2.22:80": 0})
	}
	servers := func(form string, last ...int) string { return layout{service: "web", form: form, servers: last}.hcl() }
	weights := func(of string) string { return strings.TrimSuffix(twoServers().hcl(), "}") + "weight = " + of + "\n}" }
	const last = "Virtual Server web Loses Its Last Server"
	for _, test := range []struct{ config, want string }{
		{servers("for_each"), last},
		{weights("0"), last},
		{weights(`each.value == "192.0.2.21" ? 0 : 1`), ""},
		{servers("group", 31, 32), ""},
	} {
		w.write(t, "resource.tf", test.config)
		wantCost(t, w, test.want)
	}

	// The server that stays fails its check.
	directors["d1"].setConnections(map[string]uint64{"192.0.2.21:80": 0})
	w.write(t, "resource.tf", servers("for_each", 22))
	wantCost(t, w, last)
}

func TestPlanWarnsOfDrainingTheLastServer(t *testing.T) {
	requireTerraform(t, 14)
	t.Parallel()
	w := newRootModule(t, providerBlock(servingDirectors(t, map[string]uint64{"192.0.2.21:80": 0, "192.0.2.22:80": 0})))
	w.write(t, "actions.tf", `
action "lvs_drain" "web" {
  count = 2
  config {
    virtual_server = "web"
    address        = "192.0.2.${21 + count.index}"
    port           = 80
  }
}`)
	wantCost(t, w, "", "-invoke=action.lvs_drain.web[0]")
	wantCost(t, w, "Virtual Server web Loses Its Last Server", "-invoke=action.lvs_drain.web")
}
