package readiness

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// maxUncertain bounds the wait when the director cannot tell whether its peer does better.
	maxUncertain = time.Minute
	// maxBusy bounds the wait for work that is making progress.
	maxBusy = 10 * time.Minute
	// peerSearch is enough to hear a peer's agent, or to see that the firewall drops its messages.
	peerSearch = connsync.Discovery + 700*time.Millisecond
	// self is this director's key in a serving.Cluster. No director has an empty name.
	self = ""
)

// facts are the input of one round of answers.
type facts struct {
	filling     bool
	connections connsync.State
	own         *spec.Snapshot
	others      serving.Cluster
}

// obstacle returns why an instance may not preempt yet, or "".
func (f facts) obstacle(instance string, waited time.Duration) string {
	own, others := f.own, f.others
	v, exists := own.VRRPInstances[instance]
	if !exists {
		return "the instance is being changed"
	}
	holder := holderOf(others, v.Spec)
	if holder != nil && bestPriority(*holder) >= bestPriority(v.Spec) {
		return "" // its trackers fail
	}
	var services string
	if holder != nil {
		services = compare(own, others, instance, waited)
	} else {
		services = recovering(own, instance, waited)
	}
	return cmp.Or(f.unfinished(waited), services)
}

func (f facts) unfinished(waited time.Duration) string {
	switch c := f.connections; {
	case c.BlockedIn:
		return "this director's firewall drops connection sync, so open connections would break"
	case waited >= maxBusy:
	case f.filling:
		return "an apply is still adding this director's services"
	case c.Learning, c.Alone && waited < peerSearch:
		return "this director is learning the open connections"
	}
	return ""
}

// holderOf returns the instance of another director that is active for one of v's addresses, or nil.
func holderOf(others serving.Cluster, v spec.VRRPInstance) *spec.VRRPInstance {
	for _, s := range others {
		if s == nil {
			continue
		}
		for _, other := range s.VRRPInstances {
			if other.Status.State == spec.InstanceActive && other.Spec.VirtualRouterID == v.VirtualRouterID &&
				spec.SameVirtualRouter(addressesOf(v), addressesOf(other.Spec)) {
				return &other.Spec
			}
		}
	}
	return nil
}

func addressesOf(v spec.VRRPInstance) (all []netip.Addr) {
	for _, prefixes := range v.AddressesOn() {
		for _, p := range prefixes {
			all = append(all, p.Addr())
		}
	}
	slices.SortFunc(all, netip.Addr.Compare)
	return all
}

// bestPriority returns an instance's priority with all trackers in its favor.
func bestPriority(v spec.VRRPInstance) int {
	priority := v.Priority
	for _, tracks := range []map[string]spec.Track{v.TrackScripts, v.TrackInterfaces, v.TrackVirtualServers} {
		for _, t := range tracks {
			priority += max(t.PriorityChange(true), t.PriorityChange(false))
		}
	}
	return priority
}

// compare returns what the holder serves and this director cannot.
func compare(own *spec.Snapshot, others serving.Cluster, instance string, waited time.Duration) string {
	// The reason of a backup is this very answer.
	blank := *own
	blank.VRRPInstances = maps.Clone(own.VRRPInstances)
	v := blank.VRRPInstances[instance]
	v.Status = spec.VRRPInstanceState{State: spec.InstanceBackup}
	blank.VRRPInstances[instance] = v
	cluster := maps.Clone(others)
	cluster[self] = &blank
	for _, vip := range addressesOf(v.Spec) {
		if ready := cluster.Ready(self, vip); ready.Verdict == serving.No || ready.Verdict == serving.Unknown && waited < maxUncertain {
			return ready.Detail
		}
	}
	return ""
}

// recovering returns a service whose checks have not had the time to pass since the active router was first heard. They
// fail as long as the link is down, and the active router may be serving.
func recovering(own *spec.Snapshot, instance string, waited time.Duration) string {
	vips := addressesOf(own.VRRPInstances[instance].Spec)
	for _, name := range slices.Sorted(maps.Keys(own.VirtualServers)) {
		service := own.VirtualServers[name]
		if v := service.Spec; v.FirewallMark == 0 && v.Follow != instance && !slices.Contains(vips, v.Address) {
			continue
		}
		switch can := serving.CanServe(own, name); can.Reason {
		case serving.ChecksFail, serving.ChecksPending, serving.FailOpen, serving.BackupServers, serving.SorryServer:
			if waited < min(recoveryTime(service), maxUncertain) {
				return fmt.Sprintf("virtual server %s: %s", name, can.Detail)
			}
		}
	}
	return ""
}

// recoveryTime returns how long the slowest server of a service takes to become healthy.
func recoveryTime(service spec.VirtualServerSnapshot) (longest time.Duration) {
	for _, server := range service.RealServers {
		if c := service.Spec.Resolve(server.Spec).HealthCheck; c != nil {
			longest = max(longest, time.Duration(c.Rise)*c.Interval.Std()+c.Timeout.Std())
		}
	}
	return longest
}
