package vrrp

import (
	"log/slog"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
)

// Preempting returns the instances that need SetReadiness to preempt, and how long each has waited.
func (e *Engine) Preempting() map[string]time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()

	all := map[string]time.Duration{}
	for name, inst := range e.instances {
		if inst.router == nil {
			continue
		}
		if since := inst.router.preemptingSince.Load(); since != 0 {
			all[name] = e.scheduler.Now() - time.Duration(since)
		}
	}
	return all
}

// SetReadiness records why a preempting instance has to wait. An empty reason lets it take over. The value applies until
// the next call, or until the instance stops preempting.
func (e *Engine) SetReadiness(name, reason string) {
	e.mu.Lock()
	defer e.mu.Unlock()

	l, r := e.liveRouter(name)
	if r != nil {
		l.Post(func() { r.setReadiness(l, reason) })
	}
}

// setReadiness is called on the event loop.
func (r *virtualRouter) setReadiness(l *eventLoop, reason string) {
	ready := reason == ""
	beginsToWait := !ready && r.unready == "" && r.machine.AwaitsPermit()
	if beginsToWait {
		l.log(logEntry{
			log:     r.log(),
			level:   slog.LevelInfo,
			message: "preemption waits",
			attrs:   []slog.Attr{slog.String("reason", reason)},
		})
	}

	r.unready = ""
	if !ready {
		r.unready = "not ready to preempt: " + reason
	}
	r.step(l, l.Now(), election.Permit{Granted: ready})
}

// notePreemption publishes whether the state machine waits for a permit.
func (r *virtualRouter) notePreemption(now time.Duration) {
	if !r.machine.AwaitsPermit() {
		r.unready = ""
		r.preemptingSince.Store(0)
		return
	}

	begins := r.preemptingSince.CompareAndSwap(0, int64(now))
	if begins && r.onPreempting != nil {
		r.onPreempting()
	}
}
