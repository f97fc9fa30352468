package vrrp

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
)

// Lateness is a histogram of how late adverts were sent.
type Lateness = realtime.Lateness

// WakeupLatency measures how late the kernel wakes a real-time thread.
type WakeupLatency = realtime.WakeupLatency

// Lateness returns how late adverts were sent since NewEngine.
func (e *Engine) Lateness() Lateness {
	e.collectTimings()
	return e.lateness.Snapshot()
}

// maxTimingAge is how stale the lateness and the wakeup latency may be. Each wakeup exposes the event loop to Go's
// scheduler, so a busy API must not wake it more often.
const maxTimingAge = time.Second

// collectTimings has the event loop publish what it has measured in its current sleep.
func (e *Engine) collectTimings() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.loop != nil && time.Since(e.collected) >= maxTimingAge {
		e.loop.Flush()
		e.collected = time.Now()
	}
}
