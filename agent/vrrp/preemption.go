package vrrp

import (
	"log/slog"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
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
	e.decidePreemption(name, reason, election.Permit{Granted: reason == ""})
}

// VetoPreemption is SetReadiness for a reason that applies even if the active router's priority drops. Config.OnPreempting
// is called when that priority changes, so that the caller can decide again.
func (e *Engine) VetoPreemption(name, reason string) {
	e.decidePreemption(name, reason, election.Veto{})
}

func (e *Engine) decidePreemption(name, reason string, decision election.Event) {
	e.mu.Lock()
	defer e.mu.Unlock()

	l, r := e.liveRouter(name)
	if r != nil {
		l.Post(func() { r.setReadiness(l, reason, decision) })
	}
}

// setReadiness is called on the event loop.
func (r *virtualRouter) setReadiness(l *eventLoop, reason string, decision election.Event) {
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
		r.unready = spec.NotReadyToPreempt + reason
	}
	r.step(l, l.Now(), decision)
}

// notePreemption publishes whether the state machine waits for a permit.
func (r *virtualRouter) notePreemption(now time.Duration) {
	if !r.machine.AwaitsPermit() {
		r.unready = ""
		r.preemptingSince.Store(0)
		return
	}

	begins := r.preemptingSince.CompareAndSwap(0, int64(now))

	protected := r.machine.ProtectedPriority()
	vetoOutdated := protected != r.protectedPriority
	r.protectedPriority = protected

	needsDecision := begins || vetoOutdated
	if needsDecision && r.onPreempting != nil {
		r.onPreempting()
	}
}
