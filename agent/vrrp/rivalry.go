package vrrp

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// rivalry detects the end of a split brain: another router was active at the same time, for example during a network
// partition, and has yielded. The hooks for the active state then run again, because the other router's hooks may have
// moved a resource such as a cloud provider's address. The zero value is ready to use.
type rivalry struct {
	active bool
	since  time.Duration // when this router became active
	// expires is when the other router is considered gone unless it sends another advert, or 0 if there is no such router.
	expires time.Duration
}

// step is called with each event and the state after it. It reports whether a split brain has ended. That is no earlier
// than hookTimeout after the other router's last advert, because its hook may still be running.
func (r *rivalry) step(now time.Duration, ev election.Event, state spec.InstanceState, interval, hookTimeout time.Duration) bool {
	if active := state == spec.InstanceActive; active != r.active {
		*r = rivalry{active: active, since: now}
		return false
	}

	// A router that was just preempted sends a last advert, and its hooks run before ours.
	a, isAdvert := ev.(election.Advert)
	established := r.active && now-r.since > interval
	if isAdvert && established {
		r.expires = now + 2*max(a.Interval, interval) + hookTimeout
		return false
	}

	if r.expires == 0 || now < r.expires {
		return false
	}
	r.expires = 0
	return r.active
}

// longestHookTimeout returns how long the hooks for the active role may take. The other router is assumed to have the same
// hooks.
func longestHookTimeout(hooks map[string]spec.Hook) (longest time.Duration) {
	for _, h := range hooks {
		if len(h.States) == 0 || slices.Contains(h.States, string(spec.InstanceActive)) {
			longest = max(longest, h.Timeout.Std())
		}
	}
	return longest
}
