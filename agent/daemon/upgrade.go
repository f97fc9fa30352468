package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync/atomic"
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

// upgrader is the running agent's side of an in-place upgrade. upgrade_successor.go has the other side.
type upgrader struct {
	sys *system.System
	// control is nil if the socket for commands could not be opened.
	control *net.UnixListener
	// program replaces this process. It is nil before Upgradable.
	program            *handover.Program
	onSuccessorStarted func(pid int)

	requests   chan upgradeRequest
	handedOver atomic.Bool
}

type upgradeRequest struct {
	next    *handover.Successor
	outcome chan<- error
	result  *Upgraded
}

// Upgradable sets the program that Upgrade starts, and a function that is called with the PID of the new process before
// this one exits. Call it before Run.
func (a *Agent) Upgradable(p handover.Program, onStarted func(pid int)) {
	a.upgrader.program, a.upgrader.onSuccessorStarted = &p, onStarted
}

// Upgrade starts the program, with the configuration as it is on disk, and hands over to it. After an error this agent
// keeps running. Otherwise Run returns ErrHandedOver and leaves the kernel unchanged.
func (a *Agent) Upgrade(ctx context.Context) (Upgraded, error) { return a.upgrader.upgrade(ctx) }

func (u *upgrader) upgrade(ctx context.Context) (Upgraded, error) {
	switch {
	case u.sys.Config.Dataplane == config.DataplaneMemory:
		return Upgraded{}, errNothingToHandOver
	case u.sys.Store.Degraded() != nil:
		return Upgraded{}, fmt.Errorf("there is no state to hand over: %w", u.sys.Store.Degraded())
	case container.Inside() || os.Getpid() == 1:
		return Upgraded{}, errInContainer
	case u.program == nil:
		return Upgraded{}, errors.New("no program is configured to replace this agent")
	}

	outcome := make(chan error, 1)
	result := &Upgraded{}
	select {
	case u.requests <- upgradeRequest{outcome: outcome, result: result}:
	case <-ctx.Done():
		return Upgraded{}, context.Cause(ctx)
	}

	err := <-outcome
	return *result, err
}

// awaitUpgrade returns when an upgrade has been requested and the new process is prepared. It returns nil when the context
// is done.
func (u *upgrader) awaitUpgrade(ctx context.Context) *upgradeRequest {
	for {
		select {
		case <-ctx.Done():
			return nil
		case request := <-u.requests:
			u.sys.Log.Info("starting a new agent to replace this one", "program", u.program.Path)
			next, err := u.startNext(ctx)
			if err != nil {
				u.upgradeFailed(request, err)
				continue
			}
			request.next = next
			return &request
		}
	}
}

func (u *upgrader) startNext(ctx context.Context) (*handover.Successor, error) {
	next, err := handover.Start(*u.program, statePath(u.sys.Config), u.sys.Listeners.Sockets.List())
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
func (u *upgrader) upgradeFailed(request upgradeRequest, err error) {
	err = fmt.Errorf("%w: the old agent keeps running", err)
	u.sys.Log.Error("the upgrade failed", "error", err)
	request.outcome <- err
}

// handOver hands over to the new process, or resumes on failure. The API and the hooks are stopped meanwhile.
func (u *upgrader) handOver(ctx context.Context, request upgradeRequest) (done bool) {
	resume, err := u.handOverComponents(ctx, request.next)
	if err != nil {
		request.next.Kill()
		resume()
		u.upgradeFailed(request, err)
		return false
	}

	*request.result = Upgraded{PID: request.next.PID(), Version: request.next.Version()}
	u.sys.Log.Info("another agent has taken over", "pid", request.result.PID, "version", request.result.Version)
	request.outcome <- nil
	return true
}

// handOverComponents suspends and hands over each component in turn. After an error, call resume once the new process has
// exited.
func (u *upgrader) handOverComponents(ctx context.Context, next *handover.Successor) (resume func(), err error) {
	var undo []func()
	resume = func() {
		for i := range undo {
			undo[len(undo)-1-i]()
		}
	}

	// Only one process may write to the kernel and the state file.
	u.sys.Announcer.Suspend(context.WithoutCancel(ctx))
	undo = append(undo, u.sys.Announcer.Continue)
	table, err := u.sys.Balancer.Suspend(ctx)
	if err != nil {
		return resume, err
	}
	undo = append(undo, u.sys.Balancer.Continue)

	u.sys.Settings.Suspend()
	undo = append(undo, u.sys.Settings.Continue, u.sys.Rules.Suspend())

	// After a rollback, 0.10 would take a master daemon with small messages for another program's, and give up connection sync.
	if strings.HasPrefix(next.Version(), "0.10.") {
		undo = append(undo, u.sys.Settings.StopDerivedMaster(ctx))
	}

	if err := u.sys.Store.Suspend(); err != nil {
		return resume, err
	}
	undo = append(undo, func() { u.reopenState(ctx) })

	state := runtimeState{Checks: u.sys.Checker.Snapshot(), Table: table, Away: u.sys.Announcer.Away(), Databases: u.sys.Lineage.Snapshot()}
	if err := next.Send(handover.State, state); err != nil {
		return resume, err
	}
	if err := next.Await(ctx, handover.Ready, readyTimeout); err != nil {
		return resume, err
	}

	// VRRP is last, so that elections pause only for this one exchange.
	undo = append(undo, u.sys.Engine.Continue, u.sys.Host.Links.SuspendRenewal())
	instances, err := u.sys.Engine.Suspend()
	if err != nil {
		return resume, err
	}

	if err := next.Send(handover.Instances, instances); err != nil {
		return resume, err
	}
	if err := next.Await(ctx, handover.Taken, takenTimeout); err != nil {
		return resume, err
	}

	u.finishHandover(next)
	return resume, nil
}

// finishHandover gives the new process the rest once it has taken over. The handover can no longer be undone, so errors are
// only logged.
func (u *upgrader) finishHandover(next *handover.Successor) {
	u.handedOver.Store(true)
	u.sys.Listeners.Sockets.SetUnlinkOnClose(false)
	u.onSuccessorStarted(next.PID())

	var last history
	last.Events, last.Revision = u.sys.Events.Snapshot()
	last.Hooks = u.sys.Hooks.LastRevision()
	if err := next.Send(handover.Rest, last); err != nil {
		u.sys.Log.Warn("the events of this agent are lost", "error", err)
	}

	for _, ledger := range u.sys.Store.PostponedLedgers() {
		u.sys.Log.Info("what this agent observed during the handover is not stored", "kind", ledger)
	}
	if err := u.sys.Store.RemoveCopy(); err != nil {
		u.sys.Log.Warn("a copy of the state is left behind", "error", err)
	}
	next.Release()
}

// awaitComponents waits up to exitTimeout for the components to stop. They are no longer needed after a handover.
func (u *upgrader) awaitComponents(parts *errgroup.Group) {
	ended := make(chan error, 1)
	go func() { ended <- parts.Wait() }()
	select {
	case err := <-ended:
		if err != nil {
			u.sys.Log.Warn("shutdown of the old agent failed", "error", err)
		}
		u.sys.Log.Info("the old agent has stopped", "name", u.sys.Config.Name)
	case <-time.After(exitTimeout):
		u.sys.Log.Warn("the old agent is exiting although some of its components have not stopped")
	}
}

// reopenState opens the state again after a failed handover. Nothing can be changed without it, so it tries until it
// succeeds.
func (u *upgrader) reopenState(ctx context.Context) {
	for {
		err := u.sys.Store.Continue()
		if err == nil {
			u.sys.Wake(system.HandoverFailed)
			return
		}
		u.sys.Log.Error("the state cannot be reopened yet; changes are rejected until then", "error", err)
		if !goroutine.Sleep(ctx, reopenRetry) {
			return
		}
	}
}
