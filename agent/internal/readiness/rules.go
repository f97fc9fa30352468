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
	// lasted records that a condition is true now, and returns for how long it has been.
	lasted func(condition) time.Duration
}

func (f facts) cluster() serving.Cluster {
	cluster := serving.Cluster{self: f.own}
	maps.Copy(cluster, f.others)
	return cluster
}

// obstacle returns why an instance may not preempt yet, or "".
func (f facts) obstacle(instance string, waited time.Duration) string {
	v, exists := f.own.VRRPInstances[instance]
	_, readable := holderOf(f.others, v.Spec)
	switch {
	case !exists:
		return "the instance is being changed"
	case f.holderIsFailing(instance):
		return ""
	case !readable:
		if f.connections.BlockedIn && f.lasted(condition{candidate: spec.KindVRRPInstance.Named(instance)}) >= maxUncertain {
			f.connections = connsync.State{} // the holder may be failing, and waiting does not open the firewall
		}
		return cmp.Or(f.unsynced(waited), f.filling(waited), f.recovering(instance, waited))
	}
	// The reason of a backup is this very answer.
	own := *f.own
	own.VRRPInstances, v.Status = maps.Clone(own.VRRPInstances), spec.VRRPInstanceState{State: spec.InstanceBackup}
	own.VRRPInstances[instance], f.own = v, &own
	return cmp.Or(f.unsynced(waited), f.compare(v.Spec.VIPs(), waited))
}

// holderIsFailing reports whether clients are better off on this director, however unready it is.
func (f facts) holderIsFailing(instance string) bool {
	own := member{f.own, f.own.VRRPInstances[instance]}
	holder, found := holderOf(f.others, own.Spec)
	// A holder that would otherwise outrank this director has lost priority, even if its snapshot does not show it yet.
	return found && (holder.bestPriority() >= own.bestPriority() || holder.failsUnlike(own) ||
		f.endsOutage(spec.KindVRRPInstance.Named(instance), own.vips(), holder.director))
}

// endsOutage reports whether this director can serve a service that no holder can. The holders first get the time to
// notice a recovery that this director happened to see earlier.
func (f facts) endsOutage(candidate spec.Subject, vips []netip.Addr, holders ...*spec.Snapshot) bool {
	service := serving.Rescued(holders[0], f.own, vips)
	if service == "" || slices.ContainsFunc(holders[1:], func(s *spec.Snapshot) bool { return serving.Rescued(s, f.own, vips) == "" }) {
		return false
	}
	return f.lasted(condition{candidate, service}) >= min(recoveryTime(holders[0].VirtualServers[service]), maxUncertain)
}

// announcementObstacle returns why an anycast address may not have its first announcement yet, or "".
func (f facts) announcementObstacle(name string, waited time.Duration) string {
	v := f.own.AnycastAddresses[name]
	var holders []*spec.Snapshot
	unknown := false
	for _, director := range slices.Sorted(maps.Keys(f.others)) {
		s := f.others[director]
		if s == nil {
			unknown = true
			continue
		}
		for _, other := range s.AnycastAddresses {
			if other.Status.State == spec.AnycastAdvertised && overlap(other.Spec.Addresses, v.Spec.Addresses) {
				holders = append(holders, s)
			}
		}
	}
	switch {
	case holders == nil && unknown:
		return f.filling(waited)
	case holders == nil, f.endsOutage(spec.KindAnycastAddress.Named(name), v.Spec.Addresses, holders...):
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
		all = append(all, v.Spec.VIPs()...)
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

// compare returns what the holders of some VIPs have or serve, and this director does not.
func (f facts) compare(vips []netip.Addr, waited time.Duration) string {
	cluster := f.cluster()
	for _, vip := range vips {
		if ready := cluster.Ready(self, vip); ready.Verdict == serving.No || ready.Verdict == serving.Unknown && waited < maxUncertain {
			return ready.Detail
		}
		if server := f.unproven(vip); server != "" && waited < maxUncertain {
			return "real server " + server + " is in service here, but has not passed its health check"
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

// unproven returns serving.Unproven for any holder of a VIP.
func (f facts) unproven(vip netip.Addr) (server string) {
	for _, name := range slices.Sorted(maps.Keys(f.others)) {
		if s := f.others[name]; serving.Holds(s, vip) {
			server = cmp.Or(server, serving.Unproven(s, f.own, []netip.Addr{vip}))
		}
	}
	return server
}

// recovering returns a service whose checks have not had the time to pass since the active router was first heard. They
// fail as long as the link is down, and the active router may be serving. It also returns a service that a slow first apply
// has not given a server yet.
func (f facts) recovering(instance string, waited time.Duration) string {
	own := f.own
	vips := own.VRRPInstances[instance].Spec.VIPs()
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
