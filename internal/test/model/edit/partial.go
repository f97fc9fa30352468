package edit

import (
	"slices"
	"time"
)

// This file has the partial failures, in which a director runs but serves worse than another one.

// RoleCheckInterval is how often the directors check their databases.
const RoleCheckInterval = time.Second

// everyFact is the value of yield_on that names all facts.
const everyFact = `["service", "network", "superseded"]`

// RoleChanges are the faults of the databases. If their target is the primary, they apply to the next director.
var RoleChanges = []FaultKind{Switchover, Promote, RestartsEmpty, BootsWritable}

var (
	linkFailures = []FaultKind{SendOnly, ReceiveOnly, LosesRouter}
	// besideRoles are the faults that leave it clear which database is the true primary.
	besideRoles = []FaultKind{Deaf, Mute, RouterDies}
	// partialFaults are the faults that the oracle can combine with a partial failure.
	partialFaults = slices.Concat(RoleChanges, linkFailures, besideRoles, []FaultKind{Unreadable, CannotRead, ProxyDies, Crash, Shutdown})
)

const modeEveryFact = "vrrp_instance.yield_on=service_network_superseded"

var partialFailures = focus{
	topologies: []Topology{Pair, Proxy, ProxyTrio, Database, DatabaseTrio},
	faults:     partialFaults,
	modes: []string{
		modeEveryFact, modeEveryFact, modeEveryFact + ",small-weight", modeEveryFact + ",no-preempt",
		"vrrp_instance.unicast=true", "vrrp_instance.virtual_mac=true",
	},
}

// yieldEdits declares the edits of yield_on, also with weights that would not move the VIP.
func yieldEdits(s scope) {
	s.right(`recommended=false; recommended=true`)
	s.right(`yield_on=["network"]`)
	s.right(`yield_on=["superseded"]`, on(Database, DatabaseTrio))
	s.wrong(`yield_on=["proxy"]`)

	const values = `yield_on=["service"]; yield_on=` + everyFact
	s.right(values)

	s = s.and(on(Proxy, ProxyTrio), preferD1)
	s.right(values, tagged("small-weight"), with(`members.d1.priority=200`))
	s.right(values, tagged("no-preempt"), with(`preempt=false; preempt_delay=`))
}

// YieldsOnEverything reports whether yield_on names all facts.
func (c Config) YieldsOnEverything() bool { return c.values[instance+".yield_on"] == everyFact }

// suitsDatabases reports whether an edit keeps its class although only one director may hold the VIP.
func (e edit) suitsDatabases() bool {
	attributes := []string{"yield_on", "name", "advertisement_interval", "virtual_mac", "sync_group"}
	return slices.ContainsFunc(attributes, func(a string) bool { return e.path == instance+"."+a })
}

// electsWithoutEdit is the condition of the partial failures. The oracle does not know what they may do to an apply.
func (t Transition) electsWithoutEdit() bool { return t.elects() && t.Edited.Equal(t.Prepared) }

func (t Transition) hasRoles() bool {
	return t.electsWithoutEdit() && t.Prepared.layout.Topology.HasDatabases()
}

// partialFailuresFit reports whether the oracle knows what to expect of the step's partial failures.
func (s Step) partialFailuresFit() bool {
	switch {
	case s.Has(RoleChanges...):
		return s.count(besideRoles...) == len(s.Faults)-1
	case s.Has(RouterDies) && s.Has(linkFailures...): // without a router, no director can show that it does better
		return false
	case s.Has(linkFailures...), s.Has(Unreadable, CannotRead):
		return s.count(partialFaults...) == len(s.Faults)
	}
	return true
}

func (s Step) count(kinds ...FaultKind) (n int) {
	for _, f := range s.Faults {
		if slices.Contains(kinds, f.Kind) {
			n++
		}
	}
	return n
}
