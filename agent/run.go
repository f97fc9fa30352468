package agent

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/agent/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// releaseTimeout bounds the last writes to the kernel during shutdown.
const releaseTimeout = 5 * time.Second

// Run runs the director until ctx is done or another process has taken over. A degraded agent also returns when its state
// is restored. On shutdown, the API stops first, active instances hand over their VIPs, and on_stop determines whether the
// kernel's table is kept. After a takeover by another process, Run leaves the kernel unchanged.
func (a *Agent) Run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, a.Close()) }()
	if a.sys.Store.Degraded() != nil {
		return a.runDegraded(ctx)
	}
	working, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	a.sys.Events.Publish(a.startedEvent())

	// Start the components with the stored state, or that of the previous agent.
	parts, working := errgroup.WithContext(working)
	for _, run := range []func(context.Context) error{a.sys.Checker.Run, a.sys.Balancer.Run, a.sys.Settings.Run, a.sys.Rules.Run, a.sys.Announcer.Run, a.sys.Gate.Run} {
		parts.Go(func() error { return run(working) })
	}
	// The learner reports new connections until the engine has handed its VIPs over.
	learning, stopLearning := context.WithCancel(context.WithoutCancel(working))
	parts.Go(func() error { return a.sys.Learner.Run(learning) })
	parts.Go(func() error {
		defer stopLearning()
		return a.sys.Engine.Run(working)
	})
	if err := a.start(ctx, working); err != nil {
		stop()
		return errors.Join(err, parts.Wait())
	}
	parts.Go(func() error { a.listenForCommands(working); return nil })
	parts.Go(func() error { a.handOverAgain(working); return nil })
	parts.Go(func() error { return a.applier.Run(working) })
	parts.Go(func() error { return a.sys.Verifier.Run(working) })
	parts.Go(func() error { return a.sys.Discovery.Run(working) })
	parts.Go(func() error { return a.sys.Monitor.Run(working) })
	parts.Go(func() error { return a.sys.Yielder.Run(working) })
	parts.Go(func() error { return a.sys.Witness.Run(working) })
	parts.Go(func() error { a.reporter.LogWarnings(working); return nil })

	// Serve requests until the agent stops or another process is ready to take over. If that fails, serve again.
	hooks := a.startHooks(ctx)
	var handedOver bool
	for {
		var next *upgrade
		if next, err = a.serve(ctx, working); next == nil {
			break
		}
		hooks.finish()
		if handedOver = a.handOver(ctx, *next); handedOver {
			break
		}
		hooks = a.startHooks(ctx)
	}

	// Stop the components. Hooks stop last, so that they receive the shutdown events.
	if !handedOver {
		a.sys.Announcer.Leave(context.WithoutCancel(ctx))
		defer a.sys.PrepareHandover(working, func(string) bool { return true })()
	}
	stop()
	if handedOver {
		a.awaitComponents(parts)
		return ErrHandedOver
	}
	err = errors.Join(err, parts.Wait(), a.releaseKernel(ctx))
	hooks.finish()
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

// serve handles requests until the context is done, a component fails, or another process is ready to take over.
func (a *Agent) serve(ctx, working context.Context) (next *upgrade, err error) {
	serving, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := context.AfterFunc(working, func() { cancel(nil) }) // the API stops when a component has failed
	defer stop()
	a.routes() // before Started
	api, serving := errgroup.WithContext(serving)
	api.Go(func() error { a.sys.Listeners.Run(serving); return nil })
	api.Go(func() error {
		if next = a.awaitUpgrade(serving); next != nil {
			cancel(httpapi.ErrPaused)
		}
		return nil
	})
	select {
	case <-a.started:
	default:
		close(a.started)
	}
	err = api.Wait()
	if err != nil && next != nil {
		next.next.Kill()
		a.upgradeFailed(*next, err)
		next = nil
	}
	return next, err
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
