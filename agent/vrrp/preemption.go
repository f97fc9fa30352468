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
	inst, ok := e.instances[name]
	if !ok || inst.router == nil || e.loop == nil || e.suspended {
		return
	}
	l, r := e.loop, inst.router
	l.Post(func() {
		if reason != "" && r.unready == "" && r.machine.AwaitsPermit() {
			l.log(logEntry{log: r.log(), level: slog.LevelInfo, message: "preemption waits", attrs: []slog.Attr{slog.String("reason", reason)}})
		}
		if r.unready = ""; reason != "" {
			r.unready = "not ready to preempt: " + reason
		}
		r.step(l, l.Now(), election.Permit{Granted: reason == ""})
	})
}

// notePreemption publishes whether the state machine waits for a permit.
func (r *virtualRouter) notePreemption(now time.Duration) {
	switch {
	case !r.machine.AwaitsPermit():
		r.unready = ""
		r.preemptingSince.Store(0)
	case r.preemptingSince.CompareAndSwap(0, int64(now)) && r.onPreempting != nil:
		r.onPreempting()
	}
}
