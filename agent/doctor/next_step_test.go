package doctor

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestDoctorNeverAdvisesItself(t *testing.T) {
	t.Parallel()
	d := &Director{Serving: &spec.Serving{}}
	for _, code := range []spec.WarningCode{spec.WarningNotServed, spec.WarningSplitBrain, "of_a_later_version"} {
		d.Serving.Problems = append(d.Serving.Problems, spec.Warning{Code: code, Fix: spec.FixByRunning("run", "lvs-agent doctor")})
	}

	for _, f := range examine(t.Context(), d, []Cause{notServed()}).Findings {
		if f.Remedy == "" || strings.Contains(f.Remedy, "doctor") {
			t.Errorf("the fix for %s is %q", f.Code, f.Remedy)
		}
	}
	for _, c := range Causes() {
		if strings.Contains(c.Remedy, "lvs-agent doctor") {
			t.Errorf("the remedy for %s is %q", c.Name, c.Remedy)
		}
	}
}
