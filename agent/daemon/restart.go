package daemon

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/planned"
)

// restartQueryTimeout bounds how long an unresponsive systemd or D-Bus delays a stop.
const restartQueryTimeout = 500 * time.Millisecond

// endOrSuspendDrains precedes the resignation of a stopping agent.
func (a *Agent) endOrSuspendDrains(ctx context.Context) {
	if !planned.HasDrains(a.sys.Running()) || !a.isRestarting(ctx) {
		a.sys.Drains.Stop()
		return
	}

	a.sys.Log.Info("the agent is restarting, so open connections continue")
	a.sys.PreserveElection(ctx)
	a.sys.Drains.Suspend()
}

// isRestarting reports whether another agent is known to start after this one. SIGTERM does not show that, but systemd's job does.
func (a *Agent) isRestarting(ctx context.Context) bool {
	if a.sys.Host.Units == nil {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, restartQueryTimeout)
	defer cancel()

	restarting, err := a.sys.Host.Units.IsRestarting(ctx)
	if err != nil {
		a.sys.Log.Info("systemd has not confirmed a restart, so open connections do not drain", "error", err)
	}
	return restarting
}
