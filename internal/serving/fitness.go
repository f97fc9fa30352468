package serving

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file decides whether a director is fit for some VIPs, compared with another one. The agent's ranking and the
// provider both use it. docs/decisions/readiness.md has the design.

// Ready reports whether a director could take the traffic of a VIP without loss. It must be able to replace each present
// holder, for all VIPs that move with this one. Whatever the state of the holders, it must also be current and eligible,
// and its own programs must work. With VRRP, snapshots do not show the progress of connection sync.
func (c Cluster) Ready(director string, vip netip.Addr) spec.Answer {
	s := c[director]
	if s == nil {
		return unreachable().On(director)
	}
	if !Manages(s, vip) {
		return lacksVIP().On(director)
	}

	vips := c.vipsMovingWith(vip)
	shortfallOf := c.Shortfalls()
	own := shortfallOf(director, vips)

	answer := c.current(director).And(own.prepared()).And(c.keepsWrites(director, vip))
	if best, holders := c.judge(CanServe).strongest(spec.VirtualServer{Address: vip}); best.carries() {
		for _, holder := range holders {
			answer = answer.And(own.CanReplace(shortfallOf(holder, vips)))
			answer = answer.And(c.keepsServices(director, holder, vips))
		}
	}

	return answer.And(positionOn(s, vip).eligibility()).On(director)
}

// keepsServices reports whether a director can serve each service of a holder, unless Terraform has destroyed it. A
// Shortfall distrusts everything that only a stale holder has, but the clients of such a service would still notice a move.
func (c Cluster) keepsServices(director, holder string, vips []netip.Addr) spec.Answer {
	j := c.judge(CanServe)
	missed := c.Missed(holder)

	for _, service := range ServicesOn(c[holder], vips) {
		destroyed := slices.ContainsFunc(missed, func(m spec.MissedChange) bool {
			return m.Deleted && m.Kind == spec.KindVirtualServer && m.Key == service
		})
		if why, lacks := j.lacks(director, holder, service); lacks && !destroyed {
			return why
		}
	}
	return yes()
}

// CanReplace reports whether the director could take a holder's traffic without loss. Unknown means that it may soon.
func (s Shortfall) CanReplace(holder Shortfall) spec.Answer {
	if lack := s.Trails(holder); lack.Verdict != "" {
		return lack
	}
	return s.prepared()
}

// prepared reports whether the director receives the open connections, and has its first check results.
func (s Shortfall) prepared() spec.Answer {
	if problem := SyncProblem(s.snapshot); problem != "" {
		return no(SyncBlocked, problem)
	}
	if Unchecked(s.snapshot, s.OnVIPs) {
		return unknown(ChecksPending, "its first health checks have not finished")
	}
	return yes()
}

// Trails returns what the director lacks and another one does not, or the zero value. A definite answer comes first.
func (s Shortfall) Trails(other Shortfall) (worst spec.Answer) {
	if s.Outdated != "" && other.Outdated == "" {
		return no(Stale, s.Outdated)
	}
	if s.FailedTakeover != "" && other.FailedTakeover == "" {
		return takeoverFailed(s.FailedTakeover)
	}

	for _, name := range slices.Sorted(maps.Keys(s.Services)) {
		if _, shared := other.Services[name]; !shared && worst.Verdict != spec.VerdictNo {
			worst = s.Services[name]
		}
	}
	return worst
}

// Severity orders shortfalls, and is 0 for none. A service that is not served outweighs a failed takeover, which may
// have been repaired, and that outweighs a missed change.
func (s Shortfall) Severity() int {
	severity := 4 * len(s.Services)
	if s.FailedTakeover != "" {
		severity += 2
	}
	if s.Outdated != "" {
		severity++
	}
	return severity
}

// SyncGroup returns the instances of a director that move together with one of them, including that one.
func SyncGroup(s *spec.Snapshot, instance spec.VRRPInstance) (group []spec.VRRPInstance) {
	if instance.SyncGroup == "" {
		return []spec.VRRPInstance{instance}
	}

	for _, name := range s.SyncGroupMembers(instance.SyncGroup) {
		group = append(group, s.VRRPInstances[name].Spec)
	}
	return group
}

// RunningGroup is SyncGroup with the values that the director has derived.
func RunningGroup(s *spec.Snapshot, instance spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]) (group []spec.VRRPInstance) {
	if instance.Spec.SyncGroup == "" {
		return []spec.VRRPInstance{spec.Running(instance)}
	}

	for _, name := range s.SyncGroupMembers(instance.Spec.SyncGroup) {
		group = append(group, spec.Running(s.VRRPInstances[name]))
	}
	return group
}

// VIPsOf returns the VIPs that move with a director's anycast address, or with its VRRP instance and that one's sync group.
func VIPsOf(s *spec.Snapshot, object spec.Subject) (vips []netip.Addr) {
	if object.Kind == spec.KindAnycastAddress {
		return s.AnycastAddresses[object.Name].Spec.Addresses
	}

	for _, v := range SyncGroup(s, s.VRRPInstances[object.Name].Spec) {
		vips = append(vips, v.VIPs()...)
	}
	return vips
}

// vipsMovingWith returns a VIP, and those that a holder would give up together with it.
func (c Cluster) vipsMovingWith(vip netip.Addr) []netip.Addr {
	vips := []netip.Addr{vip}

	// Unrelated instances may have the same link-local address.
	if vip.IsLinkLocalUnicast() {
		return vips
	}

	for _, s := range c {
		if !Holds(s, vip) {
			continue
		}
		for name, instance := range s.VRRPInstances {
			if includes(instance.Spec, vip) {
				vips = append(vips, VIPsOf(s, spec.KindVRRPInstance.Named(name))...)
			}
		}
		for _, anycast := range s.AnycastAddresses {
			if slices.Contains(anycast.Spec.Addresses, vip) {
				vips = append(vips, anycast.Spec.Addresses...)
			}
		}
	}

	slices.SortFunc(vips, netip.Addr.Compare)
	return slices.Compact(vips)
}

// eligibility reports whether a director's role and its own programs allow it to take a VIP.
func (c position) eligibility() spec.Answer {
	switch {
	case c.role == ineligible, c.role == lastResort:
		return no(Ineligible, c.detail)
	case c.local.Verdict == spec.VerdictNo:
		return c.service()
	case c.failedTakeover.Verdict == spec.VerdictNo:
		return c.failedTakeover
	case c.waits():
		return unknown(Waiting, c.detail)
	}
	return yes()
}

func lacksVIP() spec.Answer {
	return no(NotConfigured, "no VRRP instance or anycast address has the VIP")
}
