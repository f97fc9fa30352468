package agent

import (
	"context"
	"sync"
)

// DetectRestart sets how a stopping agent finds out that another one is about to start, and will resume its drains. The
// function must return promptly. Without one, a stop resets the connections of VIPs that leave. Call it before Run.
func (a *Agent) DetectRestart(isRestarting func(context.Context) bool) { a.isRestarting = isRestarting }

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
	if !hasDrains || a.isRestarting == nil || !a.isRestarting(ctx) {
		a.sys.Drains.Stop()
		return
	}

	a.sys.Log.Info("the agent is restarting, so open connections continue")
	a.sys.PreserveElection(ctx)
	a.sys.Drains.Suspend()
}
