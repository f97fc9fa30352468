package httpapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/confirm"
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
		object := spec.Kind(in.Kind).Named(in.Key)
		inverse, found := a.writes.Inverse(object, runOf(ctx, in.Run, in.Replan))
		if !found {
			return nil, newProblem(http.StatusNotFound, fmt.Sprintf("%q has no write that this request can undo", abbreviate(object.String())), nil)
		}
		if err := a.restore(ctx, object, withinLimit(ctx, restoring(object, inverse))); err != nil {
			return nil, a.errorBeforeStore(err, "undo the change of "+object.String())
		}
		if v, exists := a.store.Desired().VRRPInstances[in.Key]; exists && object.Kind == spec.KindVRRPInstance && a.routers != nil {
			_ = a.routers.Hold(in.Key, undoIntervals*v.AdvertisementInterval.Std()) // it replaces a longer hold; an active instance has none
		}
		return nil, nil
	})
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
	if _, err := a.update(ctx, decide); err != nil {
		return err
	}
	a.audit(ctx, "undo", object.Kind, object.Name, "", "")
	return a.apply(ctx, object.Kind, object.Name)
}

// begin returns the provisional form of a verified PUT, or nil for any other.
func (p *pendingPut[Spec, State]) begin(ctx context.Context, a *api) (*confirm.Write, error) {
	if a.writes == nil || !p.request.verify || p.request.dryRun {
		return nil, nil
	}
	object, by := p.kind.Kind.Named(p.key), p.request.resource
	changes, _ := p.decide(a.store.Desired()) // the transaction reports an error
	w, err := a.writes.Begin(ctx, object, runOf(ctx, by.Run, by.Replan), changes)
	return w, a.rejection(ctx, object, err)
}

// confirm waits until an applied PUT is confirmed or rolled back.
func (p *pendingPut[Spec, State]) confirm(ctx context.Context, a *api, w *confirm.Write) error {
	object := p.kind.Kind.Named(p.key)
	return a.rejection(ctx, object, w.Confirm(ctx, func(ctx context.Context, inverse func(spec.Desired) []spec.Change) error {
		return a.restore(ctx, object, restoring(object, inverse))
	}))
}
