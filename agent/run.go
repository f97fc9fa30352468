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

// releaseTimeout bounds the last writes to the kernel of an agent that stops.
const releaseTimeout = 5 * time.Second

// Run does a director's work until the context ends or another process has taken over. A degraded agent also ends when
// its state is restored. When the context ends, the API stops first, active instances hand over, and the kernel's table
// stays or is released as on_stop says. When another process has taken over, Run leaves everything as it is.
func (a *Agent) Run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, a.Close()) }()
	if a.sys.Store.Degraded() != nil {
		return a.runDegraded(ctx)
	}
	working, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	a.sys.Events.Publish(a.startedEvent())

	// Start the parts, and give them the stored state or that of the agent before this one.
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
	parts.Go(func() error { return a.sys.Holder.Run(working) })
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

	// Stop the parts. Hooks come last, so that they are told of the end.
	if !handedOver {
		a.sys.Announcer.Leave(context.WithoutCancel(ctx))
		defer a.sys.PrepareHandover(working, func(string) bool { return true })()
	}
	stop()
	if handedOver {
		a.endParts(parts)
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

// start applies the stored state, or takes over from the agent before this one.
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

// serve answers requests until the context ends, a part fails, or another process is to take over.
func (a *Agent) serve(ctx, working context.Context) (next *upgrade, err error) {
	serving, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := context.AfterFunc(working, func() { cancel(nil) }) // the API stops when a part has failed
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

// releaseKernel removes our services and settings from the kernel, or leaves them there, as on_stop says.
func (a *Agent) releaseKernel(ctx context.Context) error {
	last, end := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer end()
	if a.sys.Reloaded.Load().OnStop == config.OnStopRelease {
		return errors.Join(a.sys.Host.Links.SetLocal(nil), a.sys.Balancer.Release(last), a.sys.Settings.Release(last), a.sys.Rules.Release())
	}
	if a.sys.Followers() != ipvssettings.NoFollowers {
		// The last role change may have exceeded followTimeout, and no later pass would remove its services.
		_ = a.sys.Balancer.SyncServices(last) // it has logged what failed
	}
	return a.sys.Settings.BecomeBackup(last)
}

// runningHooks are the hooks while they are told of events.
type runningHooks struct {
	// finish tells them of all events so far, as far as there is time, and returns.
	finish func()
}

// startHooks begins to tell hooks of events. They go on after the context has ended: there are events until the parts
// have stopped.
func (a *Agent) startHooks(ctx context.Context) runningHooks {
	ctx, allHappened := context.WithCancel(context.WithoutCancel(ctx))
	var hooks sync.WaitGroup
	hooks.Go(func() { _ = a.sys.Hooks.Run(ctx) }) // it never fails
	return runningHooks{finish: func() {
		allHappened()
		hooks.Wait()
	}}
}
