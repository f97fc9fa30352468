package recommended

import (
	"maps"
	"reflect"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Derivation is the configuration that a director runs, and how it follows from the stored one. It is never modified.
type Derivation struct {
	spec.Desired
	Values Values
	Facts  Facts
	Survey Survey
}

// Deriver keeps a Derivation current. An update costs in proportion to what it affects. The zero value is ready to use.
//
// census and surveys always describe stored and last, which are the input and the result of the last update.
type Deriver struct {
	stored    spec.Desired
	last      Derivation
	census    census
	placement placement
	surveys   surveys
}

// Changes is how a stored configuration differs from the previous one. It may name more than that.
type Changes struct {
	// Services are the virtual servers that differ in themselves, their real servers or their drains.
	Services []string
	// Instances means any VRRP instance or its ownership, and Other any other object.
	Instances, Other bool
}

// Rederived names the objects whose values an update has derived.
type Rederived struct{ Services, Instances []string }

// Update derives the values that some changes, or other facts, may affect.
func (x *Deriver) Update(stored spec.Desired, facts Facts, changes Changes) (Derivation, Rederived) {
	if changes.Other || !reflect.DeepEqual(facts, x.last.Facts) {
		*x = Deriver{}
		changes = Changes{Services: slices.Collect(maps.Keys(stored.VirtualServers)), Instances: true}
	}

	// Adding first keeps what stays out of the news.
	var news census
	for _, name := range changes.Services {
		x.census.count(stored, name, 1, &news)
		x.census.count(x.stored, name, -1, &news)
	}

	formerPlacement := x.placement
	if changes.Instances {
		x.placement = placementOf(stored)
	}

	next := Derivation{Desired: stored, Facts: facts}
	var done Rederived
	done.Services = x.affectedServices(stored, changes, news.udp, formerPlacement)
	x.updateServices(&next, stored, done.Services)
	done.Instances = x.updateInstances(&next, stored, x.affectedGroups(stored, changes, &news))

	x.stored, x.last = stored, next
	return next, done
}

func (x *Deriver) affectedServices(stored spec.Desired, changes Changes, udpNews hashes, former placement) []string {
	names := slices.Clone(changes.Services)
	if changes.Instances || len(udpNews) > 0 {
		for name, v := range stored.VirtualServers {
			if udpNews.has(hashOf(&v)) || x.placement.differsFor(name, v.Address, former) {
				names = append(names, name)
			}
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

func (x *Deriver) updateServices(next *Derivation, stored spec.Desired, names []string) {
	running, values := revise(x.last.VirtualServers), revise(x.last.Values.Services)

	for _, name := range names {
		v, exists := stored.VirtualServers[name]
		derived := x.serviceValues(stored, name, v, next.Facts)
		if derived != nil {
			v = v.With(derived)
		}

		running.set(name, v, exists)
		values.set(name, derived, derived != nil)
		x.surveys.set(name, surveyOfService(stored, x.census.udp, name, &v), exists)
	}

	next.VirtualServers, next.Values.Services = running.entries, values.entries
	next.Survey = x.surveys.combined(stored)
}

func (x *Deriver) affectedGroups(stored spec.Desired, changes Changes, news *census) (groups [][]string) {
	hasServices, hadServices := len(stored.VirtualServers) > 0, len(x.stored.VirtualServers) > 0
	if changes.Instances || hasServices != hadServices {
		return spec.Groups(stored.VRRPInstances)
	}
	if !news.concernsInstances() {
		return nil
	}

	isListed := map[spec.Subject]bool{}
	for name, v := range stored.VRRPInstances {
		if key := spec.GroupKey(name, v); !isListed[key] && news.concerns(name, &v) {
			isListed[key] = true
			groups = append(groups, stored.GroupOf(name))
		}
	}
	return groups
}

func (x *Deriver) updateInstances(next *Derivation, stored spec.Desired, groups [][]string) (names []string) {
	running, values := revise(x.last.VRRPInstances), revise(x.last.Values.Instances)

	for _, members := range groups {
		g := groupOf(stored, members, next.Facts, &x.census)
		for i, v := range g.members {
			derived := g.derive(members[i], v)
			hasValues := len(derived.Reasons) > 0
			if hasValues {
				v = v.With(&derived)
			}

			running.set(members[i], v, true)
			values.set(members[i], &derived, hasValues)
		}
		names = append(names, members...)
	}

	if hasDeleted := len(running.entries) > len(stored.VRRPInstances); hasDeleted {
		for name := range x.last.VRRPInstances {
			if _, exists := stored.VRRPInstances[name]; !exists {
				running.set(name, spec.VRRPInstance{}, false)
				values.set(name, nil, false)
			}
		}
	}

	next.VRRPInstances, next.Values.Instances = running.entries, values.entries
	return names
}

// revision is a map that is copied before its first change, because readers share the original.
type revision[V any] struct {
	entries  map[string]V
	isCopied bool
}

func revise[V any](entries map[string]V) *revision[V] { return &revision[V]{entries: entries} }

func (r *revision[V]) set(name string, value V, exists bool) {
	former, existed := r.entries[name]
	isSame := existed == exists && (!exists || reflect.DeepEqual(former, value))
	if isSame {
		return
	}

	if !r.isCopied {
		r.entries, r.isCopied = maps.Clone(r.entries), true
	}
	switch {
	case !exists:
		delete(r.entries, name)
	case r.entries == nil:
		r.entries = map[string]V{name: value}
	default:
		r.entries[name] = value
	}
}
