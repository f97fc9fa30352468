package staging

import (
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A director that has to choose between plans reports that whenever the choice affects the result.

// Write is a stored write, with the states before and after its own changes.
type Write struct {
	Object        spec.Subject
	By            ownership.Resource
	Before, After spec.Desired
}

// Guesses returns a warning for each stage that waits for writes which the apply may never make: another plan accounts for
// the write too, and would have completed or rejected it. current is the state after the write has been applied.
func (w Write) Guesses(current spec.Desired) (warnings spec.Warnings) {
	// The apply of an undo has already failed.
	if w.By.Undo {
		return nil
	}

	for _, name := range slices.Sorted(maps.Keys(current.Stages)) {
		// A blocked stage waits for its real servers, whatever the plan is.
		if current.Stages[name].Blocked != "" {
			continue
		}

		losesVIP := removesVIP(w.Before, w.After, name)
		if !losesVIP && !w.edits(name) {
			continue
		}

		plan := PlanOf(w.Before, w.After, name, w.By)
		guessed := plan.outlastsRival(w.After)
		if losesVIP {
			guessed = plan.disputesVIP(w.Before)
		}

		if guessed {
			warning := Warning(current, name)
			warning.Fix = "several plans contain this change, and the director follows one with further writes. If this apply does not " +
				"make them, the change takes effect after 10 minutes, and only if it can serve: check the service, and correct or " +
				"revert a mistake. To identify the plan, " + plan.identification()
			warnings = append(warnings, warning)
		}
	}

	return warnings
}

// edits reports whether the write is of a virtual server or of its real servers.
func (w Write) edits(service string) bool {
	kinds := []spec.Kind{spec.KindVirtualServer, spec.KindRealServer, spec.KindRealServerGroup}
	name, _, _ := strings.Cut(w.Before.CurrentKey(w.Object.Kind, w.Object.Name), "/")

	return name == service && slices.Contains(kinds, w.Object.Kind)
}

// outlastsRival reports whether the plan expects more writes, while another candidate has made its last one.
func (p *Plan) outlastsRival(after spec.Desired) bool {
	return slices.ContainsFunc(p.candidates, func(rival *Plan) bool {
		// A rival that also expects a write is compared again when that write arrives.
		if rival.Awaits(after) {
			return false
		}

		expectsServers := p.AddsUnknown && !rival.AddsUnknown
		expectsVIP := p.AddsVIP && !rival.AddsVIP

		return p.Awaits(after) || expectsServers || expectsVIP
	})
}

// disputesVIP reports whether the candidates disagree on what follows the removal of the virtual server's VIP.
func (p *Plan) disputesVIP(before spec.Desired) bool {
	if p.MayMove(before) {
		return slices.ContainsFunc(p.candidates, func(rival *Plan) bool { return !rival.movesLater(before) })
	}

	return p.Disputed
}

// Doubt returns a sentence to append to the rejection of a write whose plan is disputed, or "".
func (p *Plan) Doubt() string {
	if !p.Disputed {
		return ""
	}

	return ". Several plans contain this change, and Terraform does not report which saved plan it applies. " +
		"If this plan is complete, run terraform apply without a saved plan, or " + p.identification()
}

// DoubtAboutServers returns a sentence to append to the rejection of a write that was tried with the servers of its plan,
// although another candidate has other servers. It returns "" otherwise.
func (p *Plan) DoubtAboutServers() string {
	differs := func(rival *Plan) bool { return !maps.Equal(rival.Weights, p.Weights) }
	if !p.Compound || !slices.ContainsFunc(p.candidates, differs) {
		return ""
	}

	return ". Several plans contain this change, and the director may have tried it with the servers of another one. " +
		"To identify the plan, " + p.identification()
}

// identification returns the advice on how to let a director recognize the plan.
func (p *Plan) identification() string {
	if p.basis == ownership.Exact {
		return "give each plan its own plan_id, because these plans share one"
	}

	return "set plan_id in the provider block and plan again"
}
