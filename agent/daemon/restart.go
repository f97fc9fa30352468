package daemon

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/planned"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// restartQueryTimeout bounds how long an unresponsive systemd or D-Bus delays a stop.
const restartQueryTimeout = 500 * time.Millisecond

// endOrSuspendDrains precedes the resignation of a stopping agent.
func (a *Agent) endOrSuspendDrains(ctx context.Context) {
	restarting, isKnown := a.isRestarting(ctx)
	if !isKnown {
		// Idle connections survive if the VIPs return soon. Only an explicit drain_timeout gives that up for a reset.
		a.sys.Drains.SetInstances(a.sys.Derived().WithoutDrains(a.sys.Running().VRRPInstances))
	}

	if !restarting || !planned.HasDrains(a.sys.Running()) {
		a.sys.Drains.Stop()
		return
	}

	a.sys.Log.Info("the agent is restarting, so open connections continue")
	a.sys.PreserveElection(ctx)
	a.sys.Drains.Suspend()
}

// isRestarting reports whether another agent is known to start after this one. SIGTERM does not show that, but systemd's job does.
func (a *Agent) isRestarting(ctx context.Context) (restarting, isKnown bool) {
	resets := func(v spec.VRRPInstance) bool { return v.DrainTimeout != nil }
	if a.sys.Host.Units == nil || !slices.ContainsFunc(slices.Collect(maps.Values(a.sys.Running().VRRPInstances)), resets) {
		return false, false
	}

	ctx, cancel := context.WithTimeout(ctx, restartQueryTimeout)
	defer cancel()

	restarting, err := a.sys.Host.Units.IsRestarting(ctx)
	if err != nil {
		a.sys.Log.Info("systemd has not confirmed a restart, so open connections do not drain", "error", err)
	}
	return restarting, err == nil
}
