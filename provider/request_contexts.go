package provider

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
)

// releasingServer frees the context of each request that Terraform sends per resource. The plugin framework keeps every
// context until the provider stops (registerContext in its proto6server), and with it about 10 kB of loggers and gRPC state.
type releasingServer struct{ protocolServer }

func (s releasingServer) ValidateResourceConfig(ctx context.Context,
	req *tfprotov6.ValidateResourceConfigRequest,
) (*tfprotov6.ValidateResourceConfigResponse, error) {
	return callAndRelease(ctx, s.protocolServer.ValidateResourceConfig, req)
}

func (s releasingServer) UpgradeResourceState(ctx context.Context,
	req *tfprotov6.UpgradeResourceStateRequest,
) (*tfprotov6.UpgradeResourceStateResponse, error) {
	return callAndRelease(ctx, s.protocolServer.UpgradeResourceState, req)
}

func (s releasingServer) UpgradeResourceIdentity(ctx context.Context,
	req *tfprotov6.UpgradeResourceIdentityRequest,
) (*tfprotov6.UpgradeResourceIdentityResponse, error) {
	return callAndRelease(ctx, s.protocolServer.UpgradeResourceIdentity, req)
}

func (s releasingServer) ReadResource(ctx context.Context,
	req *tfprotov6.ReadResourceRequest,
) (*tfprotov6.ReadResourceResponse, error) {
	return callAndRelease(ctx, s.protocolServer.ReadResource, req)
}

func (s releasingServer) PlanResourceChange(ctx context.Context,
	req *tfprotov6.PlanResourceChangeRequest,
) (*tfprotov6.PlanResourceChangeResponse, error) {
	return callAndRelease(ctx, s.protocolServer.PlanResourceChange, req)
}

func (s releasingServer) ApplyResourceChange(ctx context.Context,
	req *tfprotov6.ApplyResourceChangeRequest,
) (*tfprotov6.ApplyResourceChangeResponse, error) {
	return callAndRelease(ctx, s.protocolServer.ApplyResourceChange, req)
}

// callAndRelease calls a handler with a context that no longer refers to ctx once the handler has returned.
func callAndRelease[Request, Response any](ctx context.Context, handle func(context.Context, Request) (Response, error),
	req Request,
) (Response, error) {
	lent := &lentContext{}
	lent.current.Store(&ctx)
	defer lent.release()

	return handle(lent, req)
}

// lentContext behaves as another context until it is released. After that, it is canceled and has no values.
type lentContext struct {
	current atomic.Pointer[context.Context]
}

func (c *lentContext) release() {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	c.current.Store(&ended)
}

func (c *lentContext) Deadline() (time.Time, bool) { return (*c.current.Load()).Deadline() }
func (c *lentContext) Done() <-chan struct{}       { return (*c.current.Load()).Done() }
func (c *lentContext) Err() error                  { return (*c.current.Load()).Err() }
func (c *lentContext) Value(key any) any           { return (*c.current.Load()).Value(key) }
