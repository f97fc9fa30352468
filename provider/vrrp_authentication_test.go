package provider

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func instanceWith(block, lines string) string {
	return block + `
resource "lvs_vrrp_instance" "test" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { d1 = {}, d2 = { priority = 90 } }
  advertisement_interval = "100ms"
  ` + lines + `
}`
}

func importsInstance() resource.TestStep {
	return resource.TestStep{
		ResourceName: "lvs_vrrp_instance.test", ImportState: true, ImportStateId: "web", ImportStateVerify: true,
		ImportStateVerifyIdentifierAttribute: "name",
	}
}

func TestAuthenticationChangesWithoutSeparatingTheDirectors(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	makeActive(directors, "d1")
	block := providerBlock(directors, `on_unreachable = "warn"`)
	stored := func(name string) spec.VRRPInstance { return directors[name].store.Desired().VRRPInstances["web"] }
	key := func(id, letter, more string) string {
		secret := ""
		if letter != "" {
			secret = `secret_wo = "` + strings.Repeat(letter, 32) + `"`
		}
		return instanceWith(block, "auth_hmac = {\n keys = { "+id+" = { "+secret+" } }\n active_key = "+id+"\n"+more+"\n}")
	}
	has := func(id, letter string) func() {
		return func() {
			for name := range directors {
				if a := stored(name).AuthHMAC; !a.Enforces() || len(a.Keys) != 1 || string(a.Keys[id].Secret) != strings.Repeat(letter, 32) {
					t.Errorf("%s has %+v, want only key %s", name, a, id)
				}
			}
		}
	}
	var failsAtKey atomic.Int64 // d1 stops accepting writes once it signs with this key
	watch := func() {
		for name, d := range directors {
			d.setFault(func(w http.ResponseWriter, r *http.Request) bool {
				a, b := stored("d1"), stored("d2")
				if a.Interface != "" && b.Interface != "" && (!a.Hears(&b) || !b.Hears(&a)) {
					t.Errorf("split brain: d1 has %+v, and d2 has %+v", a.AuthHMAC, b.AuthHMAC)
				}
				return name == "d1" && a.AuthHMAC != nil && int64(a.AuthHMAC.ActiveKey) == failsAtKey.Load() && hangUpOnWrites(w, r)
			})
		}
	}
	oddity := func(name string) func() { return func() { directors["d2"].receiveAdverts(name) } }
	runSteps(t,
		resource.TestStep{PreConfig: watch, Config: instanceWith(block, "")},
		resource.TestStep{PreConfig: oddity("hmac_clock"), Config: key("1", "a", ""), ExpectError: errorWith("is not enforced yet")},
		resource.TestStep{PreConfig: oddity("interval"), Config: key("1", "a", ""), PostApplyFunc: has("1", "a")},
		resource.TestStep{Config: key("1", "b", `time_window = "10s"`), ExpectError: errorWith("give the new secret a new ID")},
		resource.TestStep{Config: key("1", "", `time_window = "10s"`), PostApplyFunc: has("1", "a")},
		importsInstance(),
		resource.TestStep{PreConfig: func() { failsAtKey.Store(2) }, Config: key("2", "b", ""), ExpectError: errorWith("On d1: no response")},
		resource.TestStep{
			PreConfig: func() { failsAtKey.Store(0) }, Config: key("3", "c", `anti_replay = "monotonic"`), PostApplyFunc: has("3", "c"),
		},
		resource.TestStep{
			PreConfig: func() { directors["d2"].setFault(hangUp) },
			Config:    instanceWith(block, ""), ExpectError: errorWith("auth_hmac was not changed, because d2"),
		},
		resource.TestStep{PreConfig: inOrder(has("3", "c"), watch), Config: instanceWith(block, "")},
	)
}

func TestVirtualRulesAndAnUntrackedInterface(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	stores := func(want string) func() {
		return func() {
			if got, _ := spec.Encode(directors["d2"].store.Desired().VRRPInstances["web"]); !strings.Contains(string(got), want) {
				t.Errorf("%s lacks %s", got, want)
			}
		}
	}
	runSteps(t,
		resource.TestStep{
			Config: instanceWith(block, `track_primary_interface = false
  virtual_rules = [{ priority = 10, table = 5, family = "ipv4", from = "192.0.2.100/32", to = "10.0.0.0/8", firewall_mark = 1,
    firewall_mask = 3, input_interface = "lo", output_interface = "eth1" }]`),
			PostApplyFunc: inOrder(stores(`"track_primary_interface":false`), stores(`[{"priority":10,"table":5,"family":"ipv4",`+
				`"from":"192.0.2.100/32","to":"10.0.0.0/8","firewall_mark":1,"firewall_mask":3,"input_interface":"lo","output_interface":"eth1"}]`)),
		},
		importsInstance(),
		resource.TestStep{
			Config:        instanceWith(block, "track_primary_interface = true\nvirtual_rules = [{ priority = 20, table = 6 }]"),
			PostApplyFunc: stores(`[{"priority":20,"table":6}]`),
		},
	)
}
