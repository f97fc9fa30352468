package edit

import (
	"slices"
)

// Event is something that happens around the apply of an edit.
type Event string

// The events.
const (
	Reboot    Event = "reboot"    // a director reboots before the apply
	Reinstall Event = "reinstall" // a director loses its state and is filled again before the apply
	Down      Event = "down"      // a director is down during the plan and the apply
	Dies      Event = "dies"      // a director goes down between the plan and the apply
	Alone     Event = "alone"     // only one anycast director can reach the servers; the others are a last resort
	Killed    Event = "killed"    // Terraform is killed during the apply, and run again
	Saved     Event = "saved"     // the plan is saved and then applied
	Discarded Event = "discarded" // the plan is saved and never applied
)

var events = []Event{Reboot, Reinstall, Down, Dies, Alone, Killed, Saved, Discarded}

// Step is one edit or a pair of edits in one apply, with an optional event.
type Step struct {
	// Edits holds names from List. In a pair, only the second may be of a class other than Right.
	Edits []string
	// Revert follows a right edit with an apply that undoes it.
	Revert bool
	Event  Event
	// Argument is the number of the event's director, from 1. For Killed it is the milliseconds from the first change.
	Argument int
	// Pipeline needs the event Saved.
	Pipeline Pipeline
	// Sources apply to the edits, but not to their preparation or correction.
	Sources []Source
	// Faults overlap with the apply and with each other. A step with faults needs no edit.
	Faults []Fault
}

// Transition is the configurations that a step goes through.
type Transition struct {
	// Prepared has what the edits require, Edited has the edits, and Final is where the next step starts.
	Prepared, Edited, Final Config
	// Class applies to the change from Prepared to Edited. The other changes are right.
	Class Class
	// Forced reports that a protocol may force an interruption, which the plan then has to announce.
	Forced bool
}

// Preparations returns the applies that lead from c to Prepared. NAT needs its sysctl and gateway in an earlier one.
func (t Transition) Preparations(c Config) []Config {
	first := c.clone()
	if t.Prepared.usesNAT() && !c.usesNAT() {
		first.assign("", natNetwork)
	}
	return slices.CompactFunc([]Config{c, first, t.Prepared}, Config.Equal)[1:]
}

// ChangesPool reports whether the edits write the resources of real servers.
func (t Transition) ChangesPool() bool {
	return t.changes("real_server") || t.changes(group) || t.changes("local")
}

// MovesVIP reports whether the edits move a VIP between VRRP instances.
func (t Transition) MovesVIP() bool { return t.changes("vrrp_instance.api") }

// replacesService reports whether the web service's name changes together with its endpoint, so that Terraform replaces it.
func (t Transition) replacesService() bool {
	return t.changes("local.service") && (t.changes("local.vip") || t.changes("local.port"))
}

// ChangesElection reports whether the edits change the VIP or the trackers of the web service's instance.
func (t Transition) ChangesElection() bool {
	return slices.ContainsFunc([]string{"local.vip", instance + ".track_scripts", instance + ".track_interfaces", instance + ".track_virtual_servers"}, t.changes)
}

// SeparatesPeers reports whether directors with and without the edits may drop each other's adverts.
func (t Transition) SeparatesPeers() bool {
	return t.Prepared.get("local.vip") != t.Edited.get("local.vip") || slices.ContainsFunc([]string{"virtual_router_id", "version", "auth_pass_wo", "auth_pass_wo_version", "auth_hmac", "unicast"},
		func(attribute string) bool { return t.changes(instance + "." + attribute) })
}

// ChangesAuth reports whether the edits change how adverts are signed.
func (t Transition) ChangesAuth() bool { return t.changes(instance + ".auth_hmac") }

// Effect returns the kind of fault that one amounts to. An instance that ignores its carrier stays active without it.
func (t Transition) Effect(kind FaultKind) FaultKind {
	if kind == Unplug && !t.always(func(c Config) bool { return c.get(instance+".track_primary_interface") != "false" }) {
		return Partition
	}
	return kind
}

// changes reports whether the edits change anything at or below a path.
func (t Transition) changes(path string) bool {
	for _, c := range []Config{t.Prepared, t.Edited} {
		for p := range c.values {
			if within(p, path) && t.Prepared.values[p] != t.Edited.values[p] {
				return true
			}
		}
	}
	return false
}

// LeavesDirectRouting reports whether a server changes from direct routing, which breaks its open connections: IPVS
// caches one route per server, for the connections of both methods.
func LeavesDirectRouting(before, after Config) bool { return entersDirectRouting(after, before) }

// entersDirectRouting reports whether a server changes to direct routing. Under traffic that is never a right edit: the
// cached route can cut the server off for good.
func entersDirectRouting(before, after Config) bool {
	return slices.ContainsFunc(before.webServers(), func(old Server) bool {
		return old.Method != "dr" && slices.ContainsFunc(after.webServers(), func(s Server) bool { return s.Method == "dr" && s.Address == old.Address })
	})
}

func find(name string) (edit, bool) {
	for i := range catalog {
		if catalog[i].name == name {
			return catalog[i], true
		}
	}
	return edit{}, false
}

// From returns what the step does to a configuration. It returns false if the step makes no sense there, so any part of a
// sequence can be run by skipping such steps.
func (s Step) From(c Config) (t Transition, ok bool) {
	var edits []edit
	t.Class = Right
	for _, name := range s.Edits {
		e, found := find(name)
		if !found || !e.appliesTo(c) || t.Class != Right || e.witnessed && (len(s.Edits) > 1 || len(s.Faults) > 0 || s.Event != "") {
			return t, false
		}
		edits = append(edits, e)
		t.Class, t.Forced = e.class, t.Forced || e.forced
	}
	if t.Prepared = c.preparedFor(edits...); !t.Prepared.valid() || t.Prepared.belowQuorum() || len(edits) == 2 && !independent(t.Prepared, edits[0], edits[1]) {
		return t, false
	}
	t.Edited = t.Prepared.edited(edits...)
	t.Forced = t.Forced || t.replacesService()
	t.Final = t.Edited
	if t.Class != Right {
		t.Final = t.Prepared.edited(edits[:len(edits)-1]...)
	}
	ok = t.Final.valid() && t.Edited.validDiscovery() && !t.Edited.hasSecretInGroup() && (edits == nil || !t.Edited.Equal(t.Prepared)) && s.eventFits(t) &&
		s.pipelineFits() && s.faultsFit(t) && s.fitsPartialAnycast(t) && implies(c.layout.Topology.ServesLocally(), !t.Edited.usesIPVS()) &&
		implies(t.Edited.belowQuorum() && t.Class == Right, !t.changes(service+".quorum"))
	if t.Class == Mistake || t.Class == Slip {
		t.Edited.limitStartup(t.Prepared)
	}
	if s.Revert || s.Event == Discarded || t.Final.belowQuorum() {
		t.Final = t.Prepared
	}
	ok = ok && s.sourcesFit(t) && s.cutoverFits()
	return t, ok && !entersDirectRouting(c, t.Prepared) && !entersDirectRouting(t.Prepared, t.Final) &&
		(t.Class != Right || !entersDirectRouting(t.Prepared, t.Edited) && !entersDirectRouting(t.Edited, t.Final))
}

// limitStartup gives short timeouts to the resources of new servers. Otherwise an apply would wait minutes for servers
// that never pass.
func (c Config) limitStartup(before Config) {
	for _, path := range c.resources("real_server") {
		address := c.serverAddress(path)
		if slices.ContainsFunc(before.webServers(), func(s Server) bool { return s.Address.String() == address && s.Weight != "0" }) ||
			c.get(path+".weight") == "0" {
			continue
		}
		if c.grouped() {
			path = group
		}
		c.assign(path, `timeouts.create="10s"; timeouts.update="10s"`)
	}
}

func (e edit) appliesTo(c Config) bool {
	if c.layout.Topology.HasDatabases() && !e.suitsDatabases() {
		return false
	}
	if c.layout.Topology.ServesLocally() && !within(e.prefix, instance) && !within(e.prefix, "check_script") {
		return false
	}
	return !slices.ContainsFunc(e.conditions, func(holds func(Config) bool) bool { return !holds(c) })
}

func (c Config) preparedFor(edits ...edit) Config {
	c = c.clone()
	for _, e := range edits {
		for _, prepare := range e.preparations {
			prepare(c)
		}
	}
	return c
}

func (c Config) edited(edits ...edit) Config {
	var resets, changes []func(Config)
	for _, e := range edits {
		resets, changes = append(resets, e.resets...), append(changes, e.changes...)
	}
	c = c.clone()
	for _, change := range append(resets, changes...) {
		change(c)
	}
	return c
}

// independent reports whether two edits keep their classes when combined: neither overwrites the other or what it requires.
func independent(c Config, first, second edit) bool {
	if second.class == Request || first.name == second.name || !first.appliesTo(c) {
		return false
	}
	half := c.edited(first)
	return half.valid() && !half.belowQuorum() && !half.Equal(c) && c.preparedFor(first).Equal(c) &&
		second.appliesTo(c) && second.appliesTo(half) && half.preparedFor(second).Equal(half) &&
		c.edited(second).has("real_server") && !c.edited(first, second).belowQuorum() && c.edited(first, second).Equal(c.edited(second, first))
}

// SurvivesReboot reports whether any director can reboot without the loss of a connection.
func (c Config) SurvivesReboot() bool {
	topology := c.layout.Topology
	return topology != Single && len(c.Carriers()) == len(topology.Directors()) &&
		(topology == Anycast || c.SyncsConnections())
}

func (s Step) eventFits(t Transition) bool {
	topology := t.Prepared.layout.Topology
	if t.Prepared.values["real_server_group.extra.virtual_server"] == `"extra"` { // Terraform could not create it again
		return !s.Revert && (s.Event == "" || s.Event == Saved)
	}
	switch s.Event {
	case Down, Dies:
		return t.redundant() && t.toleratesAbsence() && !t.separatesSync()
	case Alone:
		return t.redundant() && topology == Anycast && t.Class == Mistake && len(s.Edits) == 1 && t.Prepared.hasInitialChecks() &&
			len(t.Prepared.Services()) == 1 && !t.Prepared.has(service+".fail_open")
	case Killed:
		return t.Class != Request
	}
	return true
}

// redundant reports whether there are several directors, and each can take the VIP.
func (t Transition) redundant() bool {
	n := len(t.Prepared.layout.Topology.Directors())
	return n > 1 && len(t.Prepared.Carriers()) == n && len(t.Edited.Carriers()) == n
}

// separatesSync reports whether directors with and without the edits may lose each other's sync messages. The provider rejects
// such an edit while a director is down.
func (t Transition) separatesSync() bool {
	const sync = settings + ".connection_sync"
	separates := func(attribute string) bool {
		return attribute != "ttl" && attribute != "refresh" && t.changes(sync+"."+attribute)
	}

	attributes := slices.Concat(t.Prepared.children(sync), t.Edited.children(sync))
	return t.Prepared.has(sync) && t.Edited.has(sync) && slices.ContainsFunc(attributes, separates)
}

// toleratesAbsence reports whether the edit keeps its class while a director is down.
func (t Transition) toleratesAbsence() bool {
	// With one director left, following the wrong instance is no mistake yet.
	return t.Edited.get(service+".follow") != "api" &&
		t.Edited.get(udpPlacement) == "" && t.Edited.get("bgp_peer.r3.directors") == "" &&
		!t.Edited.has("bgp_peer.r1.for_each") && !t.changes(instance+".auth_hmac") // which requires every member
}
