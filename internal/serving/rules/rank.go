package rules

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Standing is what the table knows about one director, for some VIPs that move together. The zero value is a director that
// cannot be read.
type Standing struct {
	// Name is the director's key in the cluster.
	Name string
	// Member has no instance for an anycast address.
	Member
	serving.Shortfall
	// Active means that the director gets traffic, and eligible that it could be given the traffic now.
	Active, eligible bool
	// Demoted means that an eligible director lacks less, and its trackers do no worse. With yield_on, it is enough that
	// it does better by one of the yieldFacts.
	Demoted bool

	object spec.Subject
	vips   []netip.Addr
}

// Ranking lists the reachable directors that have some VIPs, the best first. The order does not depend on who holds them.
type Ranking struct {
	VIPs      []netip.Addr
	Standings []Standing
	self      string
}

// Rank returns the ranking for a VRRP instance of one director, with its sync group, or for its anycast address. shortfall is
// from the cluster's Shortfalls.
func Rank(cluster serving.Cluster, self string, object spec.Subject, shortfall func(string, []netip.Addr) serving.Shortfall) Ranking {
	r := Ranking{VIPs: serving.VIPsOf(cluster[self], object), self: self}

	for name, snapshot := range cluster {
		var s Standing
		var found bool
		if object.Kind == spec.KindVRRPInstance {
			s, found = standingInVRRP(snapshot, object.Name, cluster[self].VRRPInstances[object.Name].Spec)
		} else {
			s, found = standingInBGP(snapshot, r.VIPs)
		}
		if found {
			s.Name, s.object, s.vips = name, object, r.VIPs
			s.Shortfall = shortfall(name, r.VIPs)
			r.Standings = append(r.Standings, s)
		}
	}

	for i, s := range r.Standings {
		r.Standings[i].Demoted = slices.ContainsFunc(r.Standings, s.isDemotedBy)
	}
	slices.SortFunc(r.Standings, compareStandings)

	return r
}

// compareStandings sorts the better director first. The name in a snapshot breaks a tie before the key in the cluster does,
// because each director has itself under the same key.
func compareStandings(a, b Standing) int {
	return cmp.Or(
		cmp.Compare(a.demotion(), b.demotion()),
		cmp.Compare(b.Status.EffectivePriority, a.Status.EffectivePriority),
		cmp.Compare(a.Director.Name, b.Director.Name),
		cmp.Compare(a.Name, b.Name),
	)
}

func standingInVRRP(s *spec.Snapshot, name string, v spec.VRRPInstance) (Standing, bool) {
	m, found := memberOf(s, name, v)
	active := m.Status.State == spec.InstanceActive
	wouldTakeOver := m.Status.State == spec.InstanceBackup && !m.Status.Failover && !m.Status.ShuttingDown

	return Standing{Member: m, Active: active, eligible: active || wouldTakeOver}, found
}

func standingInBGP(s *spec.Snapshot, vips []netip.Addr) (_ Standing, found bool) {
	if s == nil {
		return Standing{}, false
	}

	for _, a := range s.AnycastAddresses {
		if slices.ContainsFunc(a.Spec.Addresses, func(a netip.Addr) bool { return slices.Contains(vips, a) }) {
			active := a.Status.State == spec.AnycastAdvertised && !a.Status.Failover
			return Standing{Member: Member{Director: s}, Active: active, eligible: active}, true
		}
	}
	return Standing{}, false
}

func (s Standing) isDemotedBy(other Standing) bool { return other.eligible && s.isWorseThan(other) }

func (s Standing) isWorseThan(other Standing) bool {
	if s.reasonToYield(other.Member).harm != noHarm {
		return true
	}

	// The other director would give the VIPs back.
	if other.reasonToYield(s.Member).harm > serviceImpaired {
		return false
	}
	return other.Severity() < s.Severity() && !other.failsUnlike(s.Member)
}

// demotion is 0 for all directors that are not demoted, so that their priorities order them.
func (s Standing) demotion() int {
	if s.Demoted {
		return 1 + s.Severity()
	}
	return 0
}

// Own returns the standing of the director for which the ranking was made.
func (r Ranking) Own() (_ Standing, found bool) {
	i := slices.IndexFunc(r.Standings, func(s Standing) bool { return s.Name == r.self })
	if i < 0 {
		return Standing{}, false
	}
	return r.Standings[i], true
}

// Others returns the other directors that match, the best first.
func (r Ranking) Others(match func(Standing) bool) []Standing {
	return slices.DeleteFunc(slices.Clone(r.Standings), func(s Standing) bool { return s.Name == r.self || !match(s) })
}

// Holders returns the other directors that get traffic, the best first.
func (r Ranking) Holders() []Standing {
	return r.Others(func(s Standing) bool { return s.Active })
}

// Candidates returns all other directors, in the order in which they are offered the VIPs. One that has failed over comes after
// those that serve as much.
func (r Ranking) Candidates() []Standing {
	all := slices.Concat(
		r.Others(func(s Standing) bool { return s.eligible }),
		r.Others(func(s Standing) bool { return !s.eligible }),
	)
	slices.SortStableFunc(all, func(a, b Standing) int { return cmp.Compare(len(a.Services), len(b.Services)) })
	return all
}

func (s Standing) isAnycast() bool { return s.object.Kind == spec.KindAnycastAddress }
