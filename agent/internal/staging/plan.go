package staging

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Plan is everything that one Terraform plan changes about a virtual server. What remains to be done follows from the
// stored state, so no progress is recorded. The zero value is a write with no other half.
type Plan struct {
	spec.PlannedEdit
	removed map[netip.AddrPort]bool
	service string
	at      time.Time // of its last note
}

func isEdit(n spec.PlanNote) bool { return n.Edit != nil }

// PlanOf returns the plan that a write belongs to. Terraform rarely says which plan it applies, so this is the newest
// one, among those closest to the client, that accounts for the write.
func PlanOf(before, after spec.Desired, name string, by ownership.Resource) Plan {
	plans := map[string]*Plan{}
	for _, n := range by.NotesOfApply(before.PlanNotes.Of(spec.KindVirtualServer, name, isEdit)) {
		if plans[n.Plan] == nil {
			plans[n.Plan] = &Plan{service: name, removed: map[netip.AddrPort]bool{}, PlannedEdit: spec.PlannedEdit{Weights: map[netip.AddrPort]int{}}}
		}
		plans[n.Plan].add(n)
	}
	var newest Plan
	for _, p := range plans {
		if p.at.After(newest.at) && (by.Undo || p.accountsFor(before, after)) {
			newest = *p
		}
	}
	if !newest.Compound {
		return Plan{service: name, at: newest.at}
	}
	return newest
}

// add merges a note into the plan. A removed server gets weight 0, unless another resource of the plan writes it.
func (p *Plan) add(n spec.PlanNote) {
	e := n.Edit
	maps.Copy(p.Weights, e.Weights)
	for _, address := range e.Removes {
		p.removed[address] = true
		if _, written := p.Weights[address]; !written {
			p.Weights[address] = 0
		}
	}
	p.at, p.Updates = n.At, cmp.Or(e.Updates, p.Updates)
	p.Compound, p.AddsUnknown = p.Compound || e.Compound, p.AddsUnknown || e.AddsUnknown
	p.Moves, p.Destroys, p.Rechecks = p.Moves || e.Moves, p.Destroys || e.Destroys, p.Rechecks || e.Rechecks
	p.RemovesVIP, p.AddsVIP = p.RemovesVIP || e.RemovesVIP, p.AddsVIP || e.AddsVIP
}

func (p *Plan) accountsFor(before, after spec.Desired) bool {
	was, is := before.VirtualServers[p.service], after.VirtualServers[p.service]
	if was.EditTag() != is.EditTag() && !p.UpdatePending(before) {
		return false
	}
	if before.SourceOf(was.Address) != nil && after.SourceOf(was.Address) == nil && !p.RemovesVIP {
		return false
	}
	old, current := before.RealServers[p.service], after.RealServers[p.service]
	for _, servers := range []map[netip.AddrPort]spec.RealServer{old, current} {
		for address := range servers {
			planned, listed := p.Weights[address]
			weight := current[address].PrimaryWeight()
			expected := listed && planned == weight || weight == 0 && p.removed[address] || p.AddsUnknown && (weight > 0 || !listed)
			if weight != old[address].PrimaryWeight() && !expected {
				return false
			}
		}
	}
	return true
}

// UpdatePending reports whether the plan has yet to update the virtual server itself.
func (p *Plan) UpdatePending(d spec.Desired) bool {
	service := d.VirtualServers[p.service]
	return p.Updates != "" && p.Updates == service.EditTag()
}

// WritesServers reports whether the plan gives weight to any server, as opposed to only taking servers out.
func (p *Plan) WritesServers() bool {
	return p.AddsUnknown || slices.ContainsFunc(slices.Collect(maps.Values(p.Weights)), func(w int) bool { return w > 0 })
}

// Awaits reports whether a write that the new form needs is certain to follow.
func (p *Plan) Awaits(d spec.Desired) bool {
	service := d.VirtualServers[p.service]
	for address, weight := range p.Weights {
		server := d.RealServers[p.service][address]
		if weight > server.PrimaryWeight() || weight > 0 && len(service.Admit(address, server)) > 0 {
			return true
		}
	}
	return p.UpdatePending(d)
}

// Outcome returns the virtual server's part of the state once the plan has lowered the weights that it is going to. A
// server that the present write puts is final, whatever the plan knew.
func (p *Plan) Outcome(d spec.Desired, written func(netip.AddrPort) bool) spec.Desired {
	servers := maps.Clone(d.RealServers[p.service])
	for address, weight := range p.Weights {
		if server := servers[address]; weight < server.PrimaryWeight() && !written(address) {
			server.Weight = weight
			servers[address] = server
		}
	}
	d = d.Of(p.service)
	d.RealServers[p.service] = servers
	return d
}

// Obsolete returns the changes that delete edit notes which no apply can need anymore. Applying a plan makes the
// earlier plans of its workspace stale.
func (p *Plan) Obsolete(d spec.Desired, by ownership.Resource, now time.Time) []spec.Change {
	if p.Compound {
		return nil
	}
	return d.DeletePlanNotes(spec.KindVirtualServer, p.service, func(n spec.PlanNote) bool {
		return isEdit(n) && (n.Expired(now) || n.Workspace == by.Workspace && !n.At.After(p.at))
	})
}

// Unplanned returns the conflicts of a new form of a virtual server, without those about real servers that the same
// plan changes or removes.
func Unplanned(conflicts spec.FieldErrors, d spec.Desired, name string, by ownership.Resource, v spec.VirtualServer) spec.FieldErrors {
	after, err := d.With(spec.Change{Kind: spec.KindVirtualServer, Key: name, Value: v})
	if err != nil {
		return conflicts
	}
	plan := PlanOf(d, after, name, by)
	return slices.DeleteFunc(conflicts, func(e spec.FieldError) bool {
		address, err := netip.ParseAddrPort(strings.TrimPrefix(e.Pointer, spec.PointerToServers))
		_, listed := plan.Weights[address]
		return err == nil && listed
	})
}
