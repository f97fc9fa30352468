package impact

import (
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// reportedLoss is a loss with the warnings about it that are in effect.
type reportedLoss struct {
	loss  Loss
	shown diag.Diagnostics
}

// withdrawal takes back a warning, which Terraform has already received. why says what the present resource does.
func withdrawal(summary, why string) diag.Diagnostic {
	return diag.NewWarningDiagnostic("Withdrawn: "+summary, "Disregard that warning. Terraform planned this resource after it, and "+
		"this resource "+why+".")
}

// Revise judges the reported losses again, after a resource has been planned late. It withdraws each warning that no longer
// applies, and returns those that apply instead.
func (p *Plan) Revise() (diags diag.Diagnostics) {
	defer p.touch()()

	for _, r := range p.reported {
		current := r.loss()
		for _, warning := range missingFrom(current, r.shown) {
			diags.Append(withdrawal(warning.Summary(), "changes the result"))
		}
		diags.Append(missingFrom(r.shown, current)...)
		r.shown = current
	}
	return diags
}

// missingFrom returns the warnings whose summary is not in a list.
func missingFrom(list, warnings diag.Diagnostics) diag.Diagnostics {
	return slices.DeleteFunc(slices.Clone(warnings), func(w diag.Diagnostic) bool {
		return slices.ContainsFunc(list, func(other diag.Diagnostic) bool { return other.Summary() == w.Summary() })
	})
}

// reviseServers withdraws the warnings about the servers of a service that later resources have made wrong. The caller holds mu.
func (p *Plan) reviseServers(directors []string, service string) (diags diag.Diagnostics) {
	if len(p.drained)+len(p.emptied) == 0 || len(directors) == 0 {
		return nil
	}
	service = p.presentName(directors[0], service)

	// A warning stands if it is still true on any director.
	leaves, isEmpty := map[string]bool{}, false
	for director := range p.cluster.Directors {
		if one := p.pools[poolID{director, service}]; one != nil {
			isEmpty = isEmpty || one.becomesEmpty()
			for address := range one.released {
				_, stays := one.weights[address]
				key := cluster.JoinKey(service, address)
				leaves[key] = leaves[key] || !stays
			}
		}
	}

	var kept []string
	for _, key := range slices.Sorted(maps.Keys(leaves)) {
		if p.drained[key] && !leaves[key] {
			delete(p.drained, key)
			kept = append(kept, key)
		}
	}
	if kept != nil {
		what := fmt.Sprintf("%d Servers of %s", len(kept), service)
		if len(kept) == 1 {
			what = "Server " + kept[0]
		}
		diags.Append(withdrawal("This Plan Drains "+what, "keeps "+listServers(kept)+" in service"))
	}

	// Without a resource that gives servers up, the warning is about a weight or an action, and nothing takes those over.
	if p.emptied[service] && p.offered[service] && !isEmpty {
		delete(p.emptied, service)
		diags.Append(withdrawal(lastServerSummary(service), "provides a server"))
	}
	return diags
}

// listServers names at most maxListed servers.
func listServers(keys []string) string {
	if more := len(keys) - maxListed; more > 0 {
		keys = append(keys[:maxListed:maxListed], fmt.Sprintf("%d more", more))
	}
	return diagnostic.JoinNames(keys)
}
