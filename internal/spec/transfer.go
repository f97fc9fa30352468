package spec

import (
	"slices"
	"time"
)

// This file translates between plan notes and the transfers and claims that older providers send and read.

// PlannedTransfer is the body of POST /v1/transfers.
type PlannedTransfer struct {
	Plan    string `json:"plan" doc:"ID of the plan"`
	Kind    Kind   `json:"kind"`
	Key     string `json:"key" doc:"name of the object; web/192.0.2.21:80 for a real server"`
	Owner   string `json:"owner,omitempty" doc:"ID of the resource that the plan destroys"`
	To      string `json:"to,omitempty" doc:"ID of the resource that the plan imports for the object"`
	Ungroup bool   `json:"ungroup,omitzero" doc:"the plan replaces this group with single real servers. Servers without a transfer of their own are deleted with the group"`
}

// Intent returns what the plan intends. With To and without Owner, it is a plain import.
func (t PlannedTransfer) Intent() PlanIntent {
	moves := t.To == "" || t.Owner != ""
	return PlanIntent{Plan: t.Plan, Destroys: moves, Keeps: moves, Owner: t.Owner, To: t.To, Ungroup: t.Ungroup}
}

// OwnershipReport is an Ownership as snapshots show it, and as state layout 3 stored it.
type OwnershipReport struct {
	Ownership
	Transfers []Transfer `json:"transfers,omitempty" doc:"moves that were sent to /v1/transfers with the write scope"`
	Claims    []Claim    `json:"claims,omitempty" doc:"imports that were sent to /v1/transfers with the write scope"`
}

// Claim is a resource that an older provider imported. It has no effect until that resource writes.
type Claim struct {
	Owner string    `json:"owner"`
	At    time.Time `json:"at"`
}

// Transfer is a plan of an older provider that destroys the resource of an object and creates another one.
type Transfer struct {
	Plan    string    `json:"plan"`
	At      time.Time `json:"at"`
	Ungroup bool      `json:"ungroup,omitzero"`
}

// OwnedBy reports whether a resource owns the object, or an older provider imported it.
func (o OwnershipReport) OwnedBy(owner string) bool {
	if owner == "" {
		return false
	}
	return o.Owner == owner || slices.ContainsFunc(o.Claims, func(c Claim) bool { return c.Owner == owner })
}

// Notes returns the transfers and claims as notes.
func (o OwnershipReport) Notes() (notes []PlanNote) {
	add := func(t PlannedTransfer, at time.Time) {
		n := PlanNote{PlanIntent: t.Intent(), At: at, Unbound: true}
		n.Owner = o.Owner
		notes = append(notes, n)
	}

	for _, t := range o.Transfers {
		add(PlannedTransfer{Plan: t.Plan, Ungroup: t.Ungroup}, t.At)
	}
	for _, c := range o.Claims {
		add(PlannedTransfer{To: c.Owner}, c.At)
	}
	return notes
}

// OwnershipReports has the same keys as Ownerships.
type OwnershipReports map[string]map[string]OwnershipReport

// Get returns the ownership of an object.
func (o OwnershipReports) Get(kind Kind, key string) OwnershipReport {
	scope, rest := splitOwnershipKey(OwnershipKey(kind, key))
	return o[scope][rest]
}

// OwnershipReports returns the ownerships for a snapshot. It hides plan IDs: with one, a reader could add notes to
// that plan.
func (d Desired) OwnershipReports() OwnershipReports {
	reports := make(OwnershipReports, len(d.Ownerships))
	for scope, all := range d.Ownerships {
		reports[scope] = make(map[string]OwnershipReport, len(all))
		for rest, is := range all {
			reports[scope][rest] = OwnershipReport{Ownership: is}
		}
	}

	// Older providers read their own notes back as transfers and claims.
	for object := range d.PlanNotes {
		kind, key := parseOwnershipKey(object)
		scope, rest := splitOwnershipKey(object)
		ownership := d.OwnershipOf(kind, key)
		isReported := func(n PlanNote) bool { return n.Unbound && !n.ReadOnly && n.Current(ownership) }

		for _, n := range d.PlanNotes.Of(kind, key, isReported) {
			if reports[scope] == nil {
				reports[scope] = map[string]OwnershipReport{}
			}
			report := reports[scope][rest]
			if n.To != "" {
				report.Claims = append(report.Claims, Claim{Owner: n.To, At: n.At})
			} else {
				report.Transfers = append(report.Transfers, Transfer{Plan: AnyPlan, At: n.At, Ungroup: n.Ungroup})
			}
			reports[scope][rest] = report
		}
	}
	return reports
}
