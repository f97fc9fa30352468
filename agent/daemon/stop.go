package daemon

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/planned"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file decides what becomes of the connections to local programs when the agent stops. docs/decisions/drain.md has the reasons.

const (
	// queryTimeout bounds how long an unresponsive systemd or D-Bus delays a stop.
	queryTimeout = 500 * time.Millisecond
	// A stop waits for systemdWait. Without systemd, it ends within containerWait, because a container is killed after 30 s.
	systemdWait, containerWait = time.Minute, 20 * time.Second
)

// Supervisor is the program that stops the agent. The zero value is one that is not systemd, and sends only one signal.
type Supervisor struct {
	// ExtendStop asks systemd for more time. It is nil without systemd.
	ExtendStop func(time.Duration)
	// Hurry receives when a second signal ends the wait for connections.
	Hurry <-chan struct{}
}

// SupervisedBy must be called before Run.
func (a *Agent) SupervisedBy(s Supervisor) { a.supervisor = s }

// stopCause is why the agent got its signal. SIGTERM does not show that, but systemd does.
type stopCause int

const (
	unknownCause stopCause = iota
	stopsForGood
	restarts
	hostShutsDown
)

// endDrains precedes the resignation of a stopping agent. Call finish after the hooks have run.
func (a *Agent) endDrains(ctx context.Context, signaled time.Time) (finish func()) {
	cause, running := a.stopCause(ctx), a.sys.Running()

	// A restart under systemd and a reboot must not get slower, so there only a certain stop waits.
	mayWait := cause == stopsForGood || cause == unknownCause && a.supervisor.ExtendStop == nil
	waits := mayWait && !a.sys.Shutdown.Begun.Load() && planned.HasDrains(running)

	// Idle connections survive if the VIPs return soon. Only an explicit drain_timeout gives that up for a reset.
	withoutDerived := a.sys.Derived().WithoutDrains(running.VRRPInstances)
	mayBeResumed := func(instance string) bool {
		return cause == unknownCause && withoutDerived[instance].DrainTimeout == nil
	}
	if cause == unknownCause {
		instances := maps.Clone(withoutDerived)
		for name, v := range running.VRRPInstances {
			if waits && v.Drains() {
				instances[name] = v
			}
		}
		a.sys.Drains.SetInstances(instances)
	}

	switch {
	case cause == restarts && planned.HasDrains(running):
		a.sys.Log.Info("the agent is restarting, so open connections continue")
		a.sys.PreserveElection(ctx)
		a.sys.Drains.Suspend()
	case waits:
		a.sys.PreserveElection(ctx)
		a.sys.Drains.Finish()
		return func() { a.awaitConnections(signaled, mayBeResumed) }
	default:
		a.sys.Drains.Stop()
	}
	return func() {}
}

func (a *Agent) awaitConnections(signaled time.Time, mayBeResumed func(instance string) bool) {
	deadline := signaled.Add(containerWait)
	if a.supervisor.ExtendStop != nil {
		deadline = time.Now().Add(systemdWait)
	}

	if open, limit := a.sys.Drains.Unfinished(), time.Until(deadline); open > 0 && limit > 0 {
		a.sys.Log.Info("waiting for open connections to finish; a second signal ends the wait", "connections", open, "limit", limit.Round(time.Second))
		if a.supervisor.ExtendStop != nil {
			a.supervisor.ExtendStop(limit)
		}
	}

	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	go func() {
		select {
		case <-a.supervisor.Hurry:
			cancel()
		case <-ctx.Done():
		}
	}()
	a.sys.Drains.AwaitConnections(ctx, mayBeResumed)
}

func (a *Agent) stopCause(ctx context.Context) stopCause {
	resets := func(v spec.VRRPInstance) bool { return v.DrainTimeout != nil }
	if a.sys.Host.Units == nil || !slices.ContainsFunc(slices.Collect(maps.Values(a.sys.Running().VRRPInstances)), resets) {
		return unknownCause
	}

	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	restarting, errUnit := a.sys.Host.Units.IsRestarting(ctx)
	shuttingDown, errHost := a.sys.Host.Units.IsShuttingDown(ctx)
	switch err := errors.Join(errUnit, errHost); {
	case restarting:
		return restarts
	case shuttingDown:
		return hostShutsDown
	case err == nil:
		return stopsForGood
	case a.supervisor.ExtendStop != nil:
		a.sys.Log.Info("systemd has not confirmed a restart or a stop, so open connections do not drain", "error", err)
	}
	return unknownCause
}
