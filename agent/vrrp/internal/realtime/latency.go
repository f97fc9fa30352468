package realtime

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// WakeupInterval is the longest time between two measurements. At the default advertisement interval, it costs an active
	// director no wakeup.
	WakeupInterval = time.Second
	latencySlot    = 10 * time.Second
	latencyWindow  = 5 * time.Minute
)

// WakeupLatency measures how late the kernel wakes a thread like the event loop. It shows whether adverts would be on time,
// also while there is no active instance.
type WakeupLatency struct {
	// Collect, if set, returns when the measuring thread has called Observe recently.
	Collect func()
	recent  recentLatency
}

// Observe records a measurement without blocking. Only one thread may call it.
func (p *WakeupLatency) Observe(late time.Duration) { p.recent.observe(rawsys.BootTime(), late) }

// Worst returns the greatest latency of the last five minutes, or 0 before the first measurement.
func (p *WakeupLatency) Worst() time.Duration {
	if p.Collect != nil {
		p.Collect()
	}
	return p.recent.worst(rawsys.BootTime())
}

// IntervalWarnings reports an advertisement interval that is too short for this host. Other routers take over when an
// advert is two intervals late. The warning begins at one interval, to leave room for more load.
func (p *WakeupLatency) IntervalWarnings(v spec.VRRPInstance) spec.Warnings {
	return latencyWarnings(v, p.Worst())
}

func latencyWarnings(v spec.VRRPInstance, late time.Duration) spec.Warnings {
	interval := v.AdvertisementInterval.Std()
	if late < interval {
		return nil
	}

	return spec.Warnings{{
		Code:    spec.WarningIntervalTooShort,
		Pointer: "/advertisement_interval",
		Message: fmt.Sprintf(
			"this director has woken up as much as %s late in the last %s, and other directors take over after three intervals without an advert: under such load, unwanted failovers are possible at %s",
			late.Round(100*time.Microsecond), spec.Duration(latencyWindow), v.AdvertisementInterval,
		),
		Fix: "use at least " + spec.Duration(roundIntervalAbove(late)).String(),
	}}
}

// roundIntervalAbove returns the first of 10 ms, 20 ms, 50 ms, 100 ms and so on that is longer than d.
func roundIntervalAbove(d time.Duration) time.Duration {
	for decade := 10 * time.Millisecond; ; decade *= 10 {
		for _, interval := range []time.Duration{decade, 2 * decade, 5 * decade} {
			if interval > d {
				return interval
			}
		}
	}
}

// recentLatency is the maximum over a sliding window. It forgets whole slots.
type recentLatency struct {
	slots [latencyWindow / latencySlot]struct {
		of    atomic.Int64 // the beginning of the slot
		worst atomic.Int64
	}
}

func (j *recentLatency) observe(at, late time.Duration) {
	of := at.Truncate(latencySlot)
	slot := &j.slots[of/latencySlot%time.Duration(len(j.slots))]
	if slot.of.Load() != int64(of) {
		// The maximum is reset first, or a reader would take the old value for a recent one.
		slot.worst.Store(0)
		slot.of.Store(int64(of))
	}
	slot.worst.Store(max(slot.worst.Load(), int64(late)))
}

func (j *recentLatency) worst(now time.Duration) (worst time.Duration) {
	for i := range j.slots {
		if slot := &j.slots[i]; now-time.Duration(slot.of.Load()) <= latencyWindow {
			worst = max(worst, time.Duration(slot.worst.Load()))
		}
	}
	return worst
}
