package client

import (
	"context"
	"net/http"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// movePoll is how often a client reads a move whose successor is still running its hooks.
const movePoll = 500 * time.Millisecond

// Failover makes a VRRP instance of the director hand over and stay out of elections, and returns the instance once the move
// has a result. It returns an error of status 409 if no other router takes over, or if the successor does not serve.
func (c *Client) Failover(ctx context.Context, name string) (*spec.Object[spec.VRRPInstance, spec.VRRPInstanceStatus], error) {
	op, instances := "fail over VRRP instance "+name, c.VRRPInstances()
	instance, err := instances.object(ctx, op, request{method: http.MethodPost, path: instances.path(name, "failover"), minTimeout: failoverTimeout})

	// Hooks may run for longer than a request may take.
	for err == nil && instance.Status.Move.Phase == spec.MoveConfirming {
		select {
		case <-ctx.Done():
			return nil, c.unreachable(op, ctx.Err())
		case <-time.After(movePoll):
		}

		instance, err = instances.Get(ctx, name)
		if err == nil && instance.Status.Move.Failed() {
			problem := spec.Problem{Status: http.StatusConflict, Detail: instance.Status.Move.Failure(name)}
			return nil, &Error{Director: c.name, Op: op, Problem: problem}
		}
	}
	return instance, err
}

// Unfence lets the superseded database of a VRRP instance have the VIPs again. Without one, it returns an error of status 409.
func (c *Client) Unfence(ctx context.Context, name string) error {
	return c.call(ctx, "unfence VRRP instance "+name, request{method: http.MethodPost, path: c.VRRPInstances().path(name, "unfence")}, nil)
}
