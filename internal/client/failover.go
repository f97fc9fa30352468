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
	if err != nil || instance.Status.Move.Phase != spec.MoveConfirming {
		return instance, err
	}

	// Hooks may run for longer than a request may take.
	end := c.beginWait(ctx, "the result of the failover of VRRP instance "+name, 0)
	instance, err = c.awaitMove(ctx, op, name)
	end(err)
	return instance, err
}

// awaitMove reads an instance until its move has a result.
func (c *Client) awaitMove(ctx context.Context, op, name string) (*instanceObject, error) {
	for {
		select {
		case <-ctx.Done():
			return nil, c.unreachable(op, ctx.Err())
		case <-time.After(movePoll):
		}

		instance, err := c.VRRPInstances().Get(ctx, name)
		switch {
		case err != nil:
			return nil, err
		case instance.Status.Move.Failed():
			problem := spec.Problem{Status: http.StatusConflict, Detail: instance.Status.Move.Failure(name)}
			return nil, &Error{Director: c.name, Op: op, Problem: problem}
		case instance.Status.Move.Phase != spec.MoveConfirming:
			return instance, nil
		}
	}
}

// Unfence lets the superseded database of a VRRP instance have the VIPs again. Without one, it returns an error of status 409.
func (c *Client) Unfence(ctx context.Context, name string) error {
	return c.call(ctx, "unfence VRRP instance "+name, request{method: http.MethodPost, path: c.VRRPInstances().path(name, "unfence")}, nil)
}
