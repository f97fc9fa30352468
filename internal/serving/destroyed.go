package serving

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// StepMissed returns the next step for a director that has missed changes. If it has missed only deletions, they may be
// those of a terraform destroy, after which an apply would create everything again.
func StepMissed(missed []spec.MissedChange) spec.Step {
	if slices.ContainsFunc(missed, func(m spec.MissedChange) bool { return !m.Deleted }) {
		return spec.ApplyAgain()
	}
	return spec.Repair("lvs-agent catch-up")
}

// FixMissed is StepMissed as the fix of a warning.
func FixMissed(director string, missed []spec.MissedChange) string {
	step := StepMissed(missed)
	if step.Terraform {
		return fixDifference
	}
	return spec.FixByRunning("on "+director+", run", step.Command)
}

// explainDestroyed gives a problem its cause and fix if the object remains only on directors that have missed its deletion.
func (c Cluster) explainDestroyed(w spec.Warning) spec.Warning {
	deletesObject := func(m spec.MissedChange) bool { return m.Deleted && m.Kind.Named(m.Key) == w.Object }

	var stale []string
	var allMissed []spec.MissedChange
	for _, d := range c.names() {
		if c[d] == nil || c[d].ETagOf(w.Object.Kind, w.Object.Name) == "" {
			continue
		}

		missed := c.Missed(d)
		if !slices.ContainsFunc(missed, deletesObject) {
			return w
		}
		stale, allMissed = append(stale, d), append(allMissed, missed...)
	}

	if stale != nil {
		cause := "; Terraform has destroyed it, but could not reach " + spec.FirstFew(stale)
		w.Message += cause
		w.Evidence += cause
		w.Step = StepMissed(allMissed).On(spec.FirstFew(stale))
		w.Fix = FixMissed(spec.FirstFew(stale), allMissed)
	}
	return w
}
