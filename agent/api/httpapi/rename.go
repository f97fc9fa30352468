package httpapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// renameInput is the input of a rename.
type renameInput struct {
	NamePath
	To     string `query:"to" doc:"the new name"`
	DryRun bool   `query:"dry_run" doc:"validate the request without changing anything"`
	Owner  string `header:"Terraform-Owner" doc:"ID of the Terraform resource that owns the object; 409 if the object has another owner"`
}

// registerRename adds the route that renames an object without taking it out of service.
func registerRename[Spec, State any](h huma.API, a *api, k objectKind[Spec, State]) {
	huma.Register(h, huma.Operation{
		OperationID: "rename-" + k.id(), Method: http.MethodPost, Path: k.Route + "/rename", Tags: []string{k.Kind.String() + "s"},
		DefaultStatus: http.StatusOK,
		Summary:       "Rename a " + k.Kind.String() + " without interrupting service; references to it are updated",
	}, func(ctx context.Context, in *renameInput) (*objectOutput[Spec, State], error) {
		return k.rename(ctx, a, in)
	})
}

// rename renames an object and returns it. It is idempotent.
func (k objectKind[Spec, State]) rename(ctx context.Context, a *api, in *renameInput) (*objectOutput[Spec, State], error) {
	if err := requireWriteScope(ctx, in.DryRun); err != nil {
		return nil, err
	}
	if errs := k.ValidateKey(in.To); errs != nil {
		return nil, invalidFields(http.StatusUnprocessableEntity, errs)
	}
	if err := spec.ValidateID(in.Owner); err != nil {
		return nil, newProblem(http.StatusBadRequest, "owner: "+err.Error(), nil)
	}

	key, renamed := in.Name, false
	_, err := a.update(ctx, func(d spec.Desired) ([]spec.Change, error) {
		if _, exists := k.Find(d, in.Name); !exists {
			// A retry finds the object under its new name.
			_, hasNewName := k.Find(d, in.To)
			isRetry := hasNewName && d.RenamedFrom(k.Kind, in.To) == in.Name
			if !isRetry {
				return nil, noSuchObject(k.Kind, in.Name)
			}
			key = in.To
			return nil, nil
		}

		resource := ownership.Resource{ID: in.Owner}
		if in.Owner != "" && resource.Foreign(d, k.Kind, in.Name) {
			return nil, newProblem(http.StatusConflict,
				fmt.Sprintf("%s %q belongs to another resource, which determines its name", k.Kind, in.Name), nil)
		}

		if in.To == in.Name {
			return nil, nil
		}
		if errs := k.FitName(d, in.Name, in.To); errs != nil {
			return nil, invalidFields(http.StatusConflict, errs)
		}
		if in.DryRun {
			return nil, nil
		}

		key, renamed = in.To, true
		return k.Rename(d, in.Name, in.To), nil
	})
	if err != nil {
		return nil, a.errorBeforeStore(err, fmt.Sprintf("rename %s %q", k.Kind, in.Name))
	}

	if renamed {
		a.audit(ctx, "rename", k.Kind, in.Name, in.Name, in.To)
		if err := a.apply(ctx, k.Kind, key); err != nil {
			return nil, a.errorAfterStore(err,
				fmt.Sprintf("%s %q is renamed to %q, but the change could not be applied; the agent will retry", k.Kind, in.Name, key))
		}
	}
	return k.get(ctx, a, key)
}

// renameService renames the virtual server that a resource takes over under a new name, so that it stays in service.
func renameService(d spec.Desired, key string, v spec.VirtualServer, r request) (spec.Desired, []spec.Change) {
	if !r.hasResource() {
		return d, nil
	}

	service, found := d.Replaced(key, v)
	if !found || !r.resource.MayTakeOver(d, spec.KindVirtualServer, service) {
		return d, nil
	}

	changes := spec.VirtualServerKind.Rename(d, service, key)
	after, err := d.With(changes...)
	if err != nil {
		return d, nil // the put can still succeed without it
	}
	return after, changes
}
