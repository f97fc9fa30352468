package keepalived

import (
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// tracked is a line that names an interface, script or process to track.
type tracked struct {
	name string
	// weight and inverse are nil unless the line sets them.
	weight  *int
	inverse *bool
	at      *statement
}

// tracker is a tracked line with its defaults filled in.
type tracker struct {
	spec.Track
	name string
	// script is nil for an interface.
	script *script
	at     *statement
}

const maxTrackWeight = 253

// readTracked reads lines such as "chk_haproxy weight -20 reverse".
func readTracked(to remarkTarget, s *statement) []tracked {
	var list []tracked
	for _, one := range s.body {
		t := tracked{name: one.words[0], at: one}
		if len(one.words) > 1 {
			if one.words[1] != "weight" || len(one.words) == 2 {
				to.list().todo(one, "keepalived ignores the whole line, so it is not tracked: only weight N may follow the name")
				continue
			}
			if n, ok := (bounds{low: -254, high: 254}).read(to, one, one.words[2]); ok {
				t.weight = &n
			}

			rest := one.words[3:]
			if option := one.word(3); option == "reverse" || option == "noreverse" {
				t.inverse = new(option == "reverse")
				rest = rest[1:]
			}
			if len(rest) > 0 {
				to.list().todo(one, "keepalived ignores %q", strings.Join(rest, " "))
			}
		}
		list = append(list, t)
	}
	return list
}

// trackers resolves the tracked lines of an instance or sync group. The first line for an object counts.
func (v *instance) trackers(d *director) (all []tracker) {
	type object struct {
		name   string
		script *script
	}
	seen := map[object]bool{}
	add := func(t tracked, s *script) {
		if seen[object{t.name, s}] {
			v.note(t.at, "keepalived ignores it: %s is already tracked", t.name)
			return
		}
		seen[object{t.name, s}] = true
		all = append(all, v.newTracker(t, s))
	}

	for _, t := range v.interfaces {
		add(t, nil)
	}
	for _, kind := range []struct {
		block string
		lines []tracked
	}{{"vrrp_script", v.scripts}, {"vrrp_track_process", v.processes}, {"track_file", v.files}} {
		for _, t := range kind.lines {
			switch i, found := d.scriptIndex.trackable[scriptBlock{kind.block, t.name}]; {
			case !found:
				v.todo(t.at, "keepalived ignores it: no %s of this name runs anything", kind.block)
			case i >= v.definedScripts:
				v.todo(t.at, "not tracked, because keepalived ignores a %s that is defined below its use: to track it, move it up and convert again", kind.block)
			default:
				add(t, d.scripts[i])
			}
		}
	}
	return all
}

// newTracker applies the settings of a tracked line over the defaults of its script, which is nil for an interface.
func (v *instance) newTracker(t tracked, s *script) tracker {
	one := tracker{name: t.name, script: s, at: t.at}
	if s != nil {
		one.name = s.name
		one.Track = spec.Track{Weight: s.weight, Inverse: s.inverse}
	}

	if t.weight != nil {
		one.Weight = *t.weight
	}
	if t.inverse != nil {
		one.Inverse = *t.inverse
	}

	if s != nil && s.File != "" {
		one.Track = fileTrack(v, t.at, one.Track)
	}
	one.Weight = max(-maxTrackWeight, min(maxTrackWeight, one.Weight))
	return one
}

// trackSet merges the trackers of one kind as keepalived does: a later one replaces a weight, but never a weight of 0.
type trackSet map[string]spec.Track

func (set trackSet) add(name string, track spec.Track) {
	if before, has := set[name]; !has || before.Weight != 0 {
		set[name] = track
	}
}

// completeTracking sets what the instance tracks: its own lines, the interfaces of its addresses, routes and rules, and the
// lines of its sync group, in this order.
func (v *instance) completeTracking(d *director) {
	interfaces, scripts := trackSet{}, trackSet{}
	add := func(t tracker) {
		switch {
		case t.script == nil && t.name == v.Interface:
			v.note(t.at, "keepalived ignores it: an instance always tracks its own interface, without a weight")
		case t.script == nil:
			interfaces.add(t.name, t.Track)
		case t.script.shell != "":
			t.script.tracked = true
			v.differ(t.at, "not tracked, because the script is omitted: add it as track_scripts = { %s = { weight = %d } }", t.name, t.Weight)
		default:
			t.script.tracked = true
			scripts.add(t.name, t.Track)
		}
	}

	for _, t := range v.trackers(d) {
		isScript := t.script != nil && t.script.at.words[0] == "vrrp_script"
		weightedScript := isScript && t.Weight != 0
		switch {
		case weightedScript && v.group != nil && !v.group.weighted:
			v.todo(t.at, "not tracked, because keepalived ignores a script with a weight in a sync group without sync_group_tracking_weight")
		case weightedScript && v.owner:
			v.note(t.at, noOwnerWeights)
		default:
			add(t)
		}
	}

	named := maps.Clone(interfaces)
	v.trackUsedInterfaces(interfaces)

	if v.group != nil {
		for _, t := range v.group.shared {
			add(t)
		}
	}

	if v.owner {
		v.dropWeights(interfaces, scripts)
	}
	v.reconcileAddresses(interfaces, named)

	if len(interfaces) > 0 {
		v.TrackInterfaces = interfaces
	}
	if len(scripts) > 0 {
		v.TrackScripts = scripts
	}
}

// trackUsedInterfaces adds the interfaces of the instance's addresses, routes and rules, without a weight.
func (v *instance) trackUsedInterfaces(interfaces trackSet) {
	require := func(name string, at *statement) {
		if name == "" || name == v.Interface {
			return
		}
		if interfaces[name].Weight != 0 {
			v.note(at, "the instance is in fault while %s is down, as with keepalived: its weight in track_interface has no effect", name)
		}
		interfaces.add(name, spec.Track{})
	}

	for _, a := range v.addresses {
		if !a.noTrack {
			require(a.on, a.at)
		}
	}
	for _, r := range v.routes {
		if r.tracked {
			require(r.Interface, r.at)
		}
	}
	for _, r := range v.rules {
		if !r.noTrack {
			require(r.InputInterface, r.at)
			require(r.OutputInterface, r.at)
		}
	}
}

const noOwnerWeights = "keepalived ignores weights at priority 255"

// dropWeights removes the weighted trackers of an address owner, whose priority never changes in keepalived.
func (v *instance) dropWeights(sets ...trackSet) {
	for _, set := range sets {
		for _, name := range slices.Sorted(maps.Keys(set)) {
			if set[name].Weight != 0 {
				delete(set, name)
				v.note(v.at, "%s is not tracked: %s", name, noOwnerWeights)
			}
		}
	}
}

// reconcileAddresses accounts for the interfaces of VIPs, which an agent tracks by itself unless they have a weight.
func (v *instance) reconcileAddresses(interfaces, named trackSet) {
	var implied []string
	for _, a := range v.addresses {
		if a.excluded || a.on == "" || a.on == v.Interface {
			continue
		}

		track, has := interfaces[a.on]
		_, isNamed := named[a.on]
		switch {
		case !has:
			v.differ(a.at, "no_track: the instance is in fault while %s is down, unless track_interfaces gives it a weight", a.on)
		case track.Weight != 0:
			v.note(a.at, "no_track: the weight of %s in track_interfaces counts", a.on)
		case track.Inverse:
			v.differ(a.at, "the instance is always in fault: this VIP needs %s up, and track_interfaces needs it down", a.on)
		case !isNamed:
			implied = append(implied, a.on)
		}
	}

	for _, name := range implied {
		delete(interfaces, name)
	}
}

// resolve prepares the trackers that all members share.
func (g *syncGroup) resolve(d *director) {
	g.shared = g.trackers(d)
	if !slices.ContainsFunc(g.instances, func(v *instance) bool { return v.owner }) {
		return
	}

	for i, t := range g.shared {
		if t.Weight != 0 {
			g.shared[i].Weight = 0
			g.note(t.at, "its weight is 0, as with keepalived: a member has priority 255")
		}
	}
}

// checkPriorities reports what follows from an agent giving all members the lowest of their priorities.
func (g *syncGroup) checkPriorities() {
	first := g.instances[0]
	if slices.ContainsFunc(g.instances, func(v *instance) bool { return v.Priority != first.Priority }) {
		first.note(g.at, "all members advertise the lowest of their priorities")
	}

	for _, of := range []func(*instance) map[string]spec.Track{
		func(v *instance) map[string]spec.Track { return v.TrackInterfaces },
		func(v *instance) map[string]spec.Track { return v.TrackScripts },
	} {
		uneven := map[string]bool{}
		for _, v := range g.instances {
			for name, track := range of(v) {
				if track.Weight != 0 && slices.ContainsFunc(g.instances, func(o *instance) bool { return of(o)[name] != track }) {
					uneven[name] = true
				}
			}
		}
		for _, name := range slices.Sorted(maps.Keys(uneven)) {
			first.differ(g.at, "the members have different weights for %s: keepalived applies each to one member, "+
				"and here the lowest priority counts for all; give all members the same weight", name)
		}
	}
}
