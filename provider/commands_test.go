package provider

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// commandOwner is a resource named web that has the attributes command and commands.
type commandOwner struct {
	address string
	// format has a %s for those attributes.
	format string
	stored func(spec.Desired) []string
	store  func(d *testDirector, command []string)
}

func (o commandOwner) config(directors map[string]*testDirector, lines string) string {
	return providerBlock(directors) + fmt.Sprintf(o.format, lines)
}

func (o commandOwner) wantStored(t *testing.T, directors map[string]*testDirector, want ...string) func() {
	return func() {
		for i, command := range want {
			name := fmt.Sprint("d", i+1)
			if got := strings.Join(o.stored(directors[name].store.Desired()), " "); got != command {
				t.Errorf("%s runs %q, want %q", name, got, command)
			}
		}
	}
}

func withHookCommand(hooks map[string]spec.Hook, command []string) map[string]spec.Hook {
	changed, hook := maps.Clone(hooks), hooks["own"]
	hook.Command = command
	changed["own"] = hook
	return changed
}

func forEachCommandOwner(t *testing.T, test func(*testing.T, commandOwner, map[string]*testDirector)) {
	const hooks = "notify = {\nsame = { command = [\"/s/same\"] }\nown = {\n%s\n}\n}\n"

	for _, o := range []commandOwner{
		{
			address: "lvs_check_script.test",
			format:  "resource \"lvs_check_script\" \"test\" {\nname = \"web\"\n%s\n}",
			stored:  func(d spec.Desired) []string { return d.CheckScripts["web"].Command },
			store: func(d *testDirector, command []string) {
				v := d.store.Desired().CheckScripts["web"]
				v.Command = command
				d.change(spec.KindCheckScript, "web", v)
			},
		},
		{
			address: "lvs_vrrp_instance.test",
			format: `resource "lvs_vrrp_instance" "test" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  members           = { d1 = { priority = 150 }, d2 = {}, d3 = { priority = 50 } }
` + virtualAddressLine + hooks + "}",
			stored: func(d spec.Desired) []string { return d.VRRPInstances["web"].Notify["own"].Command },
			store: func(d *testDirector, command []string) {
				v := d.store.Desired().VRRPInstances["web"]
				v.Notify = withHookCommand(v.Notify, command)
				d.change(spec.KindVRRPInstance, "web", v)
			},
		},
		{
			address: "lvs_virtual_server.test", format: serviceWith(hooks),
			stored: func(d spec.Desired) []string { return d.VirtualServers["web"].Notify["own"].Command },
			store: func(d *testDirector, command []string) {
				v := d.store.Desired().VirtualServers["web"]
				v.Notify = withHookCommand(v.Notify, command)
				d.change(spec.KindVirtualServer, "web", v)
			},
		},
		{
			address: "lvs_anycast_address.web", format: replaceOnce(t, anycastConfig, "communities", hooks+"communities"),
			stored: func(d spec.Desired) []string { return d.AnycastAddresses["web"].Notify["own"].Command },
			store: func(d *testDirector, command []string) {
				v := d.store.Desired().AnycastAddresses["web"]
				v.Notify = withHookCommand(v.Notify, command)
				d.change(spec.KindAnycastAddress, "web", v)
			},
		},
	} {
		t.Run(o.address, func(t *testing.T) {
			t.Parallel()
			test(t, o, newDirectors(t, "d1", "d2", "d3"))
		})
	}
}

func TestCommandsAreSetRepairedImportedAndRemoved(t *testing.T) {
	t.Parallel()
	forEachCommandOwner(t, func(t *testing.T, o commandOwner, directors map[string]*testDirector) {
		const shared = `command = ["/s/all"]` + "\n"
		each := o.config(directors, `commands = { d1 = ["/s/a", "1"], d2 = ["/s/a", "2"], d3 = ["/s/b"] }`)
		one := o.config(directors, shared+`commands = { d1 = null, d2 = ["/s/own"] }`)
		hasEach := o.wantStored(t, directors, "/s/a 1", "/s/a 2", "/s/b")
		hasOne := o.wantStored(t, directors, "/s/all", "/s/own", "/s/all")
		drifts := func(name string) func() { return func() { o.store(directors[name], []string{"/s/a", "1"}) } }
		imports := resource.TestStep{ResourceName: o.address, ImportState: true, ImportStateId: "web", ImportStateVerify: true,
			ImportStateVerifyIdentifierAttribute: "name"}

		runSteps(t,
			resource.TestStep{Config: each, PostApplyFunc: hasEach},
			imports,
			resource.TestStep{PreConfig: drifts("d2"), Config: each, PostApplyFunc: hasEach},
			resource.TestStep{Config: one, PostApplyFunc: hasOne},
			resource.TestStep{PreConfig: drifts("d3"), Config: one, PostApplyFunc: hasOne, ConfigPlanChecks: planChecks(
				valueBeforePlan{o.address, []string{"director_status", "d2", "state"}, "in_sync"},
				valueBeforePlan{o.address, []string{"director_status", "d3", "state"}, "drifted"},
			)},
			resource.TestStep{Config: o.config(directors, shared+`commands = { d1 = ["/s/a"], d2 = ["/s/a"], d3 = ["/s/a"] }`)},
			resource.TestStep{Config: o.config(directors, shared+"commands = {}")},
			resource.TestStep{Config: o.config(directors, shared), PostApplyFunc: o.wantStored(t, directors, "/s/all", "/s/all", "/s/all")},
			imports,
		)
	})
}

func TestInvalidCommandsAreErrorsAtPlan(t *testing.T) {
	t.Parallel()
	forEachCommandOwner(t, func(t *testing.T, o commandOwner, directors map[string]*testDirector) {
		const shared = `command = ["/s/all"]` + "\n"
		for lines, want := range map[string]string{
			`commands = { d1 = ["/s/a"], d2 = ["/s/a"] }`:       "d3 has no command",
			shared + `commands = { d9 = ["/s/a"] }`:             `"d9" is not a director of the provider`,
			shared + `commands = { d2 = ["a"] }`:                `commands["d2"][0]: "a" is not an absolute path`,
			shared + `commands = { d2 = [] }`:                   "at least 1",
			"command = [\"a\"]\ncommands = { d2 = [\"/s/a\"] }": `command[0]: "a" is not an absolute path`,
		} {
			wantRejection(t, o.config(directors, lines), want)
		}
	})
}

func TestCommandsMayComeFromAnotherResource(t *testing.T) {
	t.Parallel()
	forEachCommandOwner(t, func(t *testing.T, o commandOwner, directors map[string]*testDirector) {
		step := func(program, commands string) resource.TestStep {
			late := fmt.Sprintf("\nresource \"terraform_data\" \"late\" {\ninput = { d1 = [%q], d2 = [\"/s/2\"], d3 = [\"/s/3\"] }\n}", program)
			return resource.TestStep{Config: o.config(directors, "commands = "+commands) + late,
				PostApplyFunc: o.wantStored(t, directors, program, "/s/2", "/s/3")}
		}
		runSteps(t,
			step("/s/a", "terraform_data.late.output"),
			step("/s/b", `{ d1 = terraform_data.late.output.d1, d2 = [terraform_data.late.output.d2[0]], d3 = ["/s/3"] }`),
		)
	})
}
