package impact

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

type poolID struct{ director, service string }

// pool is what a plan does to the real servers of one service on one director. Its maps are by address and port.
// Its flags are only ever set, because the resources are planned in any order.
type pool struct {
	snapshot *spec.Snapshot
	name     string
	// plannedName is the service's name after the plan, or "" until its resource is planned.
	plannedName string
	// released has the servers that a resource gives up, and whether they are in use. Another resource may plan them again.
	released map[string]bool
	// weights has the planned servers.
	weights map[string]int
	// maintenance is true for a planned drain, and false for a planned end of one.
	maintenance map[string]bool
	// shrinks means that the plan takes a server out, and open that it has servers that are not known yet.
	shrinks, open bool
	// hasUnknownParent means that a server is replaced because its virtual_server is not known yet.
	hasUnknownParent bool
	// destroyed and kept mean that a resource gives up the service itself, and that one plans it.
	destroyed, kept bool
}

// presentName returns the name that a planned service has on a director now.
func (p *Plan) presentName(director, service string) string {
	return cmp.Or(p.state.PresentName(director, plan.Service(service)).Key, service)
}

func (p *Plan) pool(director string, s *spec.Snapshot, service string) *pool {
	id := poolID{director, p.presentName(director, service)}
	if p.pools[id] == nil {
		p.pools[id] = &pool{
			snapshot:    s,
			name:        id.service,
			released:    map[string]bool{},
			weights:     map[string]int{},
			maintenance: map[string]bool{},
		}
	}
	return p.pools[id]
}

// AddService records the change of a virtual server.
func (p *Plan) AddService(c Change[spec.VirtualServer]) {
	defer p.touch()()

	for director, s := range c.Snapshots {
		before, existed := c.Before[director]
		after, stays := c.After[director]
		givenUp := !stays || c.Replaces

		if existed && givenUp {
			p.pool(director, s, before.Key).destroyed = true
		} else if stays {
			if !existed {
				before.Key = p.predecessor(director, s, after.Identity())
			}
			p.state.SetName(director, plan.Service(cmp.Or(before.Key, c.Key)), plan.Name{Key: c.Key, Succeeds: !existed})
			of := p.pool(director, s, c.Key)
			of.kept, of.plannedName = true, c.Key
		}
	}
}

// predecessor returns the service that a new resource takes over under its own name, or "". One that moves away only frees its port.
func (p *Plan) predecessor(director string, s *spec.Snapshot, identity spec.Identity) string {
	for name, service := range s.VirtualServers {
		of := p.cutovers[poolID{director, name}]
		movesAway := of != nil && of.next != nil
		if service.Spec.Identity() == identity && !movesAway {
			return name
		}
	}
	return ""
}

// AddServers records the change of some real servers of a service, and returns the warnings that are due. known is
// false if c.After may lack servers or weights.
func (p *Plan) AddServers(ctx context.Context, c Change[spec.RealServerGroup], known bool) diag.Diagnostics {
	defer p.touch()()

	due := false
	for director, s := range c.Snapshots {
		after, stays := c.After[director]
		if stays {
			to := p.pool(director, s, cluster.NameIn(c.Key))
			to.open = to.open || !known
			for address, server := range after.Servers {
				to.weights[address] = server.Weight
			}
		}

		// An update with unknown values may keep every server.
		before, existed := c.Before[director]
		unknownUpdate := stays && !known && !c.Replaces
		if !existed || unknownUpdate {
			continue
		}

		from := p.pool(director, s, cluster.NameIn(before.Key))
		from.hasUnknownParent = from.hasUnknownParent || (c.Replaces && !c.Known("virtual_server"))
		for address, server := range before.Spec.Servers {
			weight, planned := from.weights[address]
			if !planned {
				from.released[address] = p.isInUse(ctx, director, from, address)
				due = due || from.released[address]
			}

			losesAllWeight := server.Weight > 0 && weight == 0
			isOrdinaryPlan := p.refreshed || p.skippedRefresh
			if losesAllWeight && (isOrdinaryPlan || from.hasUnknownParent) {
				from.shrinks = true
			}
		}
		due = due || from.becomesEmpty()
	}

	if !due {
		return nil
	}
	return p.collect(ctx)
}

// AddMaintenance records that an action drains a server on these directors, or ends its drain. It warns of a drain
// that takes the last server out, even if a later action undoes it.
func (p *Plan) AddMaintenance(snapshots map[string]*spec.Snapshot, key spec.ServerKey, drains bool) (diags diag.Diagnostics) {
	defer p.touch()()

	var empty []string
	for director, s := range snapshots {
		of := p.pool(director, s, key.VirtualServer)
		of.maintenance[key.Address.String()] = drains
		of.shrinks = of.shrinks || drains
		if drains && of.becomesEmpty() {
			empty = append(empty, director)
		}
	}

	if empty != nil && !p.emptied[key.VirtualServer] {
		diags.Append(p.emptyWarning("An Action Drains", key.VirtualServer, empty))
	}
	return diags
}

// becomesEmpty reports whether the service has a server that takes connections now, and none after the plan.
func (p *pool) becomesEmpty() bool {
	serviceGoes := p.destroyed && !p.kept
	if !p.shrinks || p.open || serviceGoes {
		return false
	}

	service := p.snapshot.VirtualServers[p.name]
	servesNow := false
	for address, server := range service.RealServers {
		weight, planned := p.weights[address]
		if _, released := p.released[address]; !planned && !released {
			weight = server.Spec.Weight
		}
		drained, planned := p.maintenance[address]
		if !planned {
			drained = server.Status.Drain != nil
		}

		usable := server.Status.Healthy || service.Spec.FailOpen.IsOn()
		mayBeUsable := usable || server.Status.Phase() == spec.CheckPending
		if mayBeUsable && weight > 0 && !drained {
			return false
		}
		if usable && server.Spec.Weight > 0 && server.Status.Drain == nil {
			servesNow = true
		}
	}

	// A new server has not been checked yet, and counts as usable.
	for address, weight := range p.weights {
		if _, exists := service.RealServers[address]; !exists && weight > 0 {
			return false
		}
	}
	return servesNow
}

// newlyEmpty returns the services that lose their last server and were not reported yet, with their directors.
func (p *Plan) newlyEmpty() map[string][]string {
	services := map[string][]string{}
	for id, one := range p.pools {
		if !p.emptied[id.service] && one.becomesEmpty() {
			services[id.service] = append(services[id.service], id.director)
		}
	}
	return services
}

func (p *Plan) emptyWarnings() (diags diag.Diagnostics) {
	services := p.newlyEmpty()
	for _, name := range slices.Sorted(maps.Keys(services)) {
		hasUnknownParent := func(director string) bool { return p.pools[poolID{director, name}].hasUnknownParent }
		if slices.ContainsFunc(services[name], hasUnknownParent) {
			p.emptied[name] = true
			diags.Append(ReplacedForUnknown("the Servers of Virtual Server " + name))
			continue
		}

		diags.Append(p.emptyWarning("A Resource Gives Up", name, services[name]))
	}
	return diags
}

// emptyWarning reports that no present server of a service stays usable. cause begins the summary.
func (p *Plan) emptyWarning(cause, service string, directors []string) diag.Diagnostic {
	p.emptied[service] = true
	slices.Sort(directors)

	return diag.NewWarningDiagnostic(cause+" the Last Server of Virtual Server "+service, fmt.Sprintf(
		"On %s: every healthy real server is removed from its resource, drained or given weight 0. Unless the rest of this plan "+
			"provides a server, new connections fail, or go to the sorry server if there is one.", diagnostic.JoinNames(directors)))
}
