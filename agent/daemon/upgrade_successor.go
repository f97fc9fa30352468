package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/lvs-director/terraform-provider-lvs/agent/control/handover"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
)

// NewSuccessor is New for an agent that takes over from a running one. It returns when it has the state of the running
// agent, which runs normally until then. After an error the running agent continues.
func NewSuccessor(
	ctx context.Context, c config.Config, version string, log *slog.Logger, from *handover.Predecessor,
) (_ *Agent, err error) {
	a := newAgent(c, version, log, from)
	defer func() {
		if err != nil {
			from.Refuse(err)
			err = fmt.Errorf("take over from the running agent: %w", errors.Join(err, a.Close(), from.Close()))
		}
	}()

	if c.Dataplane == config.DataplaneMemory || from.StatePath() != statePath(c) {
		return nil, fmt.Errorf("its state is %s, but this agent is configured with a different one (dataplane %q, state_dir %q): "+
			"restart it to change them", from.StatePath(), c.Dataplane, c.StateDir)
	}

	// Do first what can fail without disturbing the running agent.
	if err := a.sys.Listeners.Open(nil); err != nil {
		return nil, err
	}
	a.upgrader.openControl()
	if err := from.Confirm(handover.Prepared, version); err != nil {
		return nil, err
	}

	// The running agent closes the state file before it sends this, so only then can it be opened here.
	var found runtimeState
	if err := from.Await(ctx, handover.State, &found); err != nil {
		return nil, err
	}
	if err := a.open(a.openHost); err != nil {
		return nil, err
	}
	if err := a.sys.Store.Degraded(); err != nil {
		return nil, err
	}

	a.sys.Checker.TakeOver(found.Checks)
	a.sys.Lineage.TakeOver(found.Databases)
	a.sys.Balancer.TakeOver(found.Table)
	a.sys.Settings.TakeOver()
	a.sys.Announcer.TakeOver(found.Away)
	a.awaiting = a.sys.Engine.PrepareTakeOver()

	return a, nil
}

// takeOver takes over from the running agent, which keeps running VRRP until all other components work here. After an
// error, that agent continues.
func (a *Agent) takeOver(ctx, working context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := context.AfterFunc(working, func() { cancel(context.Cause(working)) }) // a component has failed
	defer stop()

	err := errors.Join(a.applier.Start(func() error { return a.sys.Balancer.Resync(working) }), a.sys.Settings.Resync(working))
	if err != nil {
		a.sys.Log.Error("the stored state could not be fully applied; retrying", "error", err)
	}

	select {
	case <-a.awaiting:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if err := a.from.Confirm(handover.Ready, ""); err != nil {
		return err
	}

	var instances vrrp.Handover
	if err := a.from.Await(ctx, handover.Instances, &instances); err != nil {
		return err
	}
	applyAddresses, err := a.sys.Engine.TakeOver(instances)
	if err != nil {
		return err
	}

	// From here on the takeover cannot be undone, even if the other agent misses the confirmation.
	confirmErr := a.from.Confirm(handover.Taken, "")
	applyAddresses()
	a.sys.Failovers.TakeOver()
	a.sys.Listeners.Sockets.SetUnlinkOnClose(true)

	var before history
	if err := errors.Join(confirmErr, a.from.Await(context.WithoutCancel(ctx), handover.Rest, &before)); err != nil {
		a.sys.Log.Warn("earlier events are not available: event clients must resynchronize", "error", err)
	} else {
		a.sys.Events.Restore(before.Events, before.Revision)
		a.sys.Reverted.Note(before.Events...)
		a.sys.Hooks.ContinueAfter(before.Hooks)
	}

	a.sys.Log.Info("took over from another agent", "version", a.from.Version())
	_ = a.from.Close() // the previous agent is done
	return nil
}
