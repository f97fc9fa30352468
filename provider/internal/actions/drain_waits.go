package actions

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/action"

	"github.com/lvs-director/terraform-provider-lvs/internal/client/maintenance"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

const progressInterval = 10 * time.Second

// awaitConnections waits until no client uses a server, and periodically reports how many do.
func (a *drainAction) awaitConnections(ctx context.Context, resp *action.InvokeResponse, directors []*cluster.Director, key spec.ServerKey,
	limit time.Duration,
) {
	var drain maintenance.Drain
	for _, d := range directors {
		drain.Servers = append(drain.Servers, serverOn(d, key))
	}
	closing := wait.For{
		What:      "the connections of " + key.String() + " to close",
		Directors: cluster.Names(directors), Limit: limit, Poll: maintenance.PollInterval,
	}

	lastReport := time.Now()
	timeout := closing.Until(ctx, func() (bool, error) {
		idle := drain.Poll(context.WithoutCancel(ctx))
		if !idle && time.Since(lastReport) >= progressInterval {
			lastReport = time.Now()
			resp.SendProgress(action.InvokeProgressEvent{Message: fmt.Sprintf("%s has %s left", key, drain.Left())})
		}
		return idle, nil
	})
	a.addErrors(&resp.Diagnostics, drain.Failures, len(directors)-len(drain.Failures))

	quietFlows, busyFlows := drain.MoveFlows(ctx)
	if quietFlows != nil {
		resp.Diagnostics.AddWarning("UDP Flows Stay", fmt.Sprintf("%s gets no packets now, but a sender that has only paused would "+
			"reach it again: %s.", key, quietFlows))
	}

	switch err := errors.Join(busyFlows, drain.StillArriving()); {
	case err != nil:
		resp.Diagnostics.AddError("Clients Still Arrive", fmt.Sprintf("%s stays drained, but %s (%s).", key, err, timeout))
	case timeout != nil && drain.Connections > 0:
		resp.Diagnostics.AddWarning("Connections Still Open", fmt.Sprintf("%s still has %s (%s). Open connections "+
			"break if the server stops.", key, drain.Left(), timeout))
	case !resp.Diagnostics.HasError():
		resp.SendProgress(action.InvokeProgressEvent{Message: key.String() + " has no connections left"})
	}
}

// awaitHealthy waits until a server may return to service.
func awaitHealthy(ctx context.Context, s maintenance.Server, limit time.Duration) error {
	returning := maintenance.Return{Server: s}
	health := wait.For{
		What:      "real server " + s.Key.String() + " to pass its health check",
		Directors: []string{s.Director}, Limit: limit, Poll: maintenance.PollInterval,
	}

	err := health.Until(ctx, func() (bool, error) { return returning.Poll(ctx) })
	if wait.IsTimeout(err) && ctx.Err() == nil {
		return returning.Explain(err)
	}
	return err
}
