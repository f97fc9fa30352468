package daemon

import (
	"context"
	"sync"
	"time"
)

// restartQueryTimeout bounds how long an unresponsive systemd or D-Bus delays a stop.
const restartQueryTimeout = 500 * time.Millisecond

// startDrains resumes the previous agent's drains, and supervises all drains until stop is called.
func (a *Agent) startDrains(ctx context.Context) (stop func()) {
	a.sys.Drains.Resume()

	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	running.Go(func() { _ = a.sys.Drains.Run(ctx) }) // it never fails

	return func() {
		cancel()
		running.Wait()
	}
}

// endOrSuspendDrains precedes the resignation of a stopping agent.
func (a *Agent) endOrSuspendDrains(ctx context.Context) {
	hasDrains := len(drainingGroups(a.sys.Running())) > 0
	if !hasDrains || !a.isRestarting(ctx) {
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
