package lifecycle

import (
	"context"
	"fmt"
	"maps"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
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
		if err == nil && len(object.Unresolved) > 0 {
			return true, rejection(d.Name, http.StatusUnprocessableEntity, object.Unresolved)
		}
		return false, err
	}
	dryRuns := cluster.InParallel(ctx, targets, dryRun)

	// A conflict may be with a destroyed object, whose missed delete only the other directors have recorded.
	others, _ := r.cluster.Find(cluster.Without(r.cluster.DirectorNames(), m.Placement().DirectorNames()))
	if len(others) > 0 && anyError(dryRuns.Errs(), isConflict) {
		r.missed.CleanUp(ctx, diags, others)
		dryRuns = cluster.InParallel(ctx, targets, dryRun)
	}

	// A director that may let a tracker fail still has to accept the rest of the change.
	w.tripping = r.permitTrips(ctx, diags, key, dryRuns)
	if w.tripping != nil {
		tripping, _ := r.cluster.Find(w.tripping)
		maps.Copy(dryRuns, cluster.InParallel(ctx, tripping, dryRun))
	}
	return dryRuns
}

func isConflict(err error) bool { return client.IsStatus(err, http.StatusConflict) }

// setWritten sets the model from the directors' responses, and returns the status of the object on each.
func (r *clusterResource[Spec, State, M]) setWritten(m M, written map[string]Spec,
	skipped []string,
) map[string]*placement.Status {
	if len(written) > 0 {
		m.FromSpecs(written)
	}

	statuses := map[string]*placement.Status{}
	for name := range written {
		statuses[name] = &placement.Status{State: placement.InSync}
	}
	for _, name := range skipped {
		statuses[name] = &placement.Status{State: placement.NotApplied}
	}

	m.Placement().SetStatuses(statuses)
	return statuses
}

// putTo returns the function that writes the object to one director.
func (r *clusterResource[Spec, State, M]) putTo(w *write[Spec], m M, want func(director string) Spec, o ownership.Owner,
	options client.PutOptions,
) func(context.Context, *cluster.Director) (Spec, error) {
	if names := m.Placement().DirectorNames(); len(names) < len(r.cluster.Directors) {
		options.Directors = names
	}

	return func(ctx context.Context, d *cluster.Director) (Spec, error) {
		planned := want(d.Name)
		forDirector := r.withElsewhere(ctx, d, m, w.options(d, options))
		forDirector = r.putOptions(ctx, d, m.Key(), o, forDirector)

		v, warnings, err := r.kind.put(ctx, d, m.Key(), planned, forDirector)
		if err != nil {
			return v, err
		}

		w.warnings.Store(d.Name, warnings)
		return v, r.restoreMaintenance(ctx, d, m)
	}
}

// putOptions adds the identity of the resource to the options of a write.
func (r *clusterResource[Spec, State, M]) putOptions(ctx context.Context, d *cluster.Director, key string, o ownership.Owner,
	options client.PutOptions,
) client.PutOptions {
	options.Owner = o.ID
	options.Origin = r.cluster.Origin
	options.Verify = r.cluster.Verify

	// An imported resource replaces the previous owner at its first write.
	options.Adopt = r.cluster.AdoptExisting || r.actingID(ctx, d, key, o) != o.ID

	// A new resource adopts an object of the same name whose delete the director has missed.
	if r.isLeftOver(ctx, nil, d, key) {
		options.Adopt = true
		options.CreateOnly = false
	}
	return options
}

// withElsewhere adds the references that a director need not resolve to the options of a write.
func (r *clusterResource[Spec, State, M]) withElsewhere(ctx context.Context, d *cluster.Director, m M,
	o client.PutOptions,
) client.PutOptions {
	if r.kind.Elsewhere != nil {
		o.Elsewhere = r.kind.Elsewhere(ctx, r.cluster, m.ToSpec(d.Name))
	}
	return o
}
