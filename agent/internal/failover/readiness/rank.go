package readiness

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// standing is a director's place in the ranking for some VIPs that move together.
type standing struct {
	name string
	// member has no instance for an anycast address.
	member
	serving.Shortfall
	// active means that the director gets traffic, and eligible that it could be given the traffic now.
	active, eligible bool
	// demoted means that an eligible director lacks less, and its trackers do no worse. With yield_on, it is enough that
	// it does better by one of the yieldFacts.
	demoted bool
}

// ranking lists the reachable directors that have some VIPs, the best first. The order does not depend on who holds them.
type ranking struct {
	vips      []netip.Addr
	standings []standing
}

// rank returns the ranking for one of this director's VRRP instances, with its sync group, or for an anycast address.
func (f facts) rank(object spec.Subject) (r ranking) {
	cluster := f.cluster()
	r.vips = serving.VIPsOf(f.own, object)
	if f.shortfall == nil {
		f.shortfall = cluster.Shortfalls()
	}

	for name, snapshot := range cluster {
		var s standing
		var found bool
		if object.Kind == spec.KindVRRPInstance {
			s, found = standingInVRRP(snapshot, object.Name, f.own.VRRPInstances[object.Name].Spec)
		} else {
			s, found = standingInBGP(snapshot, r.vips)
		}
		if found {
			s.name = name
			s.Shortfall = f.shortfall(name, r.vips)
			r.standings = append(r.standings, s)
		}
	}

	for i, s := range r.standings {
		r.standings[i].demoted = slices.ContainsFunc(r.standings, s.isDemotedBy)
	}
	slices.SortFunc(r.standings, compareStandings)

	return r
}

// compareStandings sorts the better director first. The name in a snapshot breaks a tie before the key in the cluster does,
// because each director has itself under the key self.
func compareStandings(a, b standing) int {
	return cmp.Or(
		cmp.Compare(a.demotion(), b.demotion()),
		cmp.Compare(b.Status.EffectivePriority, a.Status.EffectivePriority),
		cmp.Compare(a.director.Name, b.director.Name),
		cmp.Compare(a.name, b.name),
	)
}

func standingInVRRP(s *spec.Snapshot, name string, v spec.VRRPInstance) (standing, bool) {
	m, found := memberOf(s, name, v)
	active := m.Status.State == spec.InstanceActive
	wouldTakeOver := m.Status.State == spec.InstanceBackup && !m.Status.Failover

	return standing{member: m, active: active, eligible: active || wouldTakeOver}, found
}

func standingInBGP(s *spec.Snapshot, vips []netip.Addr) (_ standing, found bool) {
	if s == nil {
		return standing{}, false
	}

	for _, a := range s.AnycastAddresses {
		if overlap(a.Spec.Addresses, vips) {
			active := a.Status.State == spec.AnycastAdvertised && !a.Status.Failover
			return standing{member: member{director: s}, active: active, eligible: active}, true
		}
	}
	return standing{}, false
}

func (s standing) isDemotedBy(other standing) bool {
	if !other.eligible {
		return false
	}
	if s.reasonToYield(other.member).harm != noHarm {
		return true
	}

	// The other director would give the VIPs back.
	if other.reasonToYield(s.member).harm > serviceImpaired {
		return false
	}
	return other.Severity() < s.Severity() && !other.failsUnlike(s.member)
}

// demotion is 0 for all directors that are not demoted, so that their priorities order them.
func (s standing) demotion() int {
	if s.demoted {
		return 1 + s.Severity()
	}
	return 0
}

// own returns this director's standing.
func (r ranking) own() (_ standing, found bool) {
	i := slices.IndexFunc(r.standings, func(s standing) bool { return s.name == self })
	if i < 0 {
		return standing{}, false
	}
	return r.standings[i], true
}

// others returns the other directors that match, the best first.
func (r ranking) others(match func(standing) bool) []standing {
	return slices.DeleteFunc(slices.Clone(r.standings), func(s standing) bool { return s.name == self || !match(s) })
}

// holders returns the other directors that get traffic, the best first.
func (r ranking) holders() []standing {
	return r.others(func(s standing) bool { return s.active })
}

// rescue returns a service that one director would restore by taking over from all of some others, and how long their checks
// may take to notice a recovery that it happened to see first.
func (r ranking) rescue(by standing, from ...standing) (service string, settle time.Duration) {
	for _, holder := range from {
		service = serving.Rescued(holder.director, by.director, r.vips)
		if service == "" {
			return "", 0
		}
		settle = max(settle, recoveryTime(holder.director.VirtualServers[service]))
	}

	return service, min(settle, maxUncertain)
}
