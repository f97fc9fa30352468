package lifecycle

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// layoutTitles has the warnings about what a service requires of its hosts and network. Terraform shows only one of the warnings
// that share a title, so each remedy has its own.
var layoutTitles = map[spec.WarningCode]string{
	spec.WarningServerIgnoresVIP:   "Has a Server That Does Not Accept Its VIP",
	spec.WarningNATNeedsForwarding: "Needs IP Forwarding",
	spec.WarningNATServerRouted:    "Needs a Return Route",
	spec.WarningNATOneArmed:        "Needs a Return Route",
}

func isAboutLayout(w spec.Warning) bool { return layoutTitles[w.Code] != "" }

// layoutReporter shows each of those warnings once in an apply. Real servers are created concurrently, so each director may
// take another one for the first. The zero value is ready to use.
type layoutReporter struct{ titles sync.Map }

// report returns the new warnings in the responses to one write, which are by director.
func (r *layoutReporter) report(responses map[string]spec.Warnings) (diags diag.Diagnostics) {
	directors := slices.Sorted(maps.Keys(responses))
	for _, director := range directors {
		for _, w := range responses[director] {
			if !isAboutLayout(w) {
				continue
			}

			title := fmt.Sprintf("Virtual Server %s %s", w.Object.Name, layoutTitles[w.Code])
			if _, shown := r.titles.LoadOrStore(title, true); shown {
				continue
			}

			agreeing := slices.DeleteFunc(slices.Clone(directors), func(other string) bool { return !slices.Contains(responses[other], w) })
			diags.AddWarning(title, fmt.Sprintf("On %s: %s", diagnostic.JoinNames(agreeing), w.Paragraph()))
		}
	}
	return diags
}
