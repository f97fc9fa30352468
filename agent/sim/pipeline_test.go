package sim

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
)

func TestPipelinesApplyTheirOwnPlan(t *testing.T) {
	for name, text := range map[string]string{
		"a larger plan leaves nothing staged": "single/servers/1: new-port @saved plan-id +admin-plans:4,1s,1s",
		"a larger plan excuses no mistake":    "single/servers/1: dead-servers @saved plan-id +admin-plans:4,1s,1s",
		"half of a reader's plan is ignored":  "single/group/10: new-port @saved plan-id +reader-plans:2,9.7s,1s",
		"run IDs repeat":                      "single/servers/1: virtual_server.health_check.rise=2 @saved container; new-port @saved container",
		"they repeat after a rejected apply":  "pair/servers/1: virtual_server.health_check.http.path=/health @saved container; new-port @saved container",
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, text)
			report, _ := simulate(t, 1, model.Job{Sequence: s})

			if len(report.Violations) > 0 || len(report.Ran) < len(s.Steps) {
				t.Errorf("%d steps of %q ran, with the violations %v", len(report.Ran), s, report.Violations)
			}
		})
	}
}

func TestApplyWithoutPlanIDFailsInsteadOfGuessing(t *testing.T) {
	_, log := simulate(t, 1, model.Job{Sequence: parse(t, "single/servers/1: new-port @saved +admin-plans:4,1s,1s")})

	_, output, _ := strings.Cut(log, "output of the faults")
	for _, want := range []string{"Error: ", "cannot tell", "set plan_id"} {
		if !strings.Contains(output, want) {
			t.Errorf("the output of the apply lacks %q:\n%.2000s", want, output)
		}
	}
}

func TestAReadersPlanLetsNoMistakeOfASavedPlanSucceed(t *testing.T) {
	s := parse(t, "pair/servers/1: vrrp_instance.virtual_addresses.0=192.0.2.200/24 @saved ~unknown:vrrp_instance.web.members.d2,2.22s "+
		"+reader-plans:3,2.378s,53.87s")

	if report, _ := simulate(t, 1799149904, model.Job{Sequence: s}); len(report.Violations)+len(report.Known) > 0 {
		t.Errorf("violations: %v, known: %v", report.Violations, report.Known)
	}
}
