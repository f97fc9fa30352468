package lifecycle

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
)

// selectDirectors returns the directors that match, in a new slice.
func selectDirectors(directors []*cluster.Director, matches func(*cluster.Director) bool) (selected []*cluster.Director) {
	for _, d := range directors {
		if matches(d) {
			selected = append(selected, d)
		}
	}
	return selected
}

// skipsUnreachable reports whether on_unreachable lets plans and applies continue without a director.
func (r *Run) skipsUnreachable() bool { return r.cluster.OnUnreachable == cluster.UnreachableIsWarning }

// maySkip reports whether an error only means that a director is unreachable, and on_unreachable allows that.
func (r *Run) maySkip(err error) bool { return client.IsUnreachable(err) && r.skipsUnreachable() }

// anyError reports whether the failure of some director matches.
func anyError(failed map[string]error, matches func(error) bool) bool {
	for _, err := range failed {
		if matches(err) {
			return true
		}
	}
	return false
}

// warnOfUnreachable turns failures of unreachable directors into warnings if on_unreachable allows it, and returns the others.
func (r *clusterResource[Spec, State, M]) warnOfUnreachable(diags *diag.Diagnostics, failed map[string]error,
	consequence string,
) map[string]error {
	if !r.skipsUnreachable() {
		return failed
	}

	hard := map[string]error{}
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		if !client.IsUnreachable(failed[name]) {
			hard[name] = failed[name]
			continue
		}
		diags.AddWarning("Director Unreachable",
			fmt.Sprintf("director %s: %s, because there is %s", name, consequence, diagnostic.UnreachableText(failed[name])))
	}
	return hard
}

// unreachableDirectors returns the directors that cannot be queried yet, and those that do not respond, where on_unreachable
// makes that a warning. The shared snapshot is used for all objects: waiting for a stalled director once is enough.
func (r *clusterResource[Spec, State, M]) unreachableDirectors(ctx context.Context,
	targets []*cluster.Director,
) map[string]error {
	down := map[string]error{}
	for _, d := range targets {
		if !d.Determined() {
			down[d.Name] = cluster.UndeterminedError{Director: d.Name}
		}
	}
	if !r.skipsUnreachable() {
		return down
	}

	for name, err := range cluster.Snapshots(ctx, targets).Errs() {
		if client.IsUnreachable(err) {
			down[name] = err
		}
	}
	return down
}

// warnOfRemovedDirectors warns of directors that have the object and are no longer in the provider's configuration. The
// object stays on them.
func (r *clusterResource[Spec, State, M]) warnOfRemovedDirectors(ctx context.Context, diags *diag.Diagnostics, prior M,
	names []string, o ownership.Owner,
) {
	_, gone := r.cluster.Find(sets.Difference(prior.Placement().DirectorNames(), names))
	if len(gone) > len(r.renamedDirectors(ctx, prior, o)) {
		diags.AddWarning(r.kind.Title+" Remains on a Removed Director",
			fmt.Sprintf("The provider no longer has director %s, so %s %q stays in service there. If that host is gone for "+
				"good, there is nothing to do. Otherwise, add the director back to the provider, apply with the director "+
				"excluded from this resource, and then remove the director again.",
				diagnostic.JoinNames(gone), r.kind.specKind(), prior.Key()))
	}
}

// renamedDirectors returns the directors that have the object under a name that the provider did not have at the last
// apply.
func (r *clusterResource[Spec, State, M]) renamedDirectors(ctx context.Context, prior M,
	o ownership.Owner,
) (directors []*cluster.Director) {
	before := prior.Placement().DirectorNames()
	if _, gone := r.cluster.Find(before); len(gone) == 0 {
		return nil
	}

	others, _ := r.cluster.Find(sets.Difference(r.cluster.DirectorNames(), before))
	for _, d := range others {
		s, err := d.Snapshot(ctx)
		if err != nil {
			continue
		}

		current := s.Ownerships.Get(r.kind.specKind(), prior.Key())
		ownOrUnowned := o.Owns(current) || current.Owner == ""
		if _, exists := r.kind.find(s, prior.Key()); exists && ownOrUnowned {
			directors = append(directors, d)
		}
	}
	return directors
}
