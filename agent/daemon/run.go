package daemon

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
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

	parts, working := errgroup.WithContext(working)
	a.runReconcilers(working, parts)
	if err := a.start(ctx, working); err != nil {
		stop()
		return errors.Join(err, parts.Wait())
	}
	stopDrains := a.startDrains(ctx)
	a.runObservers(working, parts)

	// Serve requests until the agent stops or another process is ready to take over. If that fails, serve again.
	hooks := a.startHooks(ctx)
	stopAPI := a.startAPI(ctx)
	close(a.started)
	for {
		next := a.awaitStopOrUpgrade(ctx, working)
		if next == nil {
			break
		}

		stopAPI(httpapi.ErrPaused)
		hooks.finish()
		a.sys.Tenure.Save()
		if handedOver := a.handOver(ctx, *next); handedOver {
			stop()
			parts.Go(func() error { stopDrains(); return nil })
			a.awaitComponents(parts)
			return ErrHandedOver
		}
		hooks = a.startHooks(ctx)
		stopAPI = a.startAPI(ctx)
	}

	// This director cannot tell whether its last advert will arrive, so partners must be able to read its resignation.
	a.sys.Listeners.ServeOnlyElection()
	a.sys.Tenure.Stopping()

	// Move the traffic away while the components still serve it.
	a.sys.Announcer.Leave(context.WithoutCancel(ctx))
	moved := a.sys.PrepareMove(working, func(string) bool { return true })
	defer moved()
	a.endOrSuspendDrains(working)

	// Hooks stop after the components, so that they receive the shutdown events.
	stop()
	err = errors.Join(parts.Wait(), a.releaseKernel(ctx))
	a.sys.Tenure.Save()
	hooks.finish()

	// However long the hooks take, the drains of a restart need their leases, and the successor has to see them.
	stopDrains()
	stopAPI(nil)

	a.sys.Log.Info("agent stopped", "name", a.sys.Config.Name)
	return err
}

// runReconcilers starts the components that must run before a state can be applied.
func (a *Agent) runReconcilers(ctx context.Context, parts *errgroup.Group) {
	parts.Go(func() error { return a.sys.Checker.Run(ctx) })
	parts.Go(func() error { return a.sys.Balancer.Run(ctx) })
	parts.Go(func() error { return a.sys.Settings.Run(ctx) })
	parts.Go(func() error { return a.sys.Rules.Run(ctx) })
	parts.Go(func() error { return a.sys.Announcer.Run(ctx) })
	parts.Go(func() error { return a.sys.Gate.Run(ctx) })

	// The learner reports new connections, and the relay reports the successor, until the engine has handed its VIPs over.
	learning, stopLearning := context.WithCancel(context.WithoutCancel(ctx))
	parts.Go(func() error { return a.sys.Learner.Run(learning) })
	parts.Go(func() error { return a.sys.Relay.Run(learning) })
	parts.Go(func() error {
		defer stopLearning()
		return a.sys.Engine.Run(ctx)
	})
}

// runObservers starts the components that react to changes, once the initial state is applied.
func (a *Agent) runObservers(ctx context.Context, parts *errgroup.Group) {
	parts.Go(func() error { a.listenForCommands(ctx); return nil })
	parts.Go(func() error { a.handOverAgain(ctx); return nil })
	parts.Go(func() error { return a.applier.Run(ctx) })
	parts.Go(func() error { return a.sys.Verifier.Run(ctx) })
	parts.Go(func() error { return a.sys.Lineage.Run(ctx) })
	parts.Go(func() error { return a.sys.Tenure.Run(ctx) })
	parts.Go(func() error { return a.sys.Discovery.Run(ctx) })
	parts.Go(func() error { return a.sys.Monitor.Run(ctx) })
	parts.Go(func() error { return a.sys.Yielder.Run(ctx) })
	parts.Go(func() error { return a.sys.Probation.Run(ctx) })
	parts.Go(func() error { return a.sys.Arbiter.Run(ctx) })
	parts.Go(func() error { return a.sys.Witness.Run(ctx) })
	parts.Go(func() error { return a.sys.Unanswered.Run(ctx) })
	parts.Go(func() error { return a.sys.Reach.Run(ctx) })
	parts.Go(func() error { return a.sys.Strangers.Run(ctx) })
	parts.Go(func() error { a.watchShutdownUnit(ctx); return nil })
	parts.Go(func() error { a.reporter.LogWarnings(ctx); return nil })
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

// startAPI serves requests until stop is called, even after ctx is done. stop waits for the requests in flight.
func (a *Agent) startAPI(ctx context.Context) (stop func(cause error)) {
	// Build the routes now, so that the API responds promptly once the agent reports that it has started.
	a.routes()

	ctx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	var api sync.WaitGroup
	api.Go(func() { a.sys.Listeners.Run(ctx) })

	return func(cause error) {
		cancel(cause)
		api.Wait()
	}
}

// awaitStopOrUpgrade returns a process that is ready to take over, or nil once ctx is done or a component has failed.
func (a *Agent) awaitStopOrUpgrade(ctx, working context.Context) *upgrade {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(working, cancel)
	defer stop()

	return a.awaitUpgrade(ctx)
}

// releaseKernel removes our services and settings from the kernel, or leaves them there, according to on_stop.
func (a *Agent) releaseKernel(ctx context.Context) error {
	last, end := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer end()

	if a.sys.Reloaded.Load().OnStop == config.OnStopRelease {
		return errors.Join(a.sys.Host.Links.SetLocal(nil), a.sys.Balancer.Release(last), a.sys.Settings.Release(last), a.sys.Rules.Release())
	}

	if a.sys.Followers() != ipvssettings.NoFollowers {
		// The last role change may have exceeded followTimeout, and no later pass would remove its services.
		_ = a.sys.Balancer.SyncServices(last) // the balancer logs failures
	}
	return a.sys.Settings.BecomeBackup(last)
}

// runningHooks controls the delivery of events to hooks.
type runningHooks struct {
	// finish delivers the remaining events, as time permits, and stops the delivery.
	finish func()
}

// startHooks starts delivering events to hooks. Delivery outlives ctx, because components publish events until they have
// stopped.
func (a *Agent) startHooks(ctx context.Context) runningHooks {
	ctx, stopDelivery := context.WithCancel(context.WithoutCancel(ctx))
	var hooks sync.WaitGroup
	hooks.Go(func() { _ = a.sys.Hooks.Run(ctx) }) // it never fails
	return runningHooks{finish: func() {
		stopDelivery()
		hooks.Wait()
	}}
}
