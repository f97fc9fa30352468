package spec

import (
	"slices"
	"time"
)

// OwnershipReport is an Ownership as snapshots show it, and as state layout 3 stored it. Only that layout has Transfers.
type OwnershipReport struct {
	Ownership
	Transfers []Transfer `json:"transfers,omitempty" doc:"always omitted"`
	Claims    []Claim    `json:"claims,omitempty" doc:"resources that may act as the owner, because a provider before 0.3.0 imported the object for them"`
}

// Claim is a resource that a provider before 0.3.0 imported. Its state lacks the owner that it found, so the claim lets it act
// as that owner.
type Claim struct {
	Owner string    `json:"owner"`
	At    time.Time `json:"at"`
}

// Transfer is a stored plan that destroys the resource of an object and creates another one.
type Transfer struct {
	Plan    string    `json:"plan"`
	At      time.Time `json:"at"`
	Ungroup bool      `json:"ungroup,omitzero"`
}

// OwnedBy reports whether a resource owns the object, or has a claim to it.
func (o OwnershipReport) OwnedBy(owner string) bool {
	if owner == "" {
		return false
	}
	return o.Owner == owner || slices.ContainsFunc(o.Claims, func(c Claim) bool { return c.Owner == owner })
}

// Notes returns the transfers and claims as notes.
func (o OwnershipReport) Notes() (notes []PlanNote) {
	for _, t := range o.Transfers {
		move := PlanIntent{Plan: t.Plan, Destroys: true, Owner: o.Owner, Keeps: true, Ungroup: t.Ungroup}
		notes = append(notes, PlanNote{PlanIntent: move, At: t.At, Unbound: true})
	}
	for _, c := range o.Claims {
		notes = append(notes, PlanNote{PlanIntent: PlanIntent{Owner: o.Owner, To: c.Owner}, At: c.At, Unbound: true})
	}
	return notes
}

// IsClaim reports whether the note is a Claim to an object with this ownership.
func (n PlanNote) IsClaim(is Ownership) bool {
	return n.Unbound && n.To != "" && !n.ReadOnly && n.Current(is)
}

// OwnershipReports has the same keys as Ownerships.
type OwnershipReports map[string]map[string]OwnershipReport

// Get returns the ownership of an object.
func (o OwnershipReports) Get(kind Kind, key string) OwnershipReport {
	scope, rest := splitOwnershipKey(OwnershipKey(kind, key))
	return o[scope][rest]
}

// OwnershipReports returns the ownerships for a snapshot.
func (d Desired) OwnershipReports() OwnershipReports {
	reports := make(OwnershipReports, len(d.Ownerships))
	for scope, all := range d.Ownerships {
		reports[scope] = make(map[string]OwnershipReport, len(all))
		for rest, is := range all {
			reports[scope][rest] = OwnershipReport{Ownership: is}
		}
	}

	for object := range d.PlanNotes {
		kind, key := parseOwnershipKey(object)
		scope, rest := splitOwnershipKey(object)
		ownership := d.OwnershipOf(kind, key)
		isClaim := func(n PlanNote) bool { return n.IsClaim(ownership) }

		for _, n := range d.PlanNotes.Of(kind, key, isClaim) {
			if reports[scope] == nil {
				reports[scope] = map[string]OwnershipReport{}
			}
			report := reports[scope][rest]
			report.Claims = append(report.Claims, Claim{Owner: n.To, At: n.At})
			reports[scope][rest] = report
		}
	}
	return reports
}
