package provider

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestScriptThatADirectorRejectsIsAnErrorAtPlan(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	const why = "/scripts/ping can be written to by others: chmod go-w /scripts/ping"
	for _, d := range directors {
		d.setRejection(spec.FieldError{Pointer: "/command/0", Detail: why})
	}
	wantRejection(t, providerBlock(directors)+goodScript, "On d1 and d2: command[0]: "+why)
}

func TestScriptIsRemovedTogetherWithItsReference(t *testing.T) {
	t.Parallel()
	block := providerBlock(newDirectors(t, "d1", "d2"))
	instance := `
resource "lvs_vrrp_instance" "test" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { d1 = { priority = 150 }, d2 = {} }
`
	runSteps(t,
		resource.TestStep{Config: block + goodScript + instance + "  track_scripts = { (lvs_check_script.test.name) " +
			"= { weight = -60 } }\n}"},
		resource.TestStep{Config: block + instance + "}"},
	)
}

func TestRemovedTimeoutBecomesTheInterval(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	without := replaceOnce(t, goodScript, `timeout  = "1s"`, "")
	runSteps(t,
		resource.TestStep{Config: block + goodScript},
		resource.TestStep{Config: block + without},
		resource.TestStep{PreConfig: func() {
			for name, d := range directors {
				if got := d.store.Desired().CheckScripts["gateway"].Timeout.String(); got != "2s" {
					t.Errorf("the timeout on %s is %s, want 2s", name, got)
				}
			}
		}, Config: block + without, ConfigPlanChecks: noChanges()},
	)
}

func TestScriptContentIsSetChangedAndRemoved(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	with := func(line string) string {
		return providerBlock(directors) + "resource \"lvs_check_script\" \"test\" {\n  name = \"gateway\"\n" + line +
			"\n}"
	}
	heredoc := func(status int) string {
		return fmt.Sprintf("content = <<-EOT\n    #!/bin/sh\n    exit %d\n  EOT", status)
	}
	describe := func(want spec.CheckScript) func() {
		return func() {
			for name, d := range directors {
				got := d.store.Desired().CheckScripts["gateway"]
				if diff := cmp.Diff(want, spec.CheckScript{Command: got.Command, Content: got.Content}); diff != "" {
					t.Errorf("%s (-want +got):\n%s", name, diff)
				}
			}
		}
	}
	const command = `command = ["/scripts/ping"]`
	runSteps(t,
		resource.TestStep{Config: with(heredoc(0)),
			PostApplyFunc: describe(spec.CheckScript{Content: "#!/bin/sh\nexit 0\n"})},
		resource.TestStep{ResourceName: "lvs_check_script.test", ImportState: true, ImportStateId: "gateway",
			ImportStateVerify: true, ImportStateVerifyIdentifierAttribute: "name"},
		resource.TestStep{Config: with(heredoc(1))},
		resource.TestStep{PreConfig: describe(spec.CheckScript{Content: "#!/bin/sh\nexit 1\n"}), Config: with(command)},
		resource.TestStep{PreConfig: describe(spec.CheckScript{Command: []string{"/scripts/ping"}}),
			Config: with(command + "\ncontent = \"\"")},
		resource.TestStep{Config: with(command + "\ncontent = \"\""), ConfigPlanChecks: noChanges()},
		resource.TestStep{Config: with(heredoc(0) + "\ncommand = []"),
			PostApplyFunc: describe(spec.CheckScript{Content: "#!/bin/sh\nexit 0\n"})},
	)
}

func TestScriptContentThatADirectorForbidsIsAnErrorAtPlan(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	const why = "this agent does not allow inline scripts"
	directors["d2"].setRejection(spec.FieldError{Pointer: "/content", Detail: why})
	config := replaceOnce(t, goodScript, `command  = ["/scripts/ping"]`, `content = "#!/bin/sh\nexit 0"`)
	wantRejection(t, providerBlock(directors)+config, "On d2: "+why)
}

func TestProcessAndFileAreSetChangedAndRemoved(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	with := func(lines string) string {
		return providerBlock(directors) + "resource \"lvs_check_script\" \"test\" {\n  name = \"gateway\"\n" + lines +
			"\n}"
	}
	describe := func(want spec.CheckScript) func() {
		return func() {
			for name, d := range directors {
				got := d.store.Desired().CheckScripts["gateway"]
				if diff := cmp.Diff(want,
					spec.CheckScript{Command: got.Command, Processes: got.Processes, File: got.File}); diff != "" {
					t.Errorf("%s (-want +got):\n%s", name, diff)
				}
			}
		}
	}
	imported := resource.TestStep{ResourceName: "lvs_check_script.test", ImportState: true, ImportStateId: "gateway",
		ImportStateVerify: true, ImportStateVerifyIdentifierAttribute: "name"}
	const process = `process = "haproxy"`
	const more = process + "\narguments = [\"-f\", \"/etc/haproxy/web.cfg\"]\nquorum = 2"
	runSteps(t,
		resource.TestStep{Config: with(process),
			PostApplyFunc: describe(spec.CheckScript{Processes: spec.Processes{Process: "haproxy"}})},
		imported,
		resource.TestStep{Config: with(more),
			PostApplyFunc: describe(spec.CheckScript{Processes: spec.Processes{Process: "haproxy",
				Arguments: []string{"-f", "/etc/haproxy/web.cfg"}, Quorum: 2}})},
		imported,
		resource.TestStep{Config: with(`file = "/run/a"`), PostApplyFunc: describe(spec.CheckScript{File: "/run/a"})},
		imported,
		resource.TestStep{Config: with(`file = "/run/b"`), PostApplyFunc: describe(spec.CheckScript{File: "/run/b"})},
		resource.TestStep{Config: with(`command = ["/scripts/ping"]`),
			PostApplyFunc: describe(spec.CheckScript{Command: []string{"/scripts/ping"}})},
	)
}

func TestInstanceInFaultOnAllDirectorsIsAWarning(t *testing.T) {
	t.Parallel()
	for d2, want := range map[spec.InstanceState]string{
		spec.InstanceFault: "On d1 and d2: web is in fault: eth0 is down. No director is active for it, so " +
			"its VIPs are down.",
		spec.InstanceActive: "it is not redundant: director d1: VRRP instance web is in fault: eth0 is down. " +
			`If this is intentional, set meant = ["not_redundant"].`,
	} {
		directors := newDirectors(t, "d1", "d2")
		for _, d := range directors {
			d.change(spec.KindVRRPInstance, "web", objectCases()["vrrp instance"].changed)
		}
		directors["d1"].setState("web", spec.InstanceFault)
		directors["d2"].setState("web", d2)
		if diff := cmp.Diff(want,
			strings.Join(readWarnings(t, directors, "lvs_vrrp_instance", "web"), "; ")); diff != "" {
			t.Errorf("%s: warned of (-want +got):\n%s", d2, diff)
		}
	}
}

// Only the provider sees that every director fails.
func TestScriptThatFailsOnAllDirectorsIsAWarning(t *testing.T) {
	t.Parallel()
	script, instance := objectCases()["check script"].changed, objectCases()["vrrp instance"].changed.(spec.VRRPInstance)
	weighted := instance
	instance.TrackScripts = map[string]spec.Track{"gateway": {}}
	weighted.TrackScripts = map[string]spec.Track{"gateway": {Weight: -60}}
	fails, passes := spec.CheckScriptState{Reason: "no process haproxy runs"}, spec.CheckScriptState{Passing: true}
	const why = "On d1 and d2: gateway fails: no process haproxy runs"
	for name, tt := range map[string]struct {
		d1, d2   spec.CheckScriptState
		instance spec.VRRPInstance
		want     string
	}{
		"on all, and nobody has the addresses": {fails, fails, instance, why + ". No director can be active for web, " +
			"which tracks the script with weight 0, so the VIPs are down. With a negative weight, the director " +
			"with the highest priority keeps them."},
		"on all, which somebody survives": {fails, fails, weighted, why},
		"on one":                          {fails, passes, instance, ""},
		"on one, and nothing is known yet": {fails, spec.CheckScriptState{Pending: true, Reason: spec.NotCheckedYet}, instance,
			""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			for director, state := range map[string]spec.CheckScriptState{"d1": tt.d1, "d2": tt.d2} {
				d := directors[director]
				d.change(spec.KindCheckScript, "gateway", script)
				d.change(spec.KindVRRPInstance, "web", tt.instance)
				d.setScript("gateway", state)
			}
			if diff := cmp.Diff(tt.want,
				strings.Join(readWarnings(t, directors, "lvs_check_script", "gateway"), "; ")); diff != "" {
				t.Errorf("warned of (-want +got):\n%s", diff)
			}
		})
	}
}
