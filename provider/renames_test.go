package provider

import (
	"net/http"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// namedConfig is an instance and two services that refer to one another, under these names.
func namedConfig(instance, service string) string {
	return strings.NewReplacer("INSTANCE", instance, "SERVICE", service).Replace(`
resource "lvs_vrrp_instance" "test" {
  name              = "INSTANCE"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}
resource "lvs_ipvs_settings" "test" {
  connection_sync = { interface = "eth0", follow = lvs_vrrp_instance.test.name }
}
resource "lvs_virtual_server" "test" {
  name              = "SERVICE"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  follow            = lvs_vrrp_instance.test.name
}
resource "lvs_real_server" "test" {
  for_each       = toset(["192.0.2.21", "192.0.2.22"])
  virtual_server = lvs_virtual_server.test.name
  address        = each.key
  port           = 80
}
resource "lvs_virtual_server" "pool" {
  name              = "SERVICE-pool"
  address           = "192.0.2.100"
  port              = 81
  forwarding_method = "dr"
}
resource "lvs_real_server_group" "test" {
  virtual_server = lvs_virtual_server.pool.name
  servers        = { "192.0.2.21:81" = {}, "192.0.2.22:81" = {} }
}
resource "lvs_vrrp_instance" "tracking" {
  name                  = "tracking"
  virtual_router_id     = 52
  interface             = "eth0"
  virtual_addresses     = ["192.0.2.101/24"]
  members               = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  track_virtual_servers = { (lvs_virtual_server.test.name) = { weight = -9 } }
}`)
}

// namedObjects are the addresses of its resources.
func namedObjects() []string {
	return []string{"lvs_vrrp_instance.test", "lvs_ipvs_settings.test", "lvs_virtual_server.test",
		`lvs_real_server.test["192.0.2.21"]`, `lvs_real_server.test["192.0.2.22"]`, "lvs_virtual_server.pool",
		"lvs_real_server_group.test", "lvs_vrrp_instance.tracking"}
}

// wantNames fails the test unless a director has these objects, whole and in service.
func wantNames(t *testing.T, d *testDirector, instance, service string) {
	t.Helper()
	is := d.store.Desired()
	if len(is.VRRPInstances) != 2 || len(is.VirtualServers) != 2 || is.VRRPInstances[instance].VirtualRouterID != 51 ||
		len(is.RealServers[service]) != 2 || len(is.RealServers[service+"-pool"]) != 2 || is.Drains.Count() != 0 {
		t.Errorf("%s lacks %s or %s: %+v", d.name, instance, service, is)
	}
	if _, tracks := is.VRRPInstances["tracking"].TrackVirtualServers[service]; !tracks ||
		is.VirtualServers[service].Follow != instance || is.IPVSSettings.ConnectionSync.Follow != instance {
		t.Errorf("%s refers to other names: %+v", d.name, is)
	}
}

func TestNamesChangeInPlace(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	updates := make([]plancheck.PlanCheck, 0, len(namedObjects()))
	for _, address := range namedObjects() {
		updates = append(updates, plancheck.ExpectResourceAction(address, plancheck.ResourceActionUpdate))
	}
	named := func(instance, service string) func() {
		return func() {
			for _, d := range directors {
				wantNames(t, d, instance, service)
				d.busy.Store(true) // whatever is taken out of service stays among the drains
				if writes := d.takeRequests("DELETE"); len(writes) != 0 {
					t.Errorf("%s was asked %q", d.name, writes)
				}
			}
		}
	}
	runSteps(t,
		resource.TestStep{Config: block + namedConfig("web", "web"), PostApplyFunc: named("web", "web")},
		resource.TestStep{Config: block + namedConfig("outside", "www"), ConfigPlanChecks: planChecks(updates...),
			PostApplyFunc: named("outside", "www")},
		// An apply reverts an external rename.
		resource.TestStep{PreConfig: func() {
			for _, d := range directors {
				d.rename("www", "other")
			}
		}, Config: block + namedConfig("outside", "www"), PostApplyFunc: func() {
			named("outside", "www")()
			endConnections(directors)
		}},
	)
}

// rename renames a virtual server as another client would.
func (d *testDirector) rename(service, name string) {
	d.update(func(is spec.Desired) []spec.Change { return spec.VirtualServerKind.Rename(is, service, name) })
}

func TestRenameThatReachedOneDirectorIsFinishedByTheNextApply(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for _, then := range []string{"repeated", "taken back", "destroyed", "repeated without the state"} {
		t.Run(then, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			open, losesState := quickWorkspace, then == "repeated without the state"
			if losesState {
				open = terraformWorkspace
			}
			w := open(t, "../examples/resources/lvs_virtual_server", providerBlock(directors))
			w.write(t, "resource.tf", namedConfig("web", "web"))
			w.must(t, "apply", "-auto-approve")
			for _, d := range directors {
				d.busy.Store(true)
			}
			var state string
			if losesState {
				state = w.content(t, "terraform.tfstate")
			}
			w.write(t, "resource.tf", namedConfig("outside", "www"))
			directors["d2"].setFault(func(response http.ResponseWriter, r *http.Request) bool {
				fails := strings.HasSuffix(r.URL.Path, "/rename") && !r.URL.Query().Has("dry_run")
				if fails {
					http.Error(response, `{"title":"the disk is full","status":507}`, http.StatusInsufficientStorage)
				}
				return fails
			})
			if output, status := w.terraform(t, "apply", "-auto-approve"); status != 1 {
				t.Fatalf("an apply with requests that fail ended with %d:\n%s", status, output)
			}
			directors["d2"].setFault(nil)
			instance, service := "outside", "www"
			switch then {
			case "taken back":
				instance, service = "web", "web"
			case "repeated without the state":
				w.write(t, "terraform.tfstate", state)
			}
			if then != "destroyed" {
				w.write(t, "resource.tf", namedConfig(instance, service))
				w.must(t, "apply", "-auto-approve")
				for _, d := range directors {
					wantNames(t, d, instance, service)
				}
				if output := w.must(t, "plan"); !strings.Contains(output, "No changes.") {
					t.Errorf("the plan after it says:\n%s", output)
				}
			}
			endConnections(directors)
			w.must(t, "destroy", "-auto-approve")
			wantEmpty(t, directors)
		})
	}
}

func TestLiteralReferenceToARenamedObjectIsRejected(t *testing.T) {
	t.Parallel()
	for reference, want := range map[string]string{
		"virtual_server = lvs_virtual_server.test.name":   "lvs_virtual_server.….name",
		"virtual_server = lvs_virtual_server.pool.name":   "lvs_virtual_server.….name",
		"follow            = lvs_vrrp_instance.test.name": "lvs_vrrp_instance.….name",
		"(lvs_virtual_server.test.name)":                  "lvs_virtual_server.….name",
		"follow = lvs_vrrp_instance.test.name":            "lvs_vrrp_instance.….name",
	} {
		t.Run(reference, func(t *testing.T) {
			t.Parallel()
			if !strings.HasPrefix(reference, "virtual_server = lvs_virtual_server.test") {
				testmark.Long(t)
			}
			directors := newDirectors(t, "d1", "d2")
			block := providerBlock(directors)
			text := strings.NewReplacer("lvs_virtual_server.test.name", `"web"`, "lvs_virtual_server.pool.name", `"web-pool"`,
				"lvs_vrrp_instance.test.name", `"web"`).Replace(reference)
			runSteps(t,
				resource.TestStep{Config: block + namedConfig("web", "web")},
				resource.TestStep{Config: block + replaceOnce(t, namedConfig("outside", "www"), reference, text),
					PlanOnly: true, ExpectError: errorWith("use " + want)},
			)
		})
	}
}

func TestNameOfAnotherObjectIsRejected(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	exchanged := strings.NewReplacer(`"web-pool"`, `"web"`, `"web"`, `"web-pool"`).Replace(namedConfig("outside", "web"))
	runSteps(t,
		resource.TestStep{Config: block + namedConfig("outside", "web")},
		resource.TestStep{Config: block + exchanged, PlanOnly: true,
			ExpectError: errorWith(`another virtual server has the name "web-pool" on d1 and d2`)},
	)
}

func TestObjectWithANewNameAndAddressIsReplaced(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	other := strings.NewReplacer("192.0.2.100", "192.0.2.110", "= 51", "= 53").Replace(namedConfig("outside", "www"))
	runSteps(t,
		resource.TestStep{Config: block + namedConfig("web", "web")},
		resource.TestStep{Config: block + other, ConfigPlanChecks: planChecks(
			plancheck.ExpectResourceAction("lvs_virtual_server.test", plancheck.ResourceActionDestroyBeforeCreate),
			plancheck.ExpectResourceAction("lvs_vrrp_instance.test", plancheck.ResourceActionDestroyBeforeCreate),
			plancheck.ExpectResourceAction(`lvs_real_server.test["192.0.2.21"]`, plancheck.ResourceActionDestroyBeforeCreate),
		)},
	)
}

func TestRejectedRenameIsReportedAtPlan(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	runSteps(t,
		resource.TestStep{Config: block + namedConfig("web", "web")},
		resource.TestStep{PreConfig: func() {
			reject := failRequests(http.MethodPost, http.StatusNotFound, `{"type":"about:blank","status":404,"detail":"nothing is there"}`)
			directors["d2"].setFault(func(w http.ResponseWriter, r *http.Request) bool {
				return strings.HasSuffix(r.URL.Path, "/rename") && reject(w, r)
			})
		}, Config: block + namedConfig("outside", "www"), PlanOnly: true,
			ExpectError: errorWith("On d2: nothing is there. " + deletedOrOlder)},
	)
}
