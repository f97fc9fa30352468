package impact

import (
	"context"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// cutover is what a plan does with the ports that one virtual server, the holder, has on one director. A director rejects
// another virtual server, the taker, until the holder has left. The holder leaves even if the taker has failed, so a cutover
// works only if Terraform applies the holder's changes first.
//
// Terraform does not show its dependencies to a provider, but it plans in their order. A taker that is planned before or during
// a step of the holder therefore does not wait for that step. An apply plans each change again, so there the same rule stops
// the holder's remaining steps once a taker has come too early.
type cutover struct {
	takers []taker
	// next is the holder's planned form, or nil if it leaves the director.
	next *spec.VirtualServer
	// destroyed means that the holder's resource is destroyed, which the configuration cannot order. replacement is the name
	// under which that resource is created again.
	destroyed   bool
	replacement string
	// awaitsServers means that the holder keeps its ports until its real servers have changed too.
	awaitsServers bool
	// steps counts the holder's resources that are being planned. Only the first one with real servers lingers.
	steps           int
	serversLingered bool
}

// taker is a virtual server that is planned to have a port of the holder.
type taker struct {
	name string
	spec spec.VirtualServer
	// ports describes what it takes.
	ports string
	// inherits means that it is new and has the holder's very endpoint, so it can take the holder over under its own name.
	inherits bool
}

// blockedTakers returns the takers that would find their ports in use, if the holder takes a step now.
func (c *cutover) blockedTakers() (blocked []taker) {
	for _, t := range c.takers {
		takesOver := c.next == nil && t.inherits
		replacesHolder := c.destroyed && t.name == c.replacement

		// Two services that both end up with a port are a conflict, not a cutover.
		holderStays := c.next != nil && sharePorts(c.next, &t.spec)

		if !takesOver && !replacesHolder && !holderStays {
			blocked = append(blocked, t)
		}
	}
	return blocked
}

func (p *Plan) cutover(id poolID) *cutover {
	if p.cutovers[id] == nil {
		p.cutovers[id] = &cutover{}
	}
	return p.cutovers[id]
}

// CheckServiceCutover records the ports that a virtual server takes and gives up. It returns an error for each cutover that could
// stop halfway.
func (p *Plan) CheckServiceCutover(ctx context.Context, c Change[spec.VirtualServer]) diag.Diagnostics {
	endpointKnown := c.Known("name", "address", "port", "additional_ports", "protocol", "firewall_mark", "family")
	var holders []poolID
	if endpointKnown {
		holders = p.holdersOf(ctx, c)
	}

	defer p.touch()()

	var unordered []poolID
	for _, id := range holders {
		s, after := c.Snapshots[id.director], c.After[id.director]
		_, exists := s.VirtualServers[c.Key]
		_, changesInPlace := c.Before[id.director]
		holder := s.VirtualServers[id.service].Spec

		isNew := !exists && (!changesInPlace || c.Replaces)
		of := p.cutover(id)
		of.takers = append(of.takers, taker{
			name: c.Key, spec: after, ports: contestedPorts(&holder, &after),
			inherits: isNew && holder.Endpoint() == after.Endpoint(),
		})
		if of.destroyed || of.steps > 0 {
			unordered = append(unordered, id)
		}
	}

	moving, destroyed := p.recordDeparture(c)
	if errs := p.cutoverErrors(slices.Concat(unordered, moving, destroyed)); errs != nil {
		return errs
	}

	return p.linger(ctx, moving)
}

// recordDeparture returns the directors on which a virtual server gives up ports by an update, and those where it does by a destroy.
func (p *Plan) recordDeparture(c Change[spec.VirtualServer]) (moving, destroyed []poolID) {
	for director, before := range c.Before {
		id := poolID{director, before.Key}
		after, stays := c.After[director]
		keepsPorts := before.Spec.Identity() == after.Identity() && slices.Equal(before.Spec.AdditionalPorts, after.AdditionalPorts)

		switch {
		case c.Replaces || len(c.After) == 0:
			p.cutover(id).destroyed = true
			p.cutover(id).replacement = c.Key
			destroyed = append(destroyed, id)
		case !stays:
			moving = append(moving, id)
		case !keepsPorts:
			p.cutover(id).next = &after
			p.cutover(id).awaitsServers = rejectsServers(&after, c.Snapshots[director].VirtualServers[before.Key])
			moving = append(moving, id)
		}
	}
	return moving, destroyed
}

// CheckServersCutover is CheckServiceCutover for the real servers of a service that cannot leave its ports without them.
func (p *Plan) CheckServersCutover(ctx context.Context, c Change[spec.RealServerGroup]) diag.Diagnostics {
	defer p.touch()()

	var moving []poolID
	isFirst := false
	for director, after := range c.After {
		id := poolID{director, cluster.NameIn(c.Key)}
		p.resumeDeparture(id, c.Snapshots[director].VirtualServers[id.service])

		of := p.cutovers[id]
		if of == nil || !of.awaitsServers {
			continue
		}
		if before, existed := c.Before[director]; existed && spec.Equal(before.Spec, after) {
			continue
		}

		moving = append(moving, id)
		isFirst = isFirst || !of.serversLingered
		of.serversLingered = true
	}

	errs := p.cutoverErrors(moving)
	if errs == nil && isFirst {
		return p.linger(ctx, moving)
	}
	return errs
}

// resumeDeparture records the move of a service whose new port an earlier apply has stored, but could not put into effect.
func (p *Plan) resumeDeparture(id poolID, service spec.VirtualServerSnapshot) {
	staged := service.Status.StagedEndpoint
	if staged == "" || staged == service.Spec.Endpoint() {
		return
	}

	if of := p.cutover(id); of.next == nil {
		of.next = &service.Spec
		of.awaitsServers = true
	}
}

// linger keeps a step open until the plan goes quiet, so that a taker which does not depend on it is planned meanwhile. Such a taker
// fails, so the step returns the same error, and the holder keeps its port. An apply does not wait once it has written. The caller holds mu.
func (p *Plan) linger(ctx context.Context, holders []poolID) diag.Diagnostics {
	if len(holders) == 0 || p.cluster.HasWritten() {
		return nil
	}

	for _, id := range holders {
		p.cutover(id).steps++
	}

	p.awaitQuiet(ctx, &p.forTakers, func() bool { return p.cutoverErrors(holders) != nil })

	for _, id := range holders {
		p.cutover(id).steps--
	}
	return p.cutoverErrors(holders)
}
