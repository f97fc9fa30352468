package serving_test

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// troublesOf returns the first line of status for a report, or "" if all is well.
func troublesOf(report *spec.Serving) string {
	if problems := overview.ProblemsOf(spec.Cluster{Serving: report}); !problems.IsWell() {
		return problems.Verdict(nil)
	}
	return ""
}
