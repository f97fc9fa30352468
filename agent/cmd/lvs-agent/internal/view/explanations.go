package view

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// placement is the explanation for an instance, and the other instances with the same rule between the same directors.
type placement struct {
	spec.Explanation
	instance string
	alike    []string
}

// placements returns the explanations for the named instances, or else one of each kind.
func placements(byInstance map[string][]spec.Explanation, names []string) (all []placement) {
	for _, instance := range slices.Sorted(maps.Keys(byInstance)) {
		if len(names) > 0 && !slices.Contains(names, instance) {
			continue
		}

		for _, e := range byInstance[instance] {
			i := slices.IndexFunc(all, func(p placement) bool { return p.Rule == e.Rule && p.Holder == e.Holder && p.Candidate == e.Candidate })
			if i >= 0 && len(names) == 0 {
				all[i].alike = append(all[i].alike, instance)
			} else {
				all = append(all, placement{Explanation: e, instance: instance})
			}
		}
	}
	return all
}

// printExplanations prints why VIPs are not where an operator would expect them. Status offers one command, so a fix appears
// only if none precedes it, or if the operator has asked about the instance.
func printExplanations(to Screen, c spec.Cluster, names []string, now time.Time) {
	if c.Serving == nil {
		return
	}

	hasCommand := overview.HasNextStep(c, overview.ProblemsOf(c))
	for _, p := range placements(c.Serving.Explanations, names) {
		words := overview.Describe(p.Explanation)
		fmt.Fprintln(to)
		to.paragraph(plain, "PLACEMENT: "+p.instance+": "+words.Text)

		if !words.Until.IsZero() {
			to.paragraph(plain, "  Expires in "+roughly(words.Until.Sub(now))+".")
		}
		if words.Fix != "" && (!hasCommand || len(names) > 0) {
			hasCommand = true
			to.paragraph(plain, "  "+words.Fix)
			to.commands(words.Commands)
		}
		if len(p.alike) > 0 {
			to.paragraph(plain, "  The same applies to "+spec.FirstFew(p.alike)+". For details, add --instance NAME.")
		}
	}
}
