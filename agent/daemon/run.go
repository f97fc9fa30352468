package daemon

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// releaseTimeout bounds the last writes to the kernel during shutdown.
const releaseTimeout = 5 * time.Second

// Run runs the director until ctx is done or another process has taken over. A degraded agent also returns when its state
// is restored. On shutdown, the API serves only the election while active instances hand over their VIPs, and on_stop
// determines whether the kernel's table is kept. After a takeover by another process, Run leaves the kernel unchanged.
func (a *Agent) Run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, a.Close()) }()
	if a.sys.Store.Degraded() != nil {
		return a.runDegraded(ctx)
	}

	// The components outlive ctx, because the VIPs still have to be handed over.
	working, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	a.sys.Events.Publish(a.startedEvent())

	tasks := a.tasks()
	components, working := errgroup.WithContext(working)
	tasks.start(working, reconciling, components)
	tasks.startElection(working, components)
	if err := a.start(ctx, working); err != nil {
		stop()
		return errors.Join(err, components.Wait())
	}

	a.sys.Drains.Resume()
	stopDrains := tasks.detach(ctx, draining)
	tasks.start(working, observing, components)

	stopHooks := tasks.detach(ctx, notifying)
	a.routes() // build them now, so that the API responds promptly once the agent reports that it has started
	stopAPI := tasks.detach(ctx, servingAPI)
	close(a.started)

	// Serve requests until the agent stops or another process is ready to take over. If that fails, serve again.
	for {
		next := a.awaitStopOrUpgrade(ctx, working)
		if next == nil {
			break
		}

		stopAPI(httpserver.ErrPaused)
		stopHooks(nil)
		a.sys.Tenure.Save()
		if handedOver := a.upgrader.handOver(ctx, *next); handedOver {
			stop()
			components.Go(func() error { stopDrains(nil); return nil })
			a.upgrader.awaitComponents(components)
			return ErrHandedOver
		}
		stopHooks = tasks.detach(ctx, notifying)
		stopAPI = tasks.detach(ctx, servingAPI)
	}

	// This director cannot tell whether its last advert will arrive, so partners must be able to read its resignation.
	signaled := time.Now()
	a.sys.Listeners.ServeOnlyElection()
	a.sys.Tenure.Stopping()

	// Move the traffic away while the components still serve it.
	a.sys.Announcer.Leave(context.WithoutCancel(ctx))
	moved := a.sys.PrepareMove(working, func(string) bool { return true })
	defer moved()
	finishDrains := a.endDrains(working, signaled)

	// Hooks stop after the components, so that they receive the shutdown events.
	stop()
	err = errors.Join(components.Wait(), a.releaseKernel(ctx))
	a.sys.Tenure.Save()
	stopHooks(nil)

	// However long the hooks take, the drains need their leases, and the successor has to see them.
	finishDrains()
	stopDrains(nil)
	stopAPI(nil)

	a.sys.Log.Info("agent stopped", "name", a.sys.Config.Name)
	return err
}

// startedEvent returns the first event of a process.
func (a *Agent) startedEvent() spec.Event {
	started := spec.Event{Type: spec.EventAgentStarted, Name: a.sys.Config.Name}
	if a.from != nil {
		started.Reason = "took over from agent version " + a.from.Version()
	}
	return started
}

// start applies the stored state, or takes over from the previous agent.
func (a *Agent) start(ctx, working context.Context) error {
	if a.from != nil {
		if err := a.takeOver(ctx, working); err != nil {
			return err
		}
	} else {
		err := a.applier.Start(func() error { return a.sys.Balancer.Sync(working) })
		if err = errors.Join(err, a.sys.Settings.Sync(working)); err != nil {
			a.sys.Log.Error("the stored state could not be fully applied; retrying", "error", err)
		}
	}

	a.sys.Announcer.Begin()
	a.sys.Log.Info("agent started", "name", a.sys.Config.Name, "version", a.sys.Version, "dataplane", a.sys.Config.Dataplane,
		"revision", a.sys.Store.Desired().Revision)
	return nil
}

// awaitStopOrUpgrade returns a process that is ready to take over, or nil once ctx is done or a component has failed.
func (a *Agent) awaitStopOrUpgrade(ctx, working context.Context) *upgradeRequest {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(working, cancel)
	defer stop()

	return a.upgrader.awaitUpgrade(ctx)
}

// releaseKernel removes our services and settings from the kernel, or leaves them there, according to on_stop.
func (a *Agent) releaseKernel(ctx context.Context) error {
	last, end := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer end()

	if a.sys.Reloaded.Load().OnStop == config.OnStopRelease {
		_, errLocal := a.sys.Host.Links.SetLocal(nil)
		return errors.Join(errLocal, a.sys.Balancer.Release(last), a.sys.Settings.Release(last), a.sys.Rules.Release())
	}

	if a.sys.Followers() != ipvssettings.NoFollowers {
		// The last role change may have exceeded followTimeout, and no later pass would remove its services.
		_ = a.sys.Balancer.SyncServices(last) // the balancer logs failures
	}
	return a.sys.Settings.BecomeBackup(last)
}
