// Package vipmove moves a VIP from one VRRP instance or anycast address to another without a gap, whichever of the two
// Terraform writes first. docs/decisions/applying-changes.md has the design.
package vipmove

import (
	"context"
	"net/netip"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// Plan announces both halves of each move to the directors, because Terraform passes nothing from the plan of one
// resource to the apply of another. The zero value is empty.
type Plan struct {
	mu        sync.Mutex
	directors map[*cluster.Director]*directorPlan
}

// directorPlan has the moves on one director. Plan.mu guards it. A destroy is announced only if another object takes one of
// its addresses, so whichever of the two is planned second sends that note.
type directorPlan struct {
	// present has the objects before the plan, and sources lists them by address. Neither changes.
	present spec.Desired
	sources map[netip.Addr][]spec.Subject
	// destroyed has the objects that the plan destroys, and taken the addresses that it gives to another object.
	destroyed map[spec.Subject]bool
	taken     map[netip.Addr]bool
	// givenUp has the addresses that the plan removes from an object.
	givenUp map[netip.Addr]bool
}

type note struct {
	about spec.Subject
	half  spec.PlannedVIP
}

// Change is what a plan does to one object on one director.
type Change struct {
	// Present is the object's name on the director, and Planned its name after the plan. Planned is zero for a destroy.
	Present, Planned spec.Subject
	// After has the planned object.
	After spec.Desired
}

// Record records a change, and sends the notes that have become necessary.
func (p *Plan) Record(ctx context.Context, c *cluster.Cluster, d *cluster.Director, change Change) error {
	snapshot, err := d.Snapshot(ctx)
	if err != nil {
		return nil //nolint:nilerr // another step reports the director, or it may be skipped
	}

	for _, n := range p.notes(d, snapshot, change) {
		intent := spec.PlanIntent{Plan: c.PlanID(), Run: c.Origin.Run, Workspace: c.Origin.Workspace, VIP: &n.half}
		request := spec.PlanNoteRequest{Kind: n.about.Kind, Key: n.about.Name, PlanIntent: intent}
		if _, err := d.Client.AddPlanNote(ctx, request); err != nil {
			return err
		}
	}
	return nil
}

// Takes reports whether an object that is recorded so far takes a VIP from another one on a director.
func (p *Plan) Takes(d *cluster.Director, vip netip.Addr) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	on := p.directors[d]
	return on != nil && on.taken[vip]
}

// Moving returns the VIPs that an object takes on a director, and that another one gives up.
func (p *Plan) Moving(d *cluster.Director) (vips []netip.Addr) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if on := p.directors[d]; on != nil {
		for vip := range on.taken {
			if on.givenUp[vip] {
				vips = append(vips, vip)
			}
		}
	}
	return vips
}

func (p *Plan) notes(d *cluster.Director, s *spec.Snapshot, c Change) (notes []note) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.directors == nil {
		p.directors = map[*cluster.Director]*directorPlan{}
	}
	if p.directors[d] == nil {
		p.directors[d] = newDirectorPlan(s)
	}
	on := p.directors[d]

	planned := c.After.VIPsOf(c.Planned)
	destroys := c.Planned == spec.Subject{}
	on.destroyed[c.Present] = destroys

	// Announce the addresses that the object gives up.
	for _, vip := range on.present.VIPsOf(c.Present) {
		on.givenUp[vip] = on.givenUp[vip] || !slices.Contains(planned, vip)

		// An update does not learn the ID of its plan, so even a plain removal needs a note to distinguish it from a move.
		needsNote := !destroys || on.taken[vip]
		if needsNote && !slices.Contains(planned, vip) {
			notes = append(notes, note{c.Present, spec.PlannedVIP{Address: vip}})
		}
	}

	// Announce those that it takes from other objects.
	for _, vip := range planned {
		for _, from := range on.sources[vip] {
			if from == c.Present || !on.canPass(vip, from, c) {
				continue
			}

			on.taken[vip] = true
			notes = append(notes, note{from, spec.PlannedVIP{Address: vip, To: c.Planned}})
			if on.destroyed[from] {
				notes = append(notes, note{from, spec.PlannedVIP{Address: vip}})
			}
		}
	}
	return notes
}

// canPass reports whether an address of a planned object comes from another one that can run alongside it.
func (p *directorPlan) canPass(vip netip.Addr, from spec.Subject, c Change) bool {
	if from.Kind != spec.KindVRRPInstance || c.Planned.Kind != spec.KindVRRPInstance {
		return true
	}

	source, target := p.present.VRRPInstances[from.Name], c.After.VRRPInstances[c.Planned.Name]
	sameRouter := source.Interface == target.Interface &&
		source.VirtualRouterID == target.VirtualRouterID &&
		source.Family() == target.Family()

	return source.Collides(target, vip) && !sameRouter
}

func newDirectorPlan(s *spec.Snapshot) *directorPlan {
	p := &directorPlan{
		present:   spec.Desired{VRRPInstances: spec.Specs(s.VRRPInstances), AnycastAddresses: spec.Specs(s.AnycastAddresses)},
		sources:   map[netip.Addr][]spec.Subject{},
		destroyed: map[spec.Subject]bool{},
		taken:     map[netip.Addr]bool{},
		givenUp:   map[netip.Addr]bool{},
	}

	for _, object := range p.present.VIPObjects() {
		for _, vip := range p.present.VIPsOf(object) {
			p.sources[vip] = append(p.sources[vip], object)
		}
	}
	return p
}
