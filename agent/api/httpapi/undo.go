package httpapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/confirm"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// undoIntervals is how many advertisement intervals a restored backup has to receive the active director's advert.
const undoIntervals = 4

type undoInput struct {
	Kind string `query:"kind" required:"true" example:"virtual_server"`
	Key  string `query:"key" required:"true" doc:"name of the object; for a real server, VIRTUAL_SERVER/ADDRESS:PORT"`
	ApplyOrigin
}

// runOf identifies the apply that a request belongs to. Other callers cannot name it.
func runOf(ctx context.Context, run, replan string) string {
	if run+replan == "" {
		return ""
	}
	return callerOf(ctx).name + " " + run + " " + replan
}

func registerUndo(h huma.API, a *api) {
	huma.Register(h, huma.Operation{
		OperationID: "undo", Method: http.MethodPost, Path: "/v1/undo", DefaultStatus: http.StatusNoContent, Tags: []string{"director"},
		Summary: "Reverse an object's last verified PUT, if it had the same Terraform-Run and Terraform-Replan and is at most 10 minutes old",
	}, func(ctx context.Context, in *undoInput) (*struct{}, error) {
		return nil, a.undo(ctx, spec.Kind(in.Kind).Named(in.Key), runOf(ctx, in.Run, in.Replan))
	})
}

// undo reverses the last verified PUT of an object, if that belongs to the given run.
func (a *api) undo(ctx context.Context, object spec.Subject, run string) error {
	inverse, found := a.config.Writes.Inverse(object, run)
	if !found {
		return newProblem(http.StatusNotFound, fmt.Sprintf("%q has no write that this request can undo", abbreviate(object.String())), nil)
	}

	if err := a.restore(ctx, object, withinLimit(ctx, restoring(object, inverse))); err != nil {
		return a.errorBeforeStore(err, "undo the change of "+object.String())
	}

	if object.Kind == spec.KindVRRPInstance {
		a.holdRestored(object.Name)
	}
	return nil
}

// holdRestored holds a restored instance back just long enough to receive the active director's advert. This replaces
// any longer hold that came with the reversed write.
func (a *api) holdRestored(name string) {
	instance, exists := a.store.Desired().VRRPInstances[name]
	if !exists {
		return
	}

	// This fails for an active instance, which has no hold to replace.
	_ = a.config.Routers.Hold(name, undoIntervals*instance.AdvertisementInterval.Std())
}

// restoring returns the decision that reverses a write, unless the previous form refers to an object that is gone.
func restoring(object spec.Subject, inverse func(spec.Desired) []spec.Change) decision {
	return func(d spec.Desired) ([]spec.Change, error) {
		changes := inverse(d)
		after, err := d.With(changes...)
		if err != nil {
			return nil, err
		}

		if unresolved := after.Unresolved(object); unresolved != nil {
			return nil, invalidFields(http.StatusConflict, unresolved)
		}
		return changes, nil
	}
}

// restore stores and applies the previous form of an object.
func (a *api) restore(ctx context.Context, object spec.Subject, decide decision) error {
	defer a.config.Undoing()()

	if _, err := a.update(ctx, decide); err != nil {
		return err
	}

	a.audit(ctx, "undo", object.Kind, object.Name, "", "")
	return a.apply(ctx, object.Kind, object.Name)
}

// isProvisional reports whether the PUT has to be confirmed after it is applied.
func (p *pendingPut[Spec, State]) isProvisional() bool {
	return p.request.verify && !p.request.dryRun
}

// beginProvisional starts to observe the traffic that a verified PUT may affect. It returns nil for any other PUT.
func (p *pendingPut[Spec, State]) beginProvisional(ctx context.Context, a *api) (*confirm.Write, error) {
	if !p.isProvisional() {
		return nil, nil
	}

	// The transaction decides again, and reports any error.
	changes, _ := p.decide(a.store.Desired())

	object := p.kind.Kind.Named(p.key)
	run := runOf(ctx, p.request.resource.Run, p.request.resource.Replan)
	w, err := a.config.Writes.Begin(ctx, object, run, changes)
	return w, a.rejection(ctx, object, err)
}

// confirm waits until an applied PUT is confirmed or rolled back.
func (p *pendingPut[Spec, State]) confirm(ctx context.Context, a *api) error {
	object := p.kind.Kind.Named(p.key)
	rollBack := func(ctx context.Context, inverse func(spec.Desired) []spec.Change) error {
		return a.restore(ctx, object, restoring(object, inverse))
	}

	return a.rejection(ctx, object, p.provisional.Confirm(ctx, rollBack))
}
