package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/control/handover"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/lineage"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/container"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// How long the agent waits for each step of the new one before it abandons the upgrade. Until the new one is prepared, the
// agent runs normally. Until the new one is ready, it accepts no changes and does not act on health checks.
const (
	prepareTimeout = 30 * time.Second
	readyTimeout   = time.Minute
	// takenTimeout is short: the adverts of active instances are only repeated meanwhile, and backups decide nothing.
	takenTimeout = 3 * time.Second
)

// exitTimeout bounds how long an agent takes to exit after another one has taken over.
const exitTimeout = 5 * time.Second

// reopenRetry is the time between attempts to open the state again.
const reopenRetry = time.Second

var errNothingToHandOver = errors.New(`dataplane is "memory": the agent has no state to hand over: stop it and start the new one`)

var errInContainer = errors.New("an in-place upgrade would stop the container, which exits with the old agent: " +
	"run lvs-agent validate, fail over, and then restart or replace the container")

// ErrHandedOver is returned by Run when another process has taken over.
var ErrHandedOver = errors.New("another agent has taken over")

// runtimeState is the state that the next process can read neither from the state nor from the kernel.
type runtimeState struct {
	Checks check.Handover   `json:"checks"`
	Table  balance.Handover `json:"table"`
	// Away are the anycast addresses that are left to other directors.
	Away []string `json:"away,omitempty"`
	// Databases has the recent positions of the local databases, which the state file lacks.
	Databases []lineage.Database `json:"databases,omitempty"`
}

// history has the events of a process, for readers that continue with the next one.
type history struct {
	Events   []spec.Event `json:"events"`
	Revision uint64       `json:"revision"`
	// Hooks is the revision of the last event delivered to hooks.
	Hooks uint64 `json:"hooks"`
}

// upgrade is a request to be upgraded.
type upgrade struct {
	next    *handover.Successor
	outcome chan<- error
	result  *Upgraded
}

// Upgradable sets the program that Upgrade starts, and a function that is called with the PID of the new process before
// this one exits. Call it before Run.
func (a *Agent) Upgradable(p handover.Program, onStarted func(pid int)) {
	a.program, a.onSuccessorStarted = &p, onStarted
}

// Upgrade starts the program, with the configuration as it is on disk, and hands over to it. After an error this agent
// keeps running. Otherwise Run returns ErrHandedOver and leaves the kernel unchanged.
func (a *Agent) Upgrade(ctx context.Context) (Upgraded, error) {
	switch {
	case a.sys.Config.Dataplane == config.DataplaneMemory:
		return Upgraded{}, errNothingToHandOver
	case a.sys.Store.Degraded() != nil:
		return Upgraded{}, fmt.Errorf("there is no state to hand over: %w", a.sys.Store.Degraded())
	case container.Inside() || os.Getpid() == 1:
		return Upgraded{}, errInContainer
	case a.program == nil:
		return Upgraded{}, errors.New("no program is configured to replace this agent")
	}

	outcome := make(chan error, 1)
	result := &Upgraded{}
	select {
	case a.upgrades <- upgrade{outcome: outcome, result: result}:
	case <-ctx.Done():
		return Upgraded{}, context.Cause(ctx)
	}

	err := <-outcome
	return *result, err
}

// awaitUpgrade returns when an upgrade has been requested and the new process is prepared. It returns nil when the context
// is done.
func (a *Agent) awaitUpgrade(ctx context.Context) *upgrade {
	for {
		select {
		case <-ctx.Done():
			return nil
		case u := <-a.upgrades:
			a.sys.Log.Info("starting a new agent to replace this one", "program", a.program.Path)
			next, err := a.startNext(ctx)
			if err != nil {
				a.upgradeFailed(u, err)
				continue
			}
			u.next = next
			return &u
		}
	}
}

func (a *Agent) startNext(ctx context.Context) (*handover.Successor, error) {
	next, err := handover.Start(*a.program, statePath(a.sys.Config), a.sys.Listeners.Sockets.List())
	if err != nil {
		return nil, err
	}
	if err := next.Await(ctx, handover.Prepared, prepareTimeout); err != nil {
		next.Kill()
		return nil, err
	}
	return next, nil
}

// upgradeFailed logs a failed upgrade and reports it to the requester.
func (a *Agent) upgradeFailed(u upgrade, err error) {
	err = fmt.Errorf("%w: the old agent keeps running", err)
	a.sys.Log.Error("the upgrade failed", "error", err)
	u.outcome <- err
}

// handOver hands over to the new process, or resumes on failure. The API and the hooks are stopped meanwhile.
func (a *Agent) handOver(ctx context.Context, u upgrade) (done bool) {
	resume, err := a.handOverComponents(ctx, u.next)
	if err != nil {
		u.next.Kill()
		resume()
		a.upgradeFailed(u, err)
		return false
	}

	*u.result = Upgraded{PID: u.next.PID(), Version: u.next.Version(), Final: true}
	a.sys.Log.Info("another agent has taken over", "pid", u.result.PID, "version", u.result.Version)
	u.outcome <- nil
	return true
}

// handOverComponents suspends and hands over each component in turn. After an error, call resume once the new process has
// exited.
func (a *Agent) handOverComponents(ctx context.Context, next *handover.Successor) (resume func(), err error) {
	var undo []func()
	resume = func() {
		for i := range undo {
			undo[len(undo)-1-i]()
		}
	}

	// Only one process may write to the kernel and the state file.
	a.sys.Announcer.Suspend(context.WithoutCancel(ctx))
	undo = append(undo, a.sys.Announcer.Continue)
	table, err := a.sys.Balancer.Suspend(ctx)
	if err != nil {
		return resume, err
	}
	undo = append(undo, a.sys.Balancer.Continue)

	a.sys.Settings.Suspend()
	undo = append(undo, a.sys.Settings.Continue, a.sys.Rules.Suspend())

	if err := a.sys.Store.Suspend(); err != nil {
		return resume, err
	}
	undo = append(undo, func() { a.reopenState(ctx) })

	state := runtimeState{Checks: a.sys.Checker.Snapshot(), Table: table, Away: a.sys.Announcer.Away(), Databases: a.sys.Lineage.Snapshot()}
	if err := next.Send(handover.State, state); err != nil {
		return resume, err
	}
	if err := next.Await(ctx, handover.Ready, readyTimeout); err != nil {
		return resume, err
	}

	// VRRP is last, so that elections pause only for this one exchange.
	undo = append(undo, a.sys.Engine.Continue, a.sys.Host.Links.SuspendRenewal())
	instances, err := a.sys.Engine.Suspend()
	if err != nil {
		return resume, err
	}

	if err := next.Send(handover.Instances, instances); err != nil {
		return resume, err
	}
	if err := next.Await(ctx, handover.Taken, takenTimeout); err != nil {
		return resume, err
	}

	a.finishHandover(next)
	return resume, nil
}

// finishHandover gives the new process the rest once it has taken over. The handover can no longer be undone, so errors are
// only logged.
func (a *Agent) finishHandover(next *handover.Successor) {
	a.handedOver.Store(true)
	a.sys.Listeners.Sockets.SetUnlinkOnClose(false)
	a.onSuccessorStarted(next.PID())

	var last history
	last.Events, last.Revision = a.sys.Events.Snapshot()
	last.Hooks = a.sys.Hooks.LastRevision()
	if err := next.Send(handover.Rest, last); err != nil {
		a.sys.Log.Warn("the events of this agent are lost", "error", err)
	}

	for _, ledger := range a.sys.Store.PostponedLedgers() {
		a.sys.Log.Info("what this agent observed during the handover is not stored", "kind", ledger)
	}
	if err := a.sys.Store.RemoveCopy(); err != nil {
		a.sys.Log.Warn("a copy of the state is left behind", "error", err)
	}
	next.Release()
}

// awaitComponents waits up to exitTimeout for the components to stop. They are no longer needed after a handover.
func (a *Agent) awaitComponents(parts *errgroup.Group) {
	ended := make(chan error, 1)
	go func() { ended <- parts.Wait() }()
	select {
	case err := <-ended:
		if err != nil {
			a.sys.Log.Warn("shutdown of the old agent failed", "error", err)
		}
		a.sys.Log.Info("the old agent has stopped", "name", a.sys.Config.Name)
	case <-time.After(exitTimeout):
		a.sys.Log.Warn("the old agent is exiting although some of its components have not stopped")
	}
}

// reopenState opens the state again after a failed handover. Nothing can be changed without it, so it tries until it
// succeeds.
func (a *Agent) reopenState(ctx context.Context) {
	for {
		err := a.sys.Store.Continue()
		if err == nil {
			a.sys.Wake(system.HandoverFailed)
			return
		}
		a.sys.Log.Error("the state cannot be reopened yet; changes are rejected until then", "error", err)
		if !goroutine.Sleep(ctx, reopenRetry) {
			return
		}
	}
}
