package provider

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/knownvalue"
	"github.com/hashicorp/terraform-plugin-testing/statecheck"
	"github.com/hashicorp/terraform-plugin-testing/tfjsonpath"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// expectDataSource checks a value of a data source. The path has slashes between its parts; "!" represents a slash inside a part.
func expectDataSource(address, path string, want knownvalue.Check) statecheck.StateCheck {
	steps := strings.Split(path, "/")
	at := tfjsonpath.New(steps[0])
	for _, step := range steps[1:] {
		at = at.AtMapKey(strings.ReplaceAll(step, "!", "/"))
	}
	return statecheck.ExpectKnownValue(address, at, want)
}

func TestDirectorsAreRead(t *testing.T) {
	t.Parallel()
	_, _, block := agents(t)
	const data = `
data "lvs_director" "d2" { name = "d2" }
data "lvs_directors" "all" {}
`
	text, yes := knownvalue.StringExact, knownvalue.Bool(true)
	runSteps(t,
		resource.TestStep{Config: block + data, ConfigStateChecks: []statecheck.StateCheck{
			expectDataSource("data.lvs_director.d2", "reachable", yes),
			expectDataSource("data.lvs_director.d2", "version", text("test")),
			expectDataSource("data.lvs_director.d2", "dataplane", text("memory")),
			expectDataSource("data.lvs_director.d2", "ipvs/available", yes),
			expectDataSource("data.lvs_director.d2", "drift", knownvalue.ListSizeExact(0)),
			expectDataSource("data.lvs_director.d2", "ipvs/foreign_services", knownvalue.ListSizeExact(0)),
			expectDataSource("data.lvs_directors.all", "directors", knownvalue.MapSizeExact(2)),
			expectDataSource("data.lvs_directors.all", "directors/d1/version", text("test")),
		}},
		resource.TestStep{Config: block + `data "lvs_director" "it" { name = "d9" }`,
			ExpectError: errorWith(`"d9" is not a director of the provider: use one of d1 and d2`)},
	)
}

func TestDataSourceShowsAnUnreachableDirectorWithOnUnreachableWarn(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	directors["d1"].setDrift(spec.Drift{Kind: spec.KindRealServer, Name: "web", Server: "192.0.2.21:80",
		Field: "weight", Actual: "9", Want: "1"})
	directors["d2"].setFault(hangUp)
	const data = `
data "lvs_directors" "all" {}
`
	runSteps(t,
		resource.TestStep{Config: providerBlock(directors) + data,
			ExpectError: errorWith(`set on_unreachable = "warn" in the provider`)},
		resource.TestStep{Config: providerBlock(directors, `on_unreachable = "warn"`) + data,
			ConfigStateChecks: []statecheck.StateCheck{
				expectDataSource("data.lvs_directors.all", "directors/d1/reachable", knownvalue.Bool(true)),
				expectDataSource("data.lvs_directors.all", "directors/d1/drift",
					knownvalue.ListExact([]knownvalue.Check{knownvalue.ObjectExact(map[string]knownvalue.Check{
						"kind": knownvalue.StringExact("real_server"), "name": knownvalue.StringExact("web"),
						"server": knownvalue.StringExact("192.0.2.21:80"),
						"field":  knownvalue.StringExact("weight"), "actual": knownvalue.StringExact("9"),
						"want": knownvalue.StringExact("1"),
					})})),
				expectDataSource("data.lvs_directors.all", "directors/d2/reachable", knownvalue.Bool(false)),
				expectDataSource("data.lvs_directors.all", "directors/d2/version", knownvalue.Null()),
			}},
	)
}

func TestActiveDirectorIsRead(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2", "d3")
	makeActive(directors, "d2")
	config := twoMemberConfig(map[string]*testDirector{"d1": directors["d1"], "d2": directors["d2"]}, "") + `
data "lvs_vrrp_instance" "web" { name = lvs_vrrp_instance.test.name }
`
	const address = "data.lvs_vrrp_instance.web"
	runSteps(t,
		resource.TestStep{Config: config, ConfigStateChecks: []statecheck.StateCheck{
			expectDataSource(address, "active_director", knownvalue.StringExact("d2")),
			expectDataSource(address, "directors", knownvalue.MapSizeExact(2)),
			expectDataSource(address, "directors/d1/state", knownvalue.StringExact("backup")),
			expectDataSource(address, "directors/d1/priority", knownvalue.Int64Exact(255)),
			expectDataSource(address, "directors/d2/state", knownvalue.StringExact("active")),
			expectDataSource(address, "directors/d2/reason", knownvalue.Null()),
		}},
		resource.TestStep{
			PreConfig: func() { directors["d1"].setState("web", spec.InstanceActive) }, Config: config,
			ConfigStateChecks: []statecheck.StateCheck{expectDataSource(address, "active_director", knownvalue.Null())},
		},
		resource.TestStep{Config: config + `data "lvs_vrrp_instance" "no" { name = "no" }`,
			ExpectError: errorWith(`no reachable director has a VRRP Instance "no"`)},
	)
}

func TestHealthOfServersIsRead(t *testing.T) {
	t.Parallel()
	_, _, block := agents(t)
	const address = "data.lvs_virtual_server.web"
	runSteps(t, resource.TestStep{
		Config: block + everything + `
data "lvs_virtual_server" "web" {
  name       = lvs_virtual_server.web.name
  depends_on = [lvs_real_server.web]
}
`, ConfigStateChecks: []statecheck.StateCheck{
			expectDataSource(address, "directors", knownvalue.MapSizeExact(2)),
			expectDataSource(address, "directors/d1/connections", knownvalue.Int64Exact(0)),
			expectDataSource(address, "directors/d1/real_servers", knownvalue.MapSizeExact(2)),
			expectDataSource(address, "directors/d2/real_servers/192.0.2.22:80/active_connections",
				knownvalue.Int64Exact(0)),
		},
	}, resource.TestStep{Config: block + `data "lvs_virtual_server" "no" { name = "no" }`,
		ExpectError: errorWith(`no reachable director has a Virtual Server "no"`)})
}

func TestIPVSTableIncludesForeignServices(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	directors["d1"].setForeign(map[string]spec.KernelService{
		"fwmark/5/ipv6": {
			Scheduler: "sh", SchedulerFlags: []string{"sh-port"},
			Persistence: &spec.Persistence{Timeout: spec.Duration(time.Minute), PrefixLength: 64},
			Destinations: map[string]spec.KernelDestination{"[2001:db8::1]:0": {
				ForwardingMethod: "tunnel", Tunnel: &spec.TunnelOptions{Type: spec.GRE}, Weight: 3,
				ActiveConnections: 4,
			}},
		},
		"tcp/192.0.2.100:80": {VirtualServer: "web", Scheduler: "wlc"},
	})
	const address, mark = "data.lvs_ipvs_table.all", "directors/d1/services/fwmark!5!ipv6/"
	text := knownvalue.StringExact
	const data = `
data "lvs_ipvs_table" "all" {}
`
	runSteps(t, resource.TestStep{Config: providerBlock(directors) + data, ConfigStateChecks: []statecheck.StateCheck{
		expectDataSource(address, "directors/d2/services", knownvalue.MapSizeExact(0)),
		expectDataSource(address, "directors/d1/services/tcp!192.0.2.100:80/virtual_server", text("web")),
		expectDataSource(address, mark+"virtual_server", knownvalue.Null()),
		expectDataSource(address, mark+"scheduler_flags", knownvalue.ListExact([]knownvalue.Check{text("sh-port")})),
		expectDataSource(address, mark+"persistence/timeout", text("1m0s")),
		expectDataSource(address, mark+"persistence/engine", knownvalue.Null()),
		expectDataSource(address, mark+"destinations/[2001:db8::1]:0/tunnel", text("gre")),
		expectDataSource(address, mark+"destinations/[2001:db8::1]:0/weight", knownvalue.Int64Exact(3)),
	}}, resource.TestStep{
		PreConfig: func() { directors["d2"].setFault(withoutIPVS) }, Config: providerBlock(directors) + data,
		ExpectError: errorWith("this kernel has no IPVS"),
	})
}

// withoutIPVS responds like a director whose kernel has no IPVS.
func withoutIPVS(w http.ResponseWriter, _ *http.Request) bool {
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(http.StatusServiceUnavailable)
	_, _ = w.Write(
		// the client may be gone
		[]byte(`{"detail":"read the IPVS table: this kernel has no IPVS: load its module (modprobe ip_vs)"}`))
	return true
}
