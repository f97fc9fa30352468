package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const skippedUpdatesPath = "/v1/skipped-updates"

func registerSkippedUpdates(h huma.API, a *api) {
	type output struct{ Body spec.SkippedUpdatesResponse }
	registerJSON(h, huma.Operation{
		OperationID: "skip-updates", Method: http.MethodPost, Path: skippedUpdatesPath, DefaultStatus: http.StatusOK,
		Summary: "Withdraw the plan notes of updates that Terraform skips, because their unknown values are unchanged",
	}, func(ctx context.Context, in spec.SkippedUpdates) (*output, error) {
		if errs := in.Validate(); errs != nil {
			return nil, invalidFields(http.StatusUnprocessableEntity, errs)
		}

		var out output
		_, err := a.store.Update(func(d spec.Desired) (changes []spec.Change, _ error) {
			changes, out.Body = skipUpdates(d, callerOf(ctx), in)
			return changes, nil
		})
		return &out, a.errorBeforeStore(err, "withdraw plan notes")
	})
}

func skipUpdates(d spec.Desired, who caller, in spec.SkippedUpdates) (changes []spec.Change, response spec.SkippedUpdatesResponse) {
	apply := ownership.Resource{Run: in.Run, Workspace: in.Workspace}

	owners := map[string]bool{}
	for _, u := range in.Updates {
		if !who.maySkip(d, u) {
			continue
		}
		owners[u.Owner] = true

		withdrawn, shared := apply.KeepVIPs(d, u.Kind.Named(u.Key))
		changes = append(changes, withdrawn...)
		response.SharedVIPs = append(response.SharedVIPs, shared...)
	}

	// Only a write gets a trial, a confirmation and a rollback, so the notes stay until it has ended the stage.
	withdrawn, awaited := staging.Skip(d, owners)
	response.NeedsWrite = awaited && in.CanWrite
	if !response.NeedsWrite {
		changes = append(changes, withdrawn...)
	}
	return changes, response
}

// maySkip keeps a limited token from withdrawing the notes of a resource whose object it could not write.
func (c caller) maySkip(d spec.Desired, u spec.SkippedUpdate) bool {
	if c.limit == nil {
		return true
	}

	ownsServer := isServerKind(u.Kind) && d.OwnershipOf(u.Kind, u.Key).Owner == u.Owner
	return ownsServer && c.limit.PermitsWrite(spec.Change{Kind: u.Kind, Key: u.Key}) == nil
}
