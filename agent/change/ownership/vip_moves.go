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

	for _, shared := range d.SharedVIPs() {
		reverse := shared
		reverse.From, reverse.To = shared.To, shared.From

		for _, move := range []spec.VIPMove{reverse, shared} {
			if !isSettledBy(moves, move) {
				move.Orphaned = orphaned(d, move.From, "")
				moves = append(moves, move)
			}
		}
	}
	return moves
}

// isSettledBy reports whether the known moves include an unplanned one, or contradict it because a plan takes the address
// away from its destination.
func isSettledBy(known []spec.VIPMove, move spec.VIPMove) bool {
	return slices.ContainsFunc(known, func(other spec.VIPMove) bool {
		if other.Address != move.Address {
			return false
		}

		same := other.From == move.From && other.To == move.To
		contradicts := other.Planned && other.From == move.To
		return same || contradicts
	})
}

// plannedMoves returns the moves of one address. A plan with only one half can make a move more careful, never less.
func (r Resource) plannedMoves(d spec.Desired, from spec.Subject, vip netip.Addr) (moves []spec.VIPMove) {
	notes := r.vipNotes(d, from, vip)
	onlyRemoves := func(n spec.PlanNote) bool { return !planAddsVIP(notes, n.Plan) }
	isMove := func(n spec.PlanNote) bool {
		if !n.VIP.Adds() {
			return false
		}

		// An orphaned object has no resource that could plan the removal.
		return planRemovesVIP(notes, n.Plan) || orphaned(d, from, "")
	}

	for i, n := range notes {
		// Only the newest move to each destination counts.
		later := filter(notes[i+1:], func(other spec.PlanNote) bool { return other.VIP.To == n.VIP.To })
		if !isMove(n) || slices.ContainsFunc(later, isMove) {
			continue
		}

		moves = append(moves, spec.VIPMove{
			Address:   vip,
			From:      from,
			To:        n.VIP.To,
			Planned:   true,
			Orphaned:  orphaned(d, from, n.Plan),
			Shared:    slices.Contains(d.VIPsOf(n.VIP.To), vip),
			Contested: len(later) > 0,
			Ambiguous: slices.ContainsFunc(notes, onlyRemoves),
		})
	}
	return moves
}

func planAddsVIP(notes []spec.PlanNote, plan string) bool {
	return slices.ContainsFunc(notes, func(n spec.PlanNote) bool { return n.Plan == plan && n.VIP.Adds() })
}

func planRemovesVIP(notes []spec.PlanNote, plan string) bool {
	return slices.ContainsFunc(notes, func(n spec.PlanNote) bool { return n.Plan == plan && !n.VIP.Adds() })
}

// vipNotes returns the notes about one address that may belong to the resource's apply, oldest first.
func (r Resource) vipNotes(d spec.Desired, from spec.Subject, vip netip.Addr) []spec.PlanNote {
	notes, _ := r.selectNotes(d, from.Kind, from.Name, func(n spec.PlanNote) bool { return n.VIP != nil && n.VIP.Address == vip })
	return notes
}

// orphaned reports whether an object has no resource and awaits none from a plan, or from any plan if plan is "".
func orphaned(d spec.Desired, object spec.Subject, plan string) bool {
	if !d.OwnershipOf(object.Kind, object.Name).Released {
		return false
	}

	heirs := d.PlanNotes.Of(object.Kind, object.Name, func(n spec.PlanNote) bool {
		inPlan := plan == "" || n.Plan == plan
		return inPlan && n.Keeps
	})
	return heirs == nil
}

// ForgetVIPNotes returns the changes that delete the notes which a write of an object uses up: those about addresses
// that it loses, and those of superseded plans. A discarded plan can therefore delay a removal by only one apply.
func (r Resource) ForgetVIPNotes(d spec.Desired, object spec.Subject, remaining []netip.Addr) []spec.Change {
	return d.DeletePlanNotes(object.Kind, object.Name, func(n spec.PlanNote) bool {
		if n.VIP == nil {
			return false
		}

		notes := r.vipNotes(d, object, n.VIP.Address)
		isCandidate := slices.ContainsFunc(notes, func(own spec.PlanNote) bool { return own.Plan == n.Plan })
		superseded := isCandidate && notes[len(notes)-1].Plan != n.Plan

		return superseded || !slices.Contains(remaining, n.VIP.Address)
	})
}

// KeepVIPs returns the changes that withdraw the planned removals of an object's addresses, which a plan announces if it does not
// know them. shared has those that another object has taken meanwhile.
func (r Resource) KeepVIPs(d spec.Desired, object spec.Subject) (changes []spec.Change, shared []netip.Addr) {
	changes = d.DeletePlanNotes(object.Kind, object.Name, func(n spec.PlanNote) bool { return n.VIP != nil && !n.VIP.Adds() })
	if changes == nil {
		return nil, nil
	}

	for _, vip := range d.VIPsOf(object) {
		if slices.ContainsFunc(r.plannedMoves(d, object, vip), func(m spec.VIPMove) bool { return m.Shared }) {
			shared = append(shared, vip)
		}
	}
	return changes, shared
}
