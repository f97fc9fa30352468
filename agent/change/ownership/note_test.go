package ownership

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type noteOption func(*spec.PlanNote)

// note returns a note of plan p in workspace "here", about an object of the resource "old".
func note(kind spec.Kind, options ...noteOption) spec.Change {
	n := spec.PlanNote{
		PlanIntent: spec.PlanIntent{Plan: "p", Workspace: "here", Run: "earlier", Owner: "old"},
		At:         now.AddDate(0, 0, -1),
	}
	for _, option := range options {
		option(&n)
	}
	return n.Put(spec.OwnershipKey(kind, keyOf(kind)))
}

func destroys(n *spec.PlanNote)  { n.Destroys = true }
func dissolves(n *spec.PlanNote) { n.Ungroup = true }
func otherPlan(n *spec.PlanNote) { n.Plan = "q" }
func elsewhere(n *spec.PlanNote) { n.Workspace = "elsewhere" }
func readOnly(n *spec.PlanNote)  { n.ReadOnly = true }

// collides plans another resource for the object, while its owner stays.
func collides(n *spec.PlanNote) {
	n.Keeps = true
	n.Creates = "a b"
}

func moves(n *spec.PlanNote) {
	destroys(n)
	collides(n)
}

func unbound(n *spec.PlanNote) {
	n.Unbound = true
	n.Workspace = ""
}

func inPlan(id string) noteOption            { return func(n *spec.PlanNote) { n.Plan = id } }
func inRun(id string) noteOption             { return func(n *spec.PlanNote) { n.Run = id } }
func toResource(id string) noteOption        { return func(n *spec.PlanNote) { n.To = id } }
func aboutOwner(id string) noteOption        { return func(n *spec.PlanNote) { n.Owner = id } }
func creating(f spec.Fingerprint) noteOption { return func(n *spec.PlanNote) { n.Creates = f } }
