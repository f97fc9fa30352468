package provider

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
)

const adviceSummary = " Is Not Fully Protected"

func TestPlanAdvisesOnlyWhatNoDefaultProvides(t *testing.T) {
	t.Parallel()
	vip := func(more string) string { return instanceHCL("web", `"web"`, 51, more, 100) }
	const gateway = `excluded_addresses = [{ address = "10.0.0.1/24", interface = "eth1" }]`

	for name, tt := range map[string]struct {
		before, after string
		advised       bool
	}{
		"first plan of a proxy's VIP":     {"", vip("service_ports = [80]"), true},
		"first plan of a VIP for any use": {"", vip(""), false},
		"no change of a VIP":              {vip(""), vip(""), true},
		"suppressed":                      {vip(""), vip(`meant = ["no_tracker"]`), false},
		"a tracker fixes it":              {vip(""), vip(`track_interfaces = { eth0 = {} }`), false},
		"a gateway":                       {vip(gateway), vip(gateway), false},
		"a balanced VIP":                  {vip("") + bareServiceWith(""), vip("") + bareServiceWith(""), false},
		"codes of former advice": {"", vip(`meant = ["no_connection_sync", "port_reuse"]`) +
			bareServiceWith(`meant = ["no_health_check"]`), false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if output := planAfter(t, tt.before, tt.after, 0); strings.Contains(output, adviceSummary) != tt.advised {
				t.Errorf("want advice = %t:\n%s", tt.advised, output)
			}
		})
	}
}

// planAfter applies one configuration, and returns the plan of another, which must have an exit status.
func planAfter(t *testing.T, before, after string, wantStatus int) string {
	t.Helper()
	w := terraformWorkspace(t, "", providerBlock(newDirectors(t, "d1", "d2")))
	if before != "" {
		w.write(t, "main.tf", `provider "lvs" {}`+"\n"+before)
		w.must(t, "apply", "-auto-approve")
	}

	w.write(t, "main.tf", `provider "lvs" {}`+"\n"+after)
	output, status := w.terraform(t, "plan")
	if status != wantStatus {
		t.Errorf("exit status %d, want %d:\n%s", status, wantStatus, output)
	}
	return strings.Join(strings.Fields(output), " ")
}

func TestIdleWeightsFailThePlanUnlessSomethingElseMovesTheVIPs(t *testing.T) {
	t.Parallel()
	const proxy, database, router = `http = { port = 80 }`, `tcp = { port = 5432 }`, `ping = { address = "192.0.2.1" }`

	for name, tt := range map[string]struct {
		probe, weight, more string
		status              int
		reported            bool
	}{
		"a proxy yields":            {proxy, "-20", "", 0, false},
		"a database does not":       {database, "-20", "", 1, true},
		"nor without preemption":    {database, "-60", "preempt = false", 1, true},
		"a sufficient weight":       {database, "-60", "", 0, false},
		"a fault":                   {database, "null", "", 0, false},
		"meant":                     {database, "-20", `meant = ["weight_too_small"]`, 0, false},
		"a preference":              {router, "-20", "", 0, true},
		"keepalived's behavior":     {proxy, "-20", "yield_on = []", 0, true},
		"the behavior of a release": {proxy, "-20", "recommended = false", 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			script := fmt.Sprintf("resource \"lvs_check_script\" \"it\" {\n name = \"it\"\n %s\n}", tt.probe)
			tracker := fmt.Sprintf("track_scripts = { (lvs_check_script.it.name) = { weight = %s } }\n%s", tt.weight, tt.more)

			output := planAfter(t, "", script+instanceHCL("web", `"web"`, 51, tracker, 100), tt.status)
			if strings.Contains(output, "never causes a failover") != tt.reported {
				t.Errorf("want the weight reported = %t:\n%s", tt.reported, output)
			}
		})
	}
}

func TestPlanRejectsWhatCanNeverServeInARecommendedService(t *testing.T) {
	t.Parallel()
	const onePacket = "protocol = \"udp\"\n one_packet = true\n"
	sorry := func(port int, more string) string {
		lines := fmt.Sprintf("sorry_server = { address = \"127.0.0.1\", port = %d }\n%s", port, more)
		return strings.Replace(bareServiceWith(lines), `"dr"`, `"nat"`, 1)
	}

	for name, tt := range map[string]struct{ config, problem string }{
		"wlc":                    {bareServiceWith(onePacket + `scheduler = "wlc"`), "one server would get all packets"},
		"the default scheduler":  {bareServiceWith(onePacket), ""},
		"plain wlc":              {bareServiceWith(onePacket + "recommended = false"), ""},
		"loopback":               {sorry(80, ""), ""},
		"loopback, another port": {sorry(8080, ""), "cannot reach a loopback address"},
		"loopback, source NAT":   {sorry(80, "source_nat = {}"), "cannot reach a loopback address"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if output := planAfter(t, "", tt.config, min(len(tt.problem), 1)); !strings.Contains(output, tt.problem) {
				t.Errorf("want %q:\n%s", tt.problem, output)
			}
		})
	}
}

func TestExplicitDefaultsReachTheDirectorsOnlyWithRecommended(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")

	step := func(recommended bool, instance, weight, requireVIP, want string) resource.TestStep {
		switched := fmt.Sprintf("\nrecommended = %t\n", recommended)
		tracker := fmt.Sprintf("track_interfaces = { eth0 = { weight = %s } }\n", weight)
		check := fmt.Sprintf("health_check = { tcp = {}, require_vip = %s }", requireVIP)

		return resource.TestStep{
			Config: providerBlock(directors) + instanceHCL("web", `"web"`, 51, tracker+instance+switched, 100) + bareServiceWith(check+switched),
			PostApplyFunc: func() {
				d := directors["d1"].store.Desired()
				v, service := d.VRRPInstances["web"], d.VirtualServers["web"]
				got := fmt.Sprintf("yield_on %t, weight %t, checksum %q, require_vip %t, %s", v.YieldOn != nil,
					!v.TrackInterfaces["eth0"].WeightOmitted, v.ChecksumCompatibility, service.HealthCheck.RequireVIP != nil, service.Scheduler)
				if got != want {
					t.Errorf("the director has %s, want %s", got, want)
				}
			},
		}
	}

	const explicit = "yield_on = []\nchecksum_compatibility = \"rfc9568\""
	const plain = `yield_on false, weight true, checksum "rfc9568", require_vip false, wlc`
	const derived = `yield_on false, weight false, checksum "", require_vip false, wrr`
	runSteps(t,
		step(false, "", "null", "null", plain),
		step(true, "", "null", "null", derived),
		step(true, explicit, "0", "false", `yield_on true, weight true, checksum "rfc9568", require_vip true, wrr`),
		step(true, "", "null", "null", derived),
		step(false, explicit, "0", "false", plain),
	)
}
