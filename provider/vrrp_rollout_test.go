package provider

import (
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const putWeb = " PUT /v1/vrrp-instances/web"

// makeActive makes one director active in the instance "web", and the others backups.
func makeActive(directors map[string]*testDirector, name string) {
	for _, d := range directors {
		d.setState("web", spec.InstanceBackup)
	}
	directors[name].setState("web", spec.InstanceActive)
}

func TestChangeThatStopsAdvertsHoldsBackupsUntilTheActiveDirectorHasIt(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2", "d3")
	log := directors["d1"].log
	block := providerBlock(directors)
	with := func(vrid, addresses, members string) string {
		return block + `resource "lvs_vrrp_instance" "test" {
  name              = "web"
  virtual_router_id = ` + vrid + `
  interface         = "eth0"
  virtual_addresses = [` + addresses + `]
  members           = { ` + members + ` }
}`
	}
	const old, other = `"192.0.2.100/24"`, `"192.0.2.200/24"`
	instance := func(vrid, members string) string { return with(vrid, old, members) }
	const all, d1, d2, d3 = "d1 = { priority = 150 }, d2 = {}, d3 = { " +
		"priority = 50 }", "d1 = { priority = 150 }", "d2 = {}", "d3 = { priority = 50 }"
	is := func(name string) func() { return func() { makeActive(directors, name); log.takeWrites() } }
	wants := func(want ...string) func() {
		return func() {
			if diff := cmp.Diff(want, log.takeWrites()); diff != "" {
				t.Errorf("requests (-want +got):\n%s", diff)
			}
		}
	}
	// 2 × (3 + 255/256) × 1 s + 30 s.
	const held = putWeb + "?hold=37.9921875s"
	runSteps(t,
		resource.TestStep{Config: instance("51", d1+", "+d2)},
		resource.TestStep{PreConfig: is("d1"), Config: instance("52", d1+", "+d2)},
		resource.TestStep{
			PreConfig: inOrder(wants("d2"+held, "d1"+putWeb, "d2"+putWeb), is("d2")),
			Config:    instance("53", d1+", "+d2),
		},
		// A new director needs no hold, unless the others would reject its adverts.
		resource.TestStep{PreConfig: inOrder(wants("d1"+held, "d2"+putWeb, "d1"+putWeb), is("d1")),
			Config: instance("53", all)},
		// A director that loses the instance is changed before the active one: otherwise it would become active, too.
		resource.TestStep{PreConfig: inOrder(func() { log.takeWrites() }, is("d1")),
			Config: instance("54", d1+", "+d3)},
		resource.TestStep{
			PreConfig: wants("d3"+held, "d2 DELETE /v1/vrrp-instances/web?cascade=true", "d1"+putWeb, "d3"+putWeb),
			Config:    instance("54", d1+", "+d3), ConfigPlanChecks: noChanges(),
		},
		// A changed list of addresses is rolled out director by director, unless no address stays. Then both would
		// become active.
		resource.TestStep{PreConfig: inOrder(func() { log.takeWrites() }, is("d1")),
			Config: with("54", old+", "+other, d1+", "+d3)},
		resource.TestStep{PreConfig: inOrder(wants("d3"+putWeb, "d1"+putWeb), is("d1")),
			Config: with("54", other, d1+", "+d3)},
		resource.TestStep{PreConfig: inOrder(wants("d3"+putWeb, "d1"+putWeb), is("d1")),
			Config: instance("54", d1+", "+d3)},
		resource.TestStep{PreConfig: wants("d3"+held, "d1"+putWeb, "d3"+putWeb), Config: instance("54", d1+", "+d3),
			ConfigPlanChecks: noChanges()},
	)
}

func TestChangeThatStopsAdvertsAbortsAtTheFirstFailure(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for name, test := range map[string]struct {
		fails string
		wrote []string
		text  string
	}{
		"at the backup":         {"d2", []string{"d2"}, "On d2: no response"},
		"at the active one":     {"d1", []string{"d2", "d1", "d2"}, "On d1: no response"}, // the backup is restored
		"where the roles moved": {"", []string{"d2"}, "On d2: it is active here"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			o := objectCases()["vrrp instance"]
			block := providerBlock(directors)
			update := block + strings.Replace(o.config, o.update[0], o.update[1], 1)
			fault := func() {
				makeActive(directors, "d1")
				if test.fails != "" {
					directors[test.fails].setFault(hangUpOnWrites)
					return
				}
				directors["d2"].setFault(func(_ http.ResponseWriter, r *http.Request) bool {
					if r.URL.Query().Has("hold") {
						makeActive(directors, "d2")
					}
					return false
				})
			}
			runSteps(t,
				resource.TestStep{Config: block + o.config},
				resource.TestStep{PreConfig: inOrder(fault, func() { directors["d1"].log.takeWrites() }),
					Config: update, ExpectError: errorWith(test.text)},
				resource.TestStep{
					PreConfig: func() {
						var wrote []string
						for _, request := range directors["d1"].log.takeWrites() {
							if name := request[:2]; len(wrote) == 0 || wrote[len(wrote)-1] != name {
								// the client tries again
								wrote = append(wrote, name)
							}
						}
						if diff := cmp.Diff(test.wrote, wrote); diff != "" {
							t.Errorf("written to (-want +got):\n%s", diff)
						}
						for _, d := range directors {
							d.setFault(nil)
						}
					},
					Config: update,
					ConfigPlanChecks: planChecks(plancheck.ExpectResourceAction(o.address,
						plancheck.ResourceActionUpdate)),
				},
				resource.TestStep{Config: update, ConfigPlanChecks: noChanges()},
			)
		})
	}
}

func inOrder(these ...func()) func() {
	return func() {
		for _, f := range these {
			f()
		}
	}
}

func TestHalfDoneChangeThatStopsAdvertsIsUndoneOrWarnedOf(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	makeActive(directors, "d1")
	w := quickWorkspace(t, "testdata/gateway",
		providerBlock(directors, `on_unreachable = "warn"`))
	config := func(vrid string) {
		w.write(t, "instance.tf",
			strings.NewReplacer("51", vrid, "  track_scripts          = { gateway = { weight = -60 } }\n",
				"").Replace(goodInstance))
	}
	apply := func() string {
		output, _ := w.terraform(t, "apply", "-auto-approve")
		return strings.Join(strings.Fields(strings.ReplaceAll(output, "│", " ")), " ")
	}
	config("51")
	apply()
	config("52")
	directors["d1"].setFault(hangUpOnWrites)
	if output := apply(); !strings.Contains(output, "On d1: no response") || directors["d2"].store.Desired().VRRPInstances["web"].VirtualRouterID != 51 {
		t.Errorf("the backup was not restored: %s", output)
	}
	directors["d2"].setFault(func(w http.ResponseWriter, r *http.Request) bool { // it cannot undo the write
		if r.URL.Path == "/v1/undo" {
			http.NotFound(w, r)
		}
		return r.URL.Path == "/v1/undo"
	})
	if output := apply(); !strings.Contains(output, "d2: the change was applied there but not on the active director") ||
		!strings.Contains(output, "Apply again within 38s") {
		t.Errorf("an active director that fails: %s", output)
	}
	config("53")
	directors["d1"].setFault(hangUp)
	if output := apply(); !strings.Contains(output, "d1 was skipped, and can no longer exchange adverts") {
		t.Errorf("an active director that is left out: %s", output)
	}
}
