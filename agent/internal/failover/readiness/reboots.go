package readiness

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has what a rebooting host needs to know about its partners. docs/decisions/drain.md has the design.

// rebootLasts is for how long a partner that was seen to reboot is expected back.
const rebootLasts = 5 * time.Minute

// reboots remembers the partners' reboots, because a host that is down cannot report that it will return.
type reboots struct {
	mu sync.Mutex
	// seen is when a director last reported a reboot, for each of its instances.
	seen map[rebootingInstance]time.Time
}

type rebootingInstance struct{ director, instance string }

func (r *reboots) observe(others serving.Cluster) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.seen == nil {
		r.seen = map[rebootingInstance]time.Time{}
	}
	for director, s := range others {
		if s == nil {
			continue
		}
		for instance, v := range s.VRRPInstances {
			key := rebootingInstance{director, instance}
			switch {
			case v.Status.Reboot != "":
				r.seen[key] = time.Now()
			case v.Status.ShuttingDown, v.Status.State == spec.InstanceActive:
				delete(r.seen, key) // it is powering off, or is back
			}
		}
	}
}

func (r *reboots) expectsReturn(instance string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	for key, seen := range r.seen {
		if key.instance == instance && time.Since(seen) < rebootLasts {
			return true
		}
	}
	return false
}

// ExpectsPartner reports whether another member of an instance was recently seen to reboot.
func (g *Gate) ExpectsPartner(instance string) bool { return g.reboots.expectsReturn(instance) }

// HasSuccessor reports whether a shutdown could drain an instance to a director that responds.
func (g *Gate) HasSuccessor(ctx context.Context, instance string) bool {
	hasSuccessor := func(f facts) bool { return f.request(instance, rules.Shutdown).isDue() }
	return hasSuccessor(g.until(hasSuccessor).facts(ctx))
}

// RebootReview is what the partners need from this director while its reboot waits.
type RebootReview struct {
	// AwaitedBy is a director whose own reboot waits for this one to return, or "".
	AwaitedBy string
	// Rescues has the instances whose failing holder does not yield, so that this director has to preempt it.
	Rescues []string
}

// ReviewReboot reads the partners of a rebooting director.
func (g *Gate) ReviewReboot(ctx context.Context) RebootReview { return g.facts(ctx).reviewReboot() }

func (f facts) reviewReboot() (review RebootReview) {
	for name, own := range f.own.VRRPInstances {
		holders := f.activeElsewhere(name)
		for _, holder := range holders {
			// If each holds VIPs that the other one should take, their names decide which goes first.
			goesFirst := own.Status.Reboot != spec.RebootServing || f.own.Name <= holder.Director.Name
			if holder.Status.Reboot == spec.RebootServing && goesFirst {
				review.AwaitedBy = holder.Director.Name
			}
		}

		if own.Status.Failover && slices.ContainsFunc(holders, failsWithoutYielding) {
			review.Rescues = append(review.Rescues, name)
		}
	}
	return review
}

func failsWithoutYielding(holder rules.Member) bool {
	fails := holder.HasStopped() || holder.MayBeOverloaded()
	return fails && !holder.SeeksSuccessor()
}
