package vrrp

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// plannedWriteTime is how long the active director may take to store and apply a priority that it has announced.
const plannedWriteTime = 15 * time.Second

// plannedPriority is the lowest priority that an edit explains in the active router's adverts. The zero value has expired.
type plannedPriority struct {
	lowest int
	until  time.Duration
}

// LoweredPriority returns the effective priority that an active instance would get from another configured one, if that is lower
// than now.
func (e *Engine) LoweredPriority(name string, configured int) (effective int, isLower bool) {
	e.mu.Lock()
	defer e.mu.Unlock()

	inst := e.instances[name]
	if inst == nil || inst.state().State != spec.InstanceActive {
		return 0, false
	}

	effective = int(EffectivePriority(configured, e.trackResults(inst)))
	return effective, effective < inst.state().EffectivePriority
}

// ExpectPriority tells an instance and its sync group that an edit is about to lower the active router's priority. The
// preemption then waits for SetReadiness. A drop below that priority still counts as a failure.
func (e *Engine) ExpectPriority(name string, priority int) {
	l, routers, _ := e.running(name)
	if len(routers) == 0 {
		return
	}

	l.Post(func() {
		for _, r := range routers {
			r.expectPriority(l.Now(), priority)
		}
	})
	l.Flush()
}

func (r *virtualRouter) expectPriority(now time.Duration, priority int) {
	// One apply may lower several members of a sync group, which all advertise the lowest priority.
	if now < r.planned.until {
		priority = min(priority, r.planned.lowest)
	}

	p := r.machine.Parameters()
	r.planned = plannedPriority{lowest: priority, until: now + plannedWriteTime + p.ActiveDownInterval(p.Interval)}
}

// markPlanned marks an advert whose priority an edit explains. The expectation ends once the edit has arrived.
func (r *virtualRouter) markPlanned(now time.Duration, ev election.Event) election.Event {
	advert, isAdvert := ev.(election.Advert)
	if !isAdvert || now >= r.planned.until {
		return ev
	}

	priority, lowest := int(advert.Priority), r.planned.lowest
	if priority <= lowest {
		r.planned = plannedPriority{}
	}
	if priority < lowest {
		return ev
	}
	return election.PlannedAdvert{Advert: advert}
}
