package staging

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Plan is everything that one Terraform plan changes about a virtual server. What remains to be done follows from the
// stored state, so no progress is recorded. The zero value is a write with no other half.
//
// PlanOf builds a Plan from the notes for each write, and nothing changes it afterward. Weights has an entry for every
// server that the plan writes or removes. If the write follows a simple plan, PlannedEdit is empty.
type Plan struct {
	spec.PlannedEdit
	// Presumed is set if the plan was made in another workspace, so the write may have nothing to do with it.
	Presumed bool
	// Disputed is set if another plan accounts for the write too, and leads to a different result.
	Disputed bool
	// Settles is set if the plan did not know the values of this write.
	Settles bool
	// UpdatesUnknown is set while an update of real servers with unknown values has been neither written nor skipped.
	UpdatesUnknown bool
	// SurelyAddsVIP is AddsVIP without the tentative notes.
	SurelyAddsVIP bool

	id, caller string
	service    string
	// at is the time of the plan's last note.
	at time.Time
	// A server is both removed and written if it moves to another resource.
	removed, written map[netip.AddrPort]bool
	// result is the EditTag of the virtual server after the update, or "" if the plan did not know it.
	result string

	// candidates are all plans that the write may belong to, and rivals those that must agree on taking a server out.
	candidates, rivals []*Plan
	// considered has the candidates, and the plans of the same origin that do not account for the write.
	considered []*Plan
	// isNamed means that the director has selected them by the plan_id of the request.
	isNamed bool
}

func isEdit(n spec.PlanNote) bool { return n.Edit != nil }

// newPlan returns the plan that a note belongs to, without any edits.
func newPlan(n spec.PlanNote, service string) *Plan {
	return &Plan{
		PlannedEdit: spec.PlannedEdit{Weights: map[netip.AddrPort]int{}},
		id:          n.Plan,
		caller:      n.Caller,
		service:     service,
		removed:     map[netip.AddrPort]bool{},
		written:     map[netip.AddrPort]bool{},
	}
}

// add merges a note into the plan. A removed server gets weight 0, unless another resource of the plan writes it.
func (p *Plan) add(n spec.PlanNote) {
	e := n.Edit
	for address, weight := range e.Weights {
		p.Weights[address] = weight
		p.written[address] = true
	}
	for _, address := range e.Removes {
		p.removed[address] = true
		if !p.written[address] {
			p.Weights[address] = 0
		}
	}

	p.at = n.At
	p.Updates = cmp.Or(e.Updates, p.Updates)
	p.result = cmp.Or(string(n.Creates), p.result)

	p.Compound = p.Compound || e.Compound
	p.AddsUnknown = p.AddsUnknown || e.AddsUnknown
	p.Moves = p.Moves || e.Moves
	p.Destroys = p.Destroys || e.Destroys
	p.Rechecks = p.Rechecks || e.Rechecks
	p.RemovesVIP = p.RemovesVIP || e.RemovesVIP
	p.AddsVIP = p.AddsVIP || e.AddsVIP

	if n.IsTentative() {
		p.UpdatesUnknown = p.UpdatesUnknown || e.AddsUnknown
	} else {
		p.SurelyAddsVIP = p.SurelyAddsVIP || e.AddsVIP
	}
}

// UpdatePending reports whether the plan has yet to update the virtual server itself.
func (p *Plan) UpdatePending(d spec.Desired) bool {
	service := d.VirtualServers[p.service]
	return p.Updates != "" && p.Updates == service.EditTag()
}

// MayMove reports whether any plan that the write may belong to has yet to give the virtual server another address.
func (p *Plan) MayMove(d spec.Desired) bool {
	return p.Compound && slices.ContainsFunc(p.candidates, func(c *Plan) bool { return c.movesLater(d) })
}

func (p *Plan) movesLater(d spec.Desired) bool { return p.Moves && p.UpdatePending(d) }

// WritesServers reports whether the plan gives weight to any server, as opposed to only taking servers out.
func (p *Plan) WritesServers() bool {
	return p.AddsUnknown || slices.ContainsFunc(slices.Collect(maps.Values(p.Weights)), func(w int) bool { return w > 0 })
}

// Deletes reports whether a compound plan removes a server, and does not move it to another resource.
func (p *Plan) Deletes(address netip.AddrPort) bool {
	return p.Compound && p.removed[address] && !p.written[address]
}

// Awaits reports whether a write that the new form needs is certain to follow. That includes a tentative update of the
// virtual server, because the provider makes one that a stage waits for, even if it changes nothing.
func (p *Plan) Awaits(d spec.Desired) bool {
	service := d.VirtualServers[p.service]
	for address, weight := range p.Weights {
		server := d.RealServers[p.service][address]
		if weight > server.PrimaryWeight() {
			return true
		}

		// The server has its weight, but has yet to be adapted to the updated virtual server.
		if weight > 0 && len(service.Admit(address, server)) > 0 {
			return true
		}
	}

	return p.UpdatePending(d)
}

// Outcome returns the virtual server's part of the state once the plan has lowered the weights that it is going to. A
// server that the present write puts is final, whatever the plan knew.
func (p *Plan) Outcome(d spec.Desired, written func(netip.AddrPort) bool) spec.Desired {
	service := d.VirtualServers[p.service]
	servers := maps.Clone(d.RealServers[p.service])
	replaces := p.WritesServers()

	for address, weight := range p.Weights {
		server := servers[address]
		if weight >= server.PrimaryWeight() || written(address) {
			continue
		}

		// Taking out a fenced server, or all servers, exempts a write from its trial. That must not rest on a guess.
		if weight == 0 {
			mayExempt := service.Fences(server) || !replaces
			if mayExempt && !p.certainlyTakesOut(address) {
				continue
			}
		}

		server.Weight = weight
		servers[address] = server
	}

	d = d.Of(p.service)
	d.RealServers[p.service] = servers
	return d
}

// Obsolete returns the changes that delete edit notes which no apply can need anymore. Applying a plan makes the
// earlier plans of its caller and workspace stale. Its own notes stay, since they identify its remaining writes.
func (p *Plan) Obsolete(d spec.Desired, by ownership.Resource, now time.Time) []spec.Change {
	if p.Compound {
		return nil
	}

	possible := map[string]bool{}
	for _, c := range p.candidates {
		possible[c.id] = true
	}

	return d.DeletePlanNotes(spec.KindVirtualServer, p.service, func(n spec.PlanNote) bool {
		if !isEdit(n) || possible[n.Plan] {
			return false
		}

		sameOrigin := n.Workspace == by.Workspace && n.Caller == p.caller
		superseded := sameOrigin && !n.At.After(p.at)
		return superseded || n.Expired(now)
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

	// A plan cannot list discovered servers, because they may be found after it was made.
	replacesDiscovered := plan.AddsUnknown && d.Groups[name].Discovery != nil
	_, isGroup := d.Groups[name]
	replacesGroup := plan.UpdatesUnknown && isGroup

	return slices.DeleteFunc(conflicts, func(e spec.FieldError) bool {
		address, err := netip.ParseAddrPort(strings.TrimPrefix(e.Pointer, spec.PointerToServers))
		if err != nil {
			return false // the conflict is not about a real server
		}

		_, listed := plan.Weights[address]
		return listed || replacesDiscovered || replacesGroup
	})
}
