package model

import (
	"regexp"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/soak/edit"
)

// knownFailure is a violation that the product cannot avoid yet. It is counted, and fails no run.
type knownFailure struct {
	// missing names the mechanism that would prevent it.
	missing string
	rules   []string
	// detail matches the violation's text.
	detail  *regexp.Regexp
	applies func(edit.Step, edit.Transition) bool
	// example is a sequence that shows it. A test fails when it no longer does.
	example string
}

var knownFailures = []knownFailure{
	{
		// With dr and tunnel, IPVS sends a reused port to its previous server for two minutes, even to a dead or deleted one.
		missing: "a default of conn_reuse_mode = 2",
		rules:   []string{rulePortReuse},
		detail:  regexp.MustCompile(``),
		applies: func(_ edit.Step, t edit.Transition) bool {
			const mode = "ipvs_settings.all.sysctls.conn_reuse_mode"
			return !t.Prepared.Sets(mode) || !t.Edited.Sets(mode)
		},
		example: "pair/group/10: +server-dies:1,0s,20s +server-dies:2,40s,20s",
	},
}

// KnownFailures returns the missing mechanism for an example sequence of each known failure.
func KnownFailures() map[string]string {
	all := map[string]string{}
	for _, k := range knownFailures {
		all[k.example] = k.missing
	}
	return all
}

func (r *runner) missingMechanism(v Violation) string {
	for _, k := range knownFailures {
		if slices.Contains(k.rules, v.Rule) && k.detail.MatchString(v.Detail) && k.applies(r.step, r.transition) {
			return k.missing
		}
	}
	return ""
}
