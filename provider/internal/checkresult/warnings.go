package checkresult

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxListed is how many checks one warning names.
const maxListed = 5

// warnings returns at most two warnings: for the checks that have failed, and for those without a result.
func (r *Reporter) warnings(object spec.Subject, seen byDirector) (diags diag.Diagnostics) {
	var failures, silences []string
	for check, o := range seen.outcomes() {
		if !o.needsWarning() {
			continue
		}
		if _, repeated := r.reported.LoadOrStore(check, true); repeated {
			continue
		}

		if failure := seen.firstFailure(check); failure != "" {
			failures = append(failures, nameOf(check)+" passes on no director. "+failure)
		} else {
			silences = append(silences, nameOf(check)+" has not finished on any director.")
		}
	}

	// Terraform shows only one of the warnings with the same summary, so a summary names its script or service.
	subject := "Check of " + serviceOf(object)
	if object.Kind == spec.KindCheckScript {
		subject = "Check Script " + object.Name
	}

	if failures != nil {
		diags.AddWarning(subject+" Fails", list(failures)+"\n\nThe change is applied. If the service is already "+
			"running, correct its address or the check, and apply again.")
	}
	if silences != nil {
		diags.AddWarning(subject+" Has No Result Yet", list(silences)+"\n\nThe change is applied, and an apply does not wait "+
			"for a slow check. Nothing shows yet that the service works. To see the result, run this on a director:\n\n"+
			"  lvs-agent status --cluster")
	}
	return diags
}

// firstFailure returns the error of a check on the first director that has one, or "".
func (b byDirector) firstFailure(check spec.Subject) string {
	for _, director := range slices.Sorted(maps.Keys(b)) {
		if r := b[director][check]; r.outcome == failed {
			return fmt.Sprintf("On %s: %s", director, r.reason)
		}
	}
	return ""
}

func nameOf(check spec.Subject) string {
	if check.Kind == spec.KindCheckScript {
		return "Check script " + check.Name
	}
	return "The health check of " + check.Name
}

func list(lines []string) string {
	slices.Sort(lines)
	text := strings.Join(lines[:min(len(lines), maxListed)], "\n")
	if len(lines) > maxListed {
		text += fmt.Sprintf("\nThe same applies to %d more.", len(lines)-maxListed)
	}
	return text
}
