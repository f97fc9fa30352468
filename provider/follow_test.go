package provider

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"
)

// followConfig is an instance, and a virtual server with this line.
func followConfig(instance, members, line string) string {
	return `
resource "lvs_vrrp_instance" "test" {
  name              = "` + instance + `"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = ` + members + `
}

` + followerConfig(line)
}

func followerConfig(line string) string {
	return `
resource "lvs_virtual_server" "test" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  ` + line + `
}`
}

const (
	bothMembers = `{ d1 = { priority = 150 }, d2 = { priority = 100 } }`
	byReference = `follow = lvs_vrrp_instance.test.name`
)

func TestFollowIsSetChangedAndImported(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	has := func(want string) func() {
		return func() {
			for name, d := range directors {
				if got := d.store.Desired().VirtualServers["web"].Follow; got != want {
					t.Errorf("on %s it follows %q, want %q", name, got, want)
				}
			}
		}
	}
	runSteps(t,
		resource.TestStep{Config: block + followConfig("web", bothMembers, byReference)},
		resource.TestStep{PreConfig: has("web"), ResourceName: "lvs_virtual_server.test", ImportState: true,
			ImportStateId: "web", ImportStateVerify: true, ImportStateVerifyIdentifierAttribute: "name"},
		// The virtual server follows the renamed instance.
		resource.TestStep{Config: block + followConfig("outside", bothMembers, byReference)},
		resource.TestStep{PreConfig: has("outside"), Config: block + followConfig("outside", bothMembers, "")},
		resource.TestStep{PreConfig: has(""), Config: block + followConfig("outside", bothMembers, ""),
			ConfigPlanChecks: resource.ConfigPlanChecks{PreApply: []plancheck.PlanCheck{plancheck.ExpectEmptyPlan()}}},
	)
}

func TestFollowedInstanceIsMissing(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	const deleted = `this plan deletes VRRP instance "web", so no director would serve the virtual server`
	runSteps(t,
		resource.TestStep{Config: block + followerConfig(`follow = "wbe"`),
			ExpectError: errorWith(`VRRP instance "wbe" does not exist on this director: create it first`)},
		resource.TestStep{Config: block + followConfig("web", "{ d1 = {} }", byReference), PlanOnly: true,
			ExpectError: errorWith(`VRRP instance "web", which the virtual server follows, is not on d2`)},
		resource.TestStep{Config: block + followConfig("web", bothMembers, `follow = "web"
  depends_on = [lvs_vrrp_instance.test]`)},
		resource.TestStep{Config: block + followerConfig(`follow = "web"`), PlanOnly: true, ExpectError: errorWith(deleted)},
		resource.TestStep{Config: block + followConfig("outside", bothMembers, `follow = "web"`), PlanOnly: true,
			ExpectError: errorWith("use lvs_vrrp_instance.….name")},
		// The instance passes to another resource, and is not deleted.
		resource.TestStep{Config: block + strings.ReplaceAll(followConfig("web", bothMembers, `follow = "web"`),
			`"lvs_vrrp_instance" "test"`, `"lvs_vrrp_instance" "other"`)},
	)
}

// Every plan reports it, including the first.
func TestRealServerThatIsADirectorIsAWarning(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	for name, address := range map[string]string{"d1": "192.0.2.11", "d2": "192.0.2.12"} {
		directors[name].setAddresses(netip.MustParseAddr(address))
	}
	w := quickWorkspace(t, "testdata/gateway", providerBlock(directors))
	plan := func(method, line string) string {
		t.Helper()
		w.write(t, "web.tf", strings.Replace(followConfig("web", bothMembers, line), `"dr"`, `"`+method+`"`, 1)+`
resource "lvs_real_server" "test" {
  for_each       = toset(["192.0.2.11", "192.0.2.21"])
  virtual_server = lvs_virtual_server.test.name
  address        = each.key
  port           = 80
}`)
		return strings.Join(strings.Fields(strings.ReplaceAll(w.must(t, "plan"), "│", " ")), " ")
	}
	const warning = "192.0.2.11:80 is this director itself"
	const plain = "recommended = false\n"
	for _, fine := range [][2]string{{"dr", plain + byReference}, {"nat", plain}, {"dr", ""}} {
		if output := plan(fine[0], fine[1]); strings.Contains(output, warning) {
			t.Errorf("%v: a warning without reason:\n%s", fine, output)
		}
	}
	output := plan("dr", plain)
	if strings.Count(output, warning) != 1 || !strings.Contains(output, "On d1: ") {
		t.Errorf("the first plan does not say it once, of d1:\n%s", output)
	}
	w.must(t, "apply", "-auto-approve")
	directors["d1"].setServiceWarning("some of them loop")
	if output := plan("dr", plain); !strings.Contains(output, "some of them loop.") {
		t.Errorf("a later plan does not say it:\n%s", output)
	}
}
