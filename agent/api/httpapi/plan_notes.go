package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"reflect"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// planNotesPath is the route that stores plan notes. A note changes no object, so the read scope is enough.
const planNotesPath = "/v1/plan-notes"

func registerPlanNotes(h huma.API, a *api) {
	type output struct{ Body spec.PlanNoteResponse }
	registerJSON(h, huma.Operation{
		OperationID: "plan-note", Method: http.MethodPost, Path: planNotesPath, DefaultStatus: http.StatusOK,
		Summary: "Record what a Terraform plan intends for an object; only the apply of that plan acts on it",
	}, func(ctx context.Context, in spec.PlanNoteRequest) (*output, error) {
		d, err := a.addPlanNote(ctx, in.Kind, in.Key, spec.PlanNote{PlanIntent: in.PlanIntent})
		if err != nil {
			return nil, err
		}

		heir := ownership.Resource{ID: in.Plan, Workspace: in.Workspace, Creates: in.Creates}
		return &output{spec.PlanNoteResponse{Transferred: heir.MayTakeOver(d, in.Kind, in.Key)}}, nil
	})

	registerPlanNoteList(h, a)
	registerSkippedUpdates(h, a)
}

// registerPlanNoteList adds the routes by which operators inspect and delete notes.
func registerPlanNoteList(h huma.API, a *api) {
	type output struct{ Body spec.PlanNoteList }
	huma.Register(h, huma.Operation{
		OperationID: "list-plan-notes", Method: http.MethodGet, Path: planNotesPath, Tags: []string{"director"},
		Summary: "Count the plan notes by caller and object",
	}, func(_ context.Context, filter *spec.PlanNoteFilter) (*output, error) {
		return &output{a.store.Desired().PlanNotes.List(*filter)}, nil
	})

	huma.Register(h, huma.Operation{
		OperationID: "clear-plan-notes", Method: http.MethodDelete, Path: planNotesPath, Tags: []string{"director"},
		Summary:                      "Delete plan notes, and list them. Saved plans that depend on them must be created again",
		RejectUnknownQueryParameters: true, // a misspelled filter would select all notes
	}, func(ctx context.Context, filter *spec.PlanNoteFilter) (*output, error) {
		var out output
		_, err := a.store.Update(func(d spec.Desired) ([]spec.Change, error) {
			out.Body = d.PlanNotes.List(*filter)
			return d.PlanNotes.Clear(*filter), nil
		})
		if err != nil {
			return nil, a.errorBeforeStore(err, "delete plan notes")
		}

		a.snapshots.Invalidate()
		a.writeAudit(ctx, "deleted plan notes", slog.String("audit", "clear plan notes"), slog.String("name", filter.Name))
		return &out, nil
	})
}

// importsOwnServer reports whether a note records the import of an object that a limited token may write.
func (c caller) importsOwnServer(d spec.Desired, kind spec.Kind, key string, n spec.PlanNote) bool {
	importsServer := n.Manages != "" && isServerKind(kind)
	if !importsServer || c.limit == nil {
		return false
	}
	return c.limit.Permits(d, []spec.Change{{Kind: kind, Key: key}}) == nil
}

// registerJSON adds a route whose body is decoded by spec.Decode, like that of an object.
func registerJSON[Body, Output any](h huma.API, op huma.Operation, handle func(context.Context, Body) (*Output, error)) {
	type input struct {
		RawBody []byte `contentType:"application/json"`
	}

	op.Tags = []string{"director"}
	op.SkipValidateBody = true
	op.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{}}

	huma.Register(h, op, func(ctx context.Context, in *input) (*Output, error) {
		var body Body
		if err := spec.Decode(in.RawBody, &body); err != nil {
			return nil, invalidFields(http.StatusBadRequest, fieldErrors(err))
		}
		return handle(ctx, body)
	})

	op.RequestBody.Content["application/json"].Schema = h.OpenAPI().Components.Schemas.Schema(
		reflect.TypeFor[Body](), true, op.OperationID)
}

// addPlanNote stores a note about an object, and returns the state with it.
func (a *api) addPlanNote(ctx context.Context, kind spec.Kind, key string, n spec.PlanNote) (spec.Desired, error) {
	if errs := n.Validate(); errs != nil {
		return spec.Desired{}, invalidFields(http.StatusUnprocessableEntity, errs)
	}

	who := callerOf(ctx)
	n.At = time.Now()
	n.Caller = who.name
	n.ReadOnly = !who.writesAll() && !who.importsOwnServer(a.store.Desired(), kind, key, n)

	d, err := a.store.Update(func(d spec.Desired) ([]spec.Change, error) {
		return a.planNoteChanges(d, kind, key, n)
	})

	appearsInSnapshot := n.Edit != nil || n.VIP != nil || n.Manages != ""
	if appearsInSnapshot {
		a.snapshots.Invalidate()
	}
	return d, a.errorBeforeStore(err, fmt.Sprintf("store a plan note for %s %q", kind, key))
}

// planNoteChanges checks a note against its object, and returns the changes that store it.
func (a *api) planNoteChanges(d spec.Desired, kind spec.Kind, key string, n spec.PlanNote) ([]spec.Change, error) {
	if !hasObject(d, kind, key) {
		return nil, noSuchObject(kind, key)
	}

	owner := d.OwnershipOf(kind, key).Owner
	destroyed := ownership.Resource{ID: n.Owner}
	destroysForeignObject := n.Destroys && destroyed.Foreign(d, kind, key)
	isAlreadyTransferred := n.To != "" && n.To == owner
	if destroysForeignObject && !isAlreadyTransferred {
		return nil, newProblem(http.StatusConflict, fmt.Sprintf("%s %q belongs to another resource", kind, key), nil)
	}

	n.Owner = cmp.Or(owner, n.Owner)

	changes, ok := d.AddPlanNote(kind, key, n)
	if !ok {
		a.log.Warn("a credential has used up its quota of plan notes", "caller", n.Caller)
		return nil, newProblem(http.StatusInsufficientStorage, fmt.Sprintf("%q has reached its limit of %d plan notes, or %d "+
			"plans of one object, in 7 days: plan with another credential, or delete its notes with lvs-agent plan-notes "+
			"clear", n.Caller, spec.MaxPlanNotes, spec.MaxPlansPerObject), nil)
	}
	return changes, nil
}

// forgetReplan deletes the notes that an apply has left by planning again. Each request of the apply does that, including a
// dry run, because the apply may fail before it writes to this director.
func (a *api) forgetReplan(ctx context.Context, by ownership.Resource) {
	caller := callerOf(ctx).name
	if by.ForgetReplan(a.store.Desired(), caller) == nil {
		return
	}

	// If the disk fails, the write that follows reports it.
	_, _ = a.store.Update(func(d spec.Desired) ([]spec.Change, error) { return by.ForgetReplan(d, caller), nil })
	a.snapshots.Invalidate()
}

// hasObject reports whether an object exists. Single servers count as a group, as they do for a GET.
func hasObject(d spec.Desired, kind spec.Kind, key string) bool {
	exists, _ := d.Has(kind, key)
	switch kind {
	case spec.KindRealServerGroup:
		return exists || len(d.RealServers[key]) > 0
	case spec.KindIPVSSettings:
		return exists && key == spec.IPVSSettingsKey
	}
	return exists
}
