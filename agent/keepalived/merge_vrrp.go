package keepalived

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// router is a virtual router: the instances of all directors that have its id and family.
type router struct {
	remarks
	spec.VRRPInstance
	name, label string
	at          *statement
	members     []member
	// others are unicast peers that are not members.
	others []netip.Addr
	// recommended are the settings that keepalived.conf does not have.
	recommended object
	// hooksStart has the services that its hooks start or restart.
	hooksStart []string
}

// member is a director's part in a virtual router.
type member struct {
	director string
	*instance
}

func (r *router) directorNames() (names []string) {
	for _, m := range r.members {
		names = append(names, m.director)
	}
	return names
}

func (r *router) priorities() (all []int) {
	for _, m := range r.members {
		all = append(all, m.Priority)
	}
	return all
}

// routers matches the instances of all directors.
func routers(directors []*director) []*router {
	var all []*router
	for _, d := range directors {
		for _, v := range d.instances {
			r := routerOf(all, d.name, v)
			if r == nil {
				r = &router{VRRPInstance: v.VRRPInstance, name: v.name, at: v.at}
				all = append(all, r)
			}
			r.members = append(r.members, member{d.name, v})
		}
	}

	alignGroupHooks(all)
	for _, r := range all {
		r.merge(len(directors))
	}
	return all
}

// routerOf returns the virtual router that an instance of a director belongs to, or nil. Where the same id is used on
// several networks, addresses and names distinguish the routers.
func routerOf(all []*router, director string, v *instance) *router {
	var best *router
	points := 0
	for _, r := range all {
		sameIdentity := r.VirtualRouterID == v.VirtualRouterID && r.Family() == v.Family()
		if !sameIdentity || r.members[len(r.members)-1].director == director {
			continue
		}

		p := 1
		if r.name == v.name {
			p += 2
		}
		if slices.ContainsFunc(r.VirtualAddresses, func(a netip.Prefix) bool { return slices.Contains(v.VirtualAddresses, a) }) {
			p += 4
		}
		if p > points {
			best, points = r, p
		}
	}
	return best
}

func (r *router) merge(directors int) {
	for _, m := range r.members {
		r.remarks = append(r.remarks, m.remarks...)
	}

	if len(r.members) > 1 {
		r.mergeAddresses()
		r.mergePreemption()
		r.mergeTracks("interface", func(v *spec.VRRPInstance) *map[string]spec.Track { return &v.TrackInterfaces })
		r.mergeTracks("script", func(v *spec.VRRPInstance) *map[string]spec.Track { return &v.TrackScripts })
		r.compare()
		r.checkPriorities()
	} else if directors > 1 {
		r.todo(r.at, "only %s has an instance with the ID %d: no director can take over from it", r.members[0].director, r.VirtualRouterID)
	}
	r.mergeUnicast()
}

// mergeAddresses takes the union of the members' addresses, and adds a TODO if they differ.
func (r *router) mergeAddresses() {
	for _, m := range r.members[1:] {
		if missing := sets.Difference(r.VirtualAddresses, m.VirtualAddresses); len(missing) > 0 {
			r.todo(m.at, "%s lacks %s, which others have: all directors get it; keepalived up to 2.3.2 drops adverts with another list, and then two are active; decide which addresses are right",
				m.director, join(missing))
		}
		if more := sets.Difference(m.VirtualAddresses, r.VirtualAddresses); len(more) > 0 {
			r.todo(m.at, "only %s has %s: all directors get it; keepalived up to 2.3.2 drops adverts with another list, and then two are active; decide which addresses are right",
				m.director, join(more))
			r.VirtualAddresses = append(slices.Clone(r.VirtualAddresses), more...)
			r.addOptions(more, m.AddressOptions)
		}
		r.mergeExcluded(m)
	}
}

// addOptions copies a member's options for the addresses that only it has.
func (r *router) addOptions(addresses []netip.Prefix, from map[netip.Prefix]spec.AddressOptions) {
	all := maps.Clone(r.AddressOptions)
	for _, p := range addresses {
		if o, has := from[p]; has {
			if all == nil {
				all = map[netip.Prefix]spec.AddressOptions{}
			}
			all[p] = o
		}
	}
	r.AddressOptions = all
}

func (r *router) mergeExcluded(m member) {
	for _, x := range r.ExcludedAddresses {
		at := slices.IndexFunc(m.ExcludedAddresses, func(y spec.ExcludedAddress) bool { return y.Address == x.Address })
		switch {
		case at < 0 && !slices.Contains(m.VirtualAddresses, x.Address):
			r.todo(m.at, "%s lacks %s, which others have: all directors get it", m.director, x.Address)
		case at >= 0 && m.ExcludedAddresses[at] != x:
			r.todo(m.at, "%s has %s with a different interface or label than %s, whose settings apply to all", m.director, x.Address, r.members[0].director)
		}
	}

	for _, x := range m.ExcludedAddresses {
		sameAddress := func(y spec.ExcludedAddress) bool { return y.Address == x.Address }
		if slices.ContainsFunc(r.ExcludedAddresses, sameAddress) || slices.Contains(r.VirtualAddresses, x.Address) {
			continue
		}
		r.todo(m.at, "only %s has %s: all directors get it", m.director, x.Address)
		r.ExcludedAddresses = append(slices.Clone(r.ExcludedAddresses), x)
	}
}

func join[T fmt.Stringer](list []T) string {
	return spec.Join(list, ", ")
}

// mergePreemption merges the preemption settings. It ignores the member with the lowest priority, which never preempts.
func (r *router) mergePreemption() {
	byPriority := slices.SortedFunc(slices.Values(r.members), func(a, b member) int { return cmp.Compare(b.Priority, a.Priority) })
	first := byPriority[0]
	r.Preempt, r.PreemptDelay = first.Preempt, first.PreemptDelay

	for _, m := range byPriority[1:] {
		if m.Preempt == first.Preempt && m.PreemptDelay == first.PreemptDelay {
			continue
		}
		if m.Priority == byPriority[len(byPriority)-1].Priority {
			r.note(cmp.Or(m.noPreempt, m.preemptDelay, first.noPreempt, first.preemptDelay, m.at), "it has no effect on %s, which has the lowest priority and never preempts", m.director)
			continue
		}
		r.todo(m.at, "%s and %s differ in preemption: the setting of %s applies to all", first.director, m.director, first.director)
	}
}

// mergeTracks takes the union of the members' trackers of one kind.
func (r *router) mergeTracks(kind string, of func(*spec.VRRPInstance) *map[string]spec.Track) {
	all := map[string]spec.Track{}
	from := map[string]string{} // the director whose setting is used
	for _, m := range r.members {
		for tracked, track := range *of(&m.VRRPInstance) {
			if _, exists := all[tracked]; !exists {
				all[tracked], from[tracked] = track, m.director
			}
		}
	}

	for _, tracked := range slices.Sorted(maps.Keys(all)) {
		for _, m := range r.members {
			track, exists := (*of(&m.VRRPInstance))[tracked]
			switch {
			case !exists && kind == "interface" && tracked == m.Interface: // always tracked
			case !exists:
				r.todo(m.at, "%s does not track the %s %s, and others do: all directors track it", m.director, kind, tracked)
			case track != all[tracked]:
				r.todo(m.at, "%s gives the %s %s the weight %d, and %s %d: the latter applies to all", m.director, kind, tracked, track.Weight, from[tracked], all[tracked].Weight)
			}
		}
	}

	if len(all) > 0 {
		*of(&r.VRRPInstance) = all
	}
}

// compare reports all other fields that differ. The first member's values are used.
func (r *router) compare() {
	own := map[string]bool{"interface": true, "priority": true, "preempt": true, "preempt_delay": true, "virtual_addresses": true, "excluded_addresses": true,
		"track_scripts": true, "track_interfaces": true, "unicast_source": true, "unicast_peers": true, "auth_pass": true, "notify": true}

	first := r.members[0]
	usual := fieldsOf(first.VRRPInstance)
	for _, m := range r.members[1:] {
		fields := fieldsOf(m.VRRPInstance)
		for _, name := range usual.differences(fields) {
			if !own[name] {
				r.todo(m.at, "%s differs: %s for %s, %s for %s, whose value applies to all",
					name, shownValue(fields.get(name)), m.director, shownValue(usual.get(name)), first.director)
			}
		}

		r.compareHooks(first, m)
		r.compareKeys(first, m)
		if m.AuthPass != first.AuthPass {
			r.todo(m.at, "%s and %s have different passwords, so they ignore each other's adverts and both are active: set the correct one", first.director, m.director)
		}
	}
}

func shownValue(v any) string {
	if v == nil {
		return "none"
	}
	return render(v)
}

// checkPriorities reports priorities that prevent a takeover.
func (r *router) checkPriorities() {
	byPriority := slices.SortedFunc(slices.Values(r.members), func(a, b member) int { return cmp.Compare(b.Priority, a.Priority) })
	first, second := byPriority[0], byPriority[1]
	if first.Priority == second.Priority {
		r.todo(second.at, "%s and %s have the same priority: the higher address wins; give each a different priority", first.director, second.director)
	}

	// Without preemption no weight is large enough, which the nopreempt line already reports.
	if !r.Preempt {
		return
	}

	if small, found := serving.FindSmallWeights(r.VRRPInstance, r.priorities()); found {
		r.todo(first.at, "as in keepalived, %s: %s", small.Problem(), small.Fix())
	}
}

// mergeUnicast collects the unicast peers that are not members.
func (r *router) mergeUnicast() {
	if !r.unicasts() {
		return
	}

	if len(r.members) == 2 {
		// Each member's peer must be the other member.
		for i, m := range r.members {
			other := r.members[1-i].instance
			if !other.UnicastSource.IsValid() && len(m.UnicastPeers) == 1 {
				other.UnicastSource = m.UnicastPeers[0]
			}
		}
	}

	known := map[netip.Addr]bool{}
	for _, m := range r.members {
		known[m.UnicastSource] = true
	}
	for _, m := range r.members {
		for _, peer := range m.UnicastPeers {
			if !known[peer] {
				known[peer] = true
				r.others = append(r.others, peer)
			}
		}
		if len(m.UnicastPeers) == 0 {
			r.todo(m.at, "%s has no unicast peers, but others do: all directors use unicast", m.director)
		}
	}
}
