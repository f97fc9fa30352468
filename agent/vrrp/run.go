package vrrp

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

// logQueueSize is the number of log lines that may wait to be written.
const logQueueSize = 1024

// Run runs the instances until ctx is done. Then it shuts them down: active ones send priority 0 and keep their addresses
// until another router is active, but not longer than maxShutdownWait. Run may be called again.
func (e *Engine) Run(ctx context.Context) error {
	// Construct the components.
	entries := make(chan logEntry, logQueueSize)
	reconciler := newAddressReconciler(e.Config)

	loop, err := newEventLoop(e.scheduler, reconciler, newLogQueue(entries), &e.lateness)
	if err != nil {
		return fmt.Errorf("start VRRP: %w", err)
	}
	if e.WakeupLatency != nil {
		loop.standing.measure(e.WakeupLatency)
	}

	receiver, err := newReceiver(e.scheduler, loop)
	if err != nil {
		return errors.Join(fmt.Errorf("start VRRP: %w", err), loop.Close())
	}

	// Start a goroutine for each. All but the watch outlive ctx: the shutdown needs them.
	var tasks sync.WaitGroup
	background, stop := context.WithCancel(context.WithoutCancel(ctx))
	watching, stopWatching := context.WithCancel(ctx)
	defer stopWatching()

	hints := make(chan struct{}, 1)
	tasks.Go(func() { e.writeLog(entries, loop) })
	tasks.Go(func() { reconciler.Run(background) })
	tasks.Go(func() { e.watch(watching, hints) })

	onDenied := e.logWithoutRealtime()
	tasks.Go(func() {
		// A router that cannot receive adverts must not send any.
		if failure := receiver.run(onDenied); failure != nil {
			loop.Post(func() {
				loop.failure = failure
				loop.stop()
			})
		}
	})
	ended := make(chan error, 1)
	go func() { ended <- loop.run(onDenied) }()

	// Run the instances until ctx is done or the event loop exits.
	e.start(loop, receiver, reconciler)
	err = e.supervise(ctx, hints, ended)

	// Shut the instances down, unless the next process takes them over.
	e.detachLoop(loop)
	shutdown := loop.stop
	if e.isSuspended() {
		shutdown = loop.stopSilently
	}
	if err == nil {
		loop.Post(shutdown)
		err = <-ended
	}

	// Stop the rest. The reconciler makes a last pass, which removes the addresses.
	receiver.stop()
	<-receiver.Done()
	stopWatching()
	if !e.isSuspended() {
		e.releaseAll()
	}
	stop()
	close(entries)
	tasks.Wait()
	e.reset()
	loop.waiters.Wait()
	return errors.Join(err, loop.Close(), receiver.Close())
}

// logWithoutRealtime returns a function that logs once, for both threads, that real-time priority was denied.
func (e *Engine) logWithoutRealtime() func(error) {
	var once sync.Once
	return func(err error) {
		once.Do(func() {
			e.Log.Info("VRRP runs without real-time priority: high load may delay adverts", "error", err)
		})
	}
}

// start connects the engine to its threads and configures all instances.
func (e *Engine) start(loop *eventLoop, receiver *receiver, reconciler *addressReconciler) {
	e.mu.Lock()
	defer e.mu.Unlock()

	e.loop = loop
	e.liveLoop.set(loop)
	e.receiver = receiver
	e.reconciler = reconciler

	if err := e.claim(slices.Sorted(maps.Keys(e.instances))); err != nil {
		e.Log.Warn("cannot claim some virtual addresses", "error", err)
	}
	e.updateInstances()
	if e.preparing {
		close(e.started)
	}
}

// isSuspended reports whether the next process takes over the instances. This process then exits without notifying other
// routers.
func (e *Engine) isSuspended() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.suspended
}

// detachLoop keeps Set from using the event loop.
func (e *Engine) detachLoop(l *eventLoop) {
	e.mu.Lock()
	defer e.mu.Unlock()
	l.Flush()
	e.loop = nil
}

// releaseAll requests the removal of all addresses, even if the event loop has failed.
func (e *Engine) releaseAll() {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, inst := range e.instances {
		if inst.router != nil {
			w := *inst.router.desired.Load()
			w.active = false
			inst.router.desired.Store(&w)
		}
	}
}

// reset discards the state of one Run.
func (e *Engine) reset() {
	e.mu.Lock()
	defer e.mu.Unlock()

	for _, inst := range e.instances {
		inst.router, inst.current = nil, nil
		inst.holdUntil = time.Time{}
		inst.holdEnded = false
	}

	for on, p := range e.ports {
		if err := p.close(); err != nil {
			e.Log.Warn("unable to close the VRRP socket", "interface", on.iface, "error", err)
		}
		delete(e.ports, on)
	}

	for on, i := range e.monitoredInterfaces {
		e.stopListening(on, i.announcements)
	}
	e.monitoredInterfaces = map[interfaceFamily]monitoredInterface{}

	for _, links := range []map[string]*linkUp{e.links, e.listening} {
		for _, l := range links {
			l.giveUp()
		}
		clear(links)
	}

	e.liveLoop.set(nil)
	e.receiver = nil
	e.reconciler = nil
	e.prepared = nil
	e.suspended = false
}
