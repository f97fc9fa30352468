package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Failovers controls the manual failover of one kind of object.
type Failovers interface {
	// Failover hands an object over to another director until EndFailover, and waits for the takeover. It returns a Conflict
	// if that is not possible.
	Failover(ctx context.Context, name string) error
	// EndFailover makes the director eligible again.
	EndFailover(name string) error
}

// Routers controls the VRRP instances.
type Routers interface {
	Failovers
	// Hold keeps a VRRP instance from becoming active for up to atMost. The instance need not exist yet. It returns a
	// Conflict if the instance is active.
	Hold(name string, atMost time.Duration) error
	// EndHold releases a hold, if there is one.
	EndHold(name string)
}

// Conflict is the error for a request that is valid but not possible in the current state. The API responds with 409.
type Conflict struct{ Reason string }

// Error returns the reason, in words for the user.
func (c *Conflict) Error() string { return c.Reason }

// registerFailover adds the routes that begin and end a failover.
func registerFailover[Spec, State any](h huma.API, a *api, k objectKind[Spec, State], of Failovers, summary string) {
	id, path := k.id(), k.Route+"/failover"
	tags := []string{k.Kind.String() + "s"}

	huma.Register(h, huma.Operation{
		OperationID: "failover-" + id, Method: http.MethodPost, Path: path, Tags: tags,
		DefaultStatus: http.StatusOK,
		Summary:       summary,
	}, func(ctx context.Context, in *NamePath) (*objectOutput[Spec, State], error) {
		if _, err := k.get(ctx, a, in.Name); err != nil {
			return nil, err
		}

		a.requests.failover(ctx, k.Kind.Named(in.Name), "start")
		if err := of.Failover(ctx, in.Name); err != nil {
			return nil, a.rejectFailover(err, k.Kind, in.Name)
		}

		a.snapshots.Invalidate()
		a.audit(ctx, "failover", k.Kind, in.Name, "", "")
		return k.get(ctx, a, in.Name)
	})

	huma.Register(h, huma.Operation{
		OperationID: "end-failover-" + id, Method: http.MethodDelete, Path: path, Tags: tags,
		DefaultStatus: http.StatusNoContent,
		Summary:       "End a failover, so that this director is eligible again",
	}, func(ctx context.Context, in *NamePath) (*struct{}, error) {
		if _, err := k.get(ctx, a, in.Name); err != nil {
			return nil, err
		}

		a.requests.failover(ctx, k.Kind.Named(in.Name), "undo")
		if err := of.EndFailover(in.Name); err != nil {
			return nil, a.rejectFailover(err, k.Kind, in.Name)
		}

		a.snapshots.Invalidate()
		a.audit(ctx, "end failover", k.Kind, in.Name, "", "")
		return nil, nil
	})
}

func (a *api) rejectFailover(err error, kind spec.Kind, name string) error {
	if conflict, ok := errors.AsType[*Conflict](err); ok {
		return newProblem(http.StatusConflict, conflict.Reason, nil)
	}
	return a.errorBeforeStore(err, fmt.Sprintf("failover of %s %q", kind, name))
}
