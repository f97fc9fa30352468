package lifecycle

import (
	"context"
	"fmt"
	"maps"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// preflight sends a dry run to all directors before writing to any. It returns those that accept the change, and the names
// of unreachable ones that the plan allows to skip. prior is empty for a create.
func (r *clusterResource[Spec, State, M]) preflight(ctx context.Context, diags *diag.Diagnostics, schemaType attr.Type,
	w *write[Spec], m M, prior *placement.Model, verb string,
	targets []*cluster.Director, options func(*cluster.Director) client.PutOptions,
) (ready []*cluster.Director, skipped []string) {
	r.missed.Spare(targets, r.kind.id(m.Key()))
	r.missed.CleanUp(ctx, diags, targets)

	dryRuns := r.sendDryRuns(ctx, diags, w, m, targets, options)
	anyAccepted := len(dryRuns.Values()) > 0

	failed := map[string]error{}
	var taken []*cluster.Director
	for _, d := range targets {
		err := dryRuns[d.Name].Err
		unresolved := dryRuns[d.Name].Value

		// A director may have returned since the plan, which therefore does not restore the objects that it missed.
		outOfDate := unresolved && anyAccepted && !prior.StatusOn(d.Name).WasRead()

		switch {
		case err == nil:
			ready = append(ready, d)

		case r.maySkip(err) && m.Placement().StatusUnknown(d.Name):
			diags.AddWarning("Director Unreachable",
				fmt.Sprintf("director %s was skipped: %s", d.Name, diagnostic.UnreachableText(err)))
			skipped = append(skipped, d.Name)

		case outOfDate && r.skipsUnreachable():
			diags.AddWarning("Director Is Out of Date", fmt.Sprintf("%v. The director was skipped. If it was unreachable during "+
				"the plan, apply again to bring it up to date.", err))
			skipped = append(skipped, d.Name)

		case client.IsStatus(err, http.StatusPreconditionFailed):
			taken = append(taken, d)

		default:
			failed[d.Name] = err
		}
	}

	r.addErrors(diags, schemaType, m, verb, failed)
	if len(taken) > 0 {
		r.addExistsError(ctx, diags, m, verb, taken)
	}
	if len(ready) == 0 && !diags.HasError() {
		diags.AddError(r.unableTo(verb), "none of this object's directors is reachable, so nothing was changed")
	}
	return ready, skipped
}

// sendDryRuns returns how each target responds to a dry run of the write, and sets w.tripping. The value of a failed outcome
// is true if the director only lacks objects that the write refers to.
func (r *clusterResource[Spec, State, M]) sendDryRuns(ctx context.Context, diags *diag.Diagnostics, w *write[Spec], m M,
	targets []*cluster.Director, options func(*cluster.Director) client.PutOptions,
) cluster.Outcomes[bool] {
	key := m.Key()
	down := r.unreachableDirectors(ctx, targets)

	dryRun := func(ctx context.Context, d *cluster.Director) (unresolved bool, _ error) {
		if err := down[d.Name]; err != nil {
			return false, err
		}

		o := r.withElsewhere(ctx, d, m, w.options(d, options(d)))
		o.DryRun = true
		if err := r.kind.checkRename(ctx, d, key, o); err != nil {
			return false, err
		}

		object, err := r.kind.collection(d.Client).Put(ctx, d.KeyOf(r.kind.id(key)), w.want(d.Name), o)
		switch {
		case err != nil:
			return false, err
		case len(object.Unresolved) > 0:
			return true, rejection(d.Name, http.StatusUnprocessableEntity, object.Unresolved)
		}
		return false, r.kind.rejectUnknownMember(ctx, d, key, o)
	}
	dryRuns := cluster.InParallel(ctx, targets, dryRun)

	// A conflict may be with a destroyed object, whose missed delete only the other directors have recorded.
	others, _ := r.cluster.Find(sets.Difference(r.cluster.DirectorNames(), m.Placement().DirectorNames()))
	if len(others) > 0 && anyError(dryRuns.Errs(), isConflict) {
		r.missed.CleanUp(ctx, diags, others)
		dryRuns = cluster.InParallel(ctx, targets, dryRun)
	}

	// A director that may let a tracker fail still has to accept the rest of the change.
	w.tripping = r.permitTrips(ctx, diags, w, key, dryRuns)
	if w.tripping != nil {
		tripping, _ := r.cluster.Find(w.tripping)
		maps.Copy(dryRuns, cluster.InParallel(ctx, tripping, dryRun))
	}
	return dryRuns
}

func isConflict(err error) bool { return client.IsStatus(err, http.StatusConflict) }
