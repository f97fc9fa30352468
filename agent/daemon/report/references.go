package report

import (
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// referenceGrace is how long an apply has after a delete to make the planned updates of the referrers.
const referenceGrace = 8 * time.Second

// referenceWarnings reports the deleted objects that others still refer to.
func (r *Reporter) referenceWarnings() (all spec.Warnings) {
	stored := r.Store.Desired()
	missing := stored.MissingReferences()

	for _, target := range missing.Targets() {
		applyInProgress := r.changedWithin(referenceGrace, target) && ownership.PlansDropReferences(stored, target, missing[target])
		if applyInProgress {
			continue
		}

		// The subject has no kind, because there is no such object under which a view could list the warning.
		all = append(all, spec.Warning{
			Code:    spec.WarningMissingReference,
			Object:  spec.Subject{Name: target.String()},
			Message: fmt.Sprintf("%s does not exist, but %s", target, spec.DescribeReferrers(target, missing[target])),
			Fix:     spec.FixMissingReference,
		})
	}
	return all
}

func (r *Reporter) changedWithin(period time.Duration, object spec.Subject) bool {
	changes := r.Events.Since(time.Now().Add(-period), spec.EventSpecChanged)
	return slices.ContainsFunc(changes, func(e spec.Event) bool { return e.Kind.Named(e.Name) == object })
}
