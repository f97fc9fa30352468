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
	// fillPause is the silence after which an apply to an empty director counts as finished, if nothing shows otherwise.
	fillPause = 3 * time.Second
	// peerSearch is enough to hear a peer's agent, or to see that the firewall drops its messages.
	peerSearch = connsync.Discovery + 700*time.Millisecond
	// self is this director's key in a serving.Cluster. No director has an empty name.
	self = ""
)

// facts are the input of one round of answers.
type facts struct {
	// sinceFilled is the time since the last write of the first apply to this director.
	sinceFilled time.Duration
	connections connsync.State
	own         *spec.Snapshot
	others      serving.Cluster
}

func (f facts) cluster() serving.Cluster {
	cluster := serving.Cluster{self: f.own}
	maps.Copy(cluster, f.others)
	return cluster
}

// obstacle returns why an instance may not preempt yet, or "".
func (f facts) obstacle(instance string, waited time.Duration) string {
	v, exists := f.own.VRRPInstances[instance]
	switch {
	case !exists:
		return "the instance is being changed"
	case f.holderIsFailing(instance):
		return ""
	case holderOf(f.others, v.Spec) == nil:
		return cmp.Or(f.unsynced(waited), f.filling(waited), f.recovering(instance, waited))
	}
	// The reason of a backup is this very answer.
	own := *f.own
	own.VRRPInstances, v.Status = maps.Clone(own.VRRPInstances), spec.VRRPInstanceState{State: spec.InstanceBackup}
	own.VRRPInstances[instance], f.own = v, &own
	return cmp.Or(f.unsynced(waited), f.compare(addressesOf(v.Spec), waited))
}

// holderIsFailing reports whether the active director has lost priority to its trackers.
func (f facts) holderIsFailing(instance string) bool {
	v := f.own.VRRPInstances[instance].Spec
	holder := holderOf(f.others, v)
	return holder != nil && bestPriority(*holder) >= bestPriority(v)
}

// announcementObstacle returns why an anycast address may not have its first announcement yet, or "".
func (f facts) announcementObstacle(name string, waited time.Duration) string {
	v := f.own.AnycastAddresses[name]
	held, unknown := false, false
	for _, s := range f.others {
		if s == nil {
			unknown = true
			continue
		}
		for _, other := range s.AnycastAddresses {
			held = held || other.Status.State == spec.AnycastAdvertised && overlap(other.Spec.Addresses, v.Spec.Addresses)
		}
	}
	switch {
	case !held && unknown:
		return f.filling(waited)
	case !held:
		return ""
	}
	// Judge it as if it announced. Otherwise this very wait would be the reason.
	own := *f.own
	own.AnycastAddresses, v.Status = maps.Clone(own.AnycastAddresses), spec.AnycastAddressState{State: spec.AnycastAdvertised}
	own.AnycastAddresses[name], f.own = v, &own
	// Its connections do not depend on sync: all directors hash them to the same server.
	own.WarningFields = spec.WarningFields{}
	return f.compare(v.Spec.Addresses, waited)
}

// unsynced returns why this director lacks the open connections, or "".
func (f facts) unsynced(waited time.Duration) string {
	c := f.connections
	switch silent := f.silentPeer(); {
	case c.BlockedIn:
		return "this director's firewall drops connection sync, so open connections would break"
	case waited < maxBusy && c.Learning, c.Alone && waited < peerSearch:
		return "this director is learning the open connections"
	case silent != "":
		return fmt.Sprintf("the connection sync of director %s does not arrive, so open connections would break", silent)
	}
	return ""
}

// silentPeer returns a director that shares a VIP and the sync group with this one, if no agent is heard there.
func (f facts) silentPeer() string {
	if !f.connections.Alone || f.own.IPVSSettings == nil || f.own.IPVSSettings.Spec.ConnectionSync == nil {
		return ""
	}
	own := f.own.IPVSSettings.Spec.ConnectionSync
	for _, name := range slices.Sorted(maps.Keys(f.others)) {
		s := f.others[name]
		if s == nil || s.MissedChanges == nil || s.IPVSSettings == nil { // an older agent sends no hello
			continue
		}
		if v := s.IPVSSettings.Spec.ConnectionSync; v != nil && v.Group == own.Group && v.Port == own.Port && v.SyncID == own.SyncID &&
			overlap(vipsOf(s), vipsOf(f.own)) {
			return name
		}
	}
	return ""
}

func overlap(a, b []netip.Addr) bool {
	return slices.ContainsFunc(a, func(address netip.Addr) bool { return slices.Contains(b, address) })
}

func vipsOf(s *spec.Snapshot) (all []netip.Addr) {
	for _, v := range s.VRRPInstances {
		all = append(all, addressesOf(v.Spec)...)
	}
	for _, v := range s.AnycastAddresses {
		all = append(all, v.Spec.Addresses...)
	}
	return all
}

// filling is the rule for a first apply while the holder cannot be read.
func (f facts) filling(waited time.Duration) string {
	if f.sinceFilled < fillPause && waited < maxBusy {
		return "an apply is still adding this director's services"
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

// compare returns what the holders of some VIPs have or serve, and this director does not.
func (f facts) compare(vips []netip.Addr, waited time.Duration) string {
	cluster := f.cluster()
	for _, vip := range vips {
		if ready := cluster.Ready(self, vip); ready.Verdict == serving.No || ready.Verdict == serving.Unknown && waited < maxUncertain {
			return ready.Detail
		}
		if f.sinceFilled >= maxBusy {
			continue
		}
		if gap := cluster.Gap(self, vip); gap.What != "" && (!gap.Intended || f.sinceFilled < fillPause) {
			return "no apply has added " + gap.What + " here yet"
		}
	}
	return ""
}

// recovering returns a service whose checks have not had the time to pass since the active router was first heard. They
// fail as long as the link is down, and the active router may be serving. It also returns a service that a slow first apply
// has not given a server yet.
func (f facts) recovering(instance string, waited time.Duration) string {
	own := f.own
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
		if len(service.RealServers) == 0 && f.sinceFilled < maxUncertain && waited < maxBusy {
			return "no apply has added a real server to virtual server " + name + " here yet"
		}
	}
	return ""
}

// recoveryTime returns how long the slowest server of a service takes to become healthy.
func recoveryTime(service spec.VirtualServerSnapshot) (longest time.Duration) {
	for _, server := range service.RealServers {
		if c := service.Spec.Resolve(server.Spec).HealthCheck; c != nil {
			longest = max(longest, c.RecoveryTime())
		}
	}
	return longest
}
