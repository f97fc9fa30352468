package ownership

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// VIPMoves returns the moves that the resource's apply may make. An address that two objects already have can move in
// either direction without a plan.
func (r Resource) VIPMoves(d spec.Desired) (moves []spec.VIPMove) {
	for _, from := range d.VIPObjects() {
		for _, vip := range d.VIPsOf(from) {
			moves = append(moves, r.plannedMoves(d, from, vip)...)
		}
	}
	for _, m := range d.SharedVIPs() {
		for range 2 {
			m.From, m.To = m.To, m.From
			if m.Orphaned = orphaned(d, m.From, ""); !slices.ContainsFunc(moves, func(planned spec.VIPMove) bool {
				return planned.Address == m.Address && (planned.From == m.From && planned.To == m.To || planned.Planned && planned.From == m.To)
			}) {
				moves = append(moves, m)
			}
		}
	}
	return moves
}

// plannedMoves returns the moves of one address. A plan with only one half can make a move more careful, never less.
func (r Resource) plannedMoves(d spec.Desired, from spec.Subject, vip netip.Addr) (moves []spec.VIPMove) {
	notes := r.vipNotes(d, from, vip)
	hasHalf := func(plan string, adds bool) bool {
		return slices.ContainsFunc(notes, func(n spec.PlanNote) bool { return n.Plan == plan && n.VIP.Adds() == adds })
	}
	isMove := func(n spec.PlanNote) bool { return n.VIP.Adds() && (hasHalf(n.Plan, false) || orphaned(d, from, "")) }
	for i, n := range notes {
		later := slices.DeleteFunc(slices.Clone(notes[i+1:]), func(other spec.PlanNote) bool { return other.VIP.To != n.VIP.To })
		if !isMove(n) || slices.ContainsFunc(later, isMove) {
			continue
		}
		moves = append(moves, spec.VIPMove{
			Address: vip, From: from, To: n.VIP.To, Planned: true, Orphaned: orphaned(d, from, n.Plan), Shared: slices.Contains(d.VIPsOf(n.VIP.To), vip),
			Contested: len(later) > 0,
			Ambiguous: slices.ContainsFunc(notes, func(other spec.PlanNote) bool { return !hasHalf(other.Plan, true) }),
		})
	}
	return moves
}

// vipNotes returns the notes about one address that may belong to the resource's apply, oldest first.
func (r Resource) vipNotes(d spec.Desired, from spec.Subject, vip netip.Addr) []spec.PlanNote {
	notes, _ := r.selectNotes(d, from.Kind, from.Name, func(n spec.PlanNote) bool { return n.VIP != nil && n.VIP.Address == vip })
	return notes
}

// orphaned reports whether an object has no resource and awaits none from a plan, or from any plan if plan is "".
func orphaned(d spec.Desired, object spec.Subject, plan string) bool {
	return d.OwnershipOf(object.Kind, object.Name).Released &&
		d.PlanNotes.Of(object.Kind, object.Name, func(n spec.PlanNote) bool { return n.Keeps && (plan == "" || n.Plan == plan) }) == nil
}

// ForgetVIPNotes returns the changes that delete the notes which a write of an object uses up: those about addresses
// that it loses, and those of superseded plans. A discarded plan can therefore delay a removal by only one apply.
func (r Resource) ForgetVIPNotes(d spec.Desired, object spec.Subject, remaining []netip.Addr) []spec.Change {
	return d.DeletePlanNotes(object.Kind, object.Name, func(n spec.PlanNote) bool {
		if n.VIP == nil {
			return false
		}
		notes := r.vipNotes(d, object, n.VIP.Address)
		superseded := slices.ContainsFunc(notes, func(own spec.PlanNote) bool { return own.Plan == n.Plan }) && notes[len(notes)-1].Plan != n.Plan
		return superseded || !slices.Contains(remaining, n.VIP.Address)
	})
}
