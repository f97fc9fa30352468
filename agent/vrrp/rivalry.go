package vrrp

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// rivalry notices that another router was active beside this one for a while, as after a network was divided, and has
// yielded. Hooks are then told once more that this one is active: the other's may have moved what belongs to the role,
// such as an address at a cloud provider. The zero value is ready.
type rivalry struct {
	active bool
	since  time.Duration // when this router became active
	// ends is when the other router counts as gone, unless it is heard again. 0: there is none.
	ends time.Duration
}

// step is called with each event and the state after it. It reports whether a rivalry has ended. That is no earlier than
// hookTimeout after the other router's last advert, because its hook may still be running.
func (r *rivalry) step(now time.Duration, ev election.Event, state spec.InstanceState, interval, hookTimeout time.Duration) bool {
	if active := state == spec.InstanceActive; active != r.active {
		*r = rivalry{active: active, since: now}
		return false
	}
	// A router that was just preempted sends a last advert, and its hooks run before ours.
	if a, heard := ev.(election.Advert); heard && r.active && now-r.since > interval {
		r.ends = now + 2*max(a.Interval, interval) + hookTimeout
		return false
	}
	if r.ends == 0 || now < r.ends {
		return false
	}
	r.ends = 0
	return r.active
}

// longestHookTimeout returns how long the hooks for the active role may take. The other router is taken to have the same.
func longestHookTimeout(hooks map[string]spec.Hook) (longest time.Duration) {
	for _, h := range hooks {
		if len(h.States) == 0 || slices.Contains(h.States, string(spec.InstanceActive)) {
			longest = max(longest, h.Timeout.Std())
		}
	}
	return longest
}
