package lifecycle

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/vipmove"
)

// write has what the requests of one create or update share. beginWrite sets want and move, and preflight sets tripping.
// From then on, the concurrent requests change only warnings, checkResults and eligible.
type write[Spec any] struct {
	// want returns the spec that a director gets.
	want func(director string) Spec
	move *vipmove.Write
	// tripping names the directors on which a tracker may fail.
	tripping []string
	// warnings has the spec.Warnings of each director's last response.
	warnings sync.Map
	// checkResults has the checkresult.Results of the same responses.
	checkResults sync.Map
	// eligible is set once a response shows that its director may hold the VIPs.
	eligible atomic.Bool
}

// beginWrite prepares a create or an update. The caller calls move.End.
func (r *clusterResource[Spec, State, M]) beginWrite(ctx context.Context, diags *diag.Diagnostics, verb string, m M,
	targets []*cluster.Director,
) *write[Spec] {
	w := &write[Spec]{want: m.ToSpec, move: r.beginMove(ctx, diags, verb, m, vipmove.Object{Directors: targets})}
	if len(w.move.Keeps) > 0 {
		previous := r.kind.readAll(ctx, targets, m.Key())
		w.want = func(director string) Spec {
			return r.kind.VIPs.Keep(m.ToSpec(director), previous[director], w.move.Keeps)
		}
	}
	return w
}

// options completes the options of a request to one director.
func (w *write[Spec]) options(d *cluster.Director, o client.PutOptions) client.PutOptions {
	o.SharedVIPs = w.move.Takes
	o.TrackersMayFail = slices.Contains(w.tripping, d.Name)
	return o
}

// addWarnings reports the warnings in the directors' responses. That a change had no witness is shown only for an update,
// and only by resources that can suppress it.
func (r *clusterResource[Spec, State, M]) addWarnings(diags *diag.Diagnostics, w *write[Spec], m M, verb string) {
	_, suppressible := r.kind.Suppressible[spec.WarningUnconfirmed]
	responses := map[string]spec.Warnings{}
	for director, warnings := range w.warnings.Range {
		responses[director.(string)] = warnings.(spec.Warnings)
	}
	diags.Append(r.layouts.report(responses)...)

	for director, warnings := range responses {
		for _, warning := range warnings {
			shown := r.kind.render(m, spec.Warnings{warning})
			if len(shown) == 0 || isAboutLayout(warning) {
				continue
			}

			switch {
			case warning.Code != spec.WarningUnconfirmed:
				diags.AddWarning(r.kind.Title+" Needs Attention", fmt.Sprintf("On %s: %s", director, shown[0].Detail))
			case suppressible && verb == "Update":
				// The summary names no object, so that Terraform merges these warnings.
				diags.AddWarning("Change Is Unconfirmed", shown[0].Detail)
			}
		}
	}
}

// setWritten sets the model from the directors' responses, and returns the status of the object on each.
func (r *clusterResource[Spec, State, M]) setWritten(m M, written map[string]Spec,
	skipped []string,
) map[string]*placement.Status {
	if len(written) > 0 {
		if r.kind.AsPlanned != nil {
			for name, v := range written {
				written[name] = r.kind.AsPlanned(m.ToSpec(name), v)
			}
		}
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

		object, err := r.kind.put(ctx, d, m.Key(), planned, forDirector)
		if err != nil {
			return planned, err
		}

		w.warnings.Store(d.Name, object.WarningDetails)
		if r.kind.CheckResults != nil {
			w.checkResults.Store(d.Name, r.kind.CheckResults(m.Key(), object))
		}
		if r.kind.Ineligible != nil && r.kind.Ineligible(object) == "" {
			w.eligible.Store(true)
		}
		return object.Spec, r.restoreMaintenance(ctx, d, m)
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
