package edit

import (
	"maps"
	"slices"
	"time"
)

// Scenario is a kind of random sequence.
type Scenario string

// The scenarios.
const (
	Edits    Scenario = "edits"    // edits from the whole catalog, with at most one event each
	Reboots  Scenario = "reboots"  // one shutdown or crash at a time
	Overlaps Scenario = "overlaps" // failures and other actors, during applies and during each other
)

// Scenarios lists all scenarios.
var Scenarios = []Scenario{Edits, Reboots, Overlaps}

// modes are the edits that change how a cluster reacts to faults. A sequence of overlaps starts with some of them.
var modes = []string{
	"virtual_server.follow=lvs_vrrp_instance.web.name", "vrrp_instance.auth_hmac.keys.secret_wo=the-first-key-of-at-least-32-bytes",
	"vrrp_instance.preempt=false", "vrrp_instance.unicast=true", "vrrp_instance.virtual_mac=true", "track-script",
	"vrrp_instance.track_virtual_servers.weight=0", "virtual_server.forwarding_method=nat", "virtual_server.on_failure=quiesce",
	"virtual_server.directors=d1", "add-service", "ipvs_settings.sysctls.conn_reuse_mode=2",
}

// Draw returns the sequence of a seed.
func Draw(seed uint64, scenarios []Scenario, topologies []Topology) Sequence {
	g := newGenerator(seed)
	scenario, s := pick(g, scenarios), Sequence{Layout: pick(g, pick(g, topologies).layouts())}
	c := s.Layout.Initial()
	add := func(step Step) {
		if t, ok := step.From(c); ok && len(step.Edits)+len(step.Faults) > 0 {
			s.Steps, c = append(s.Steps, step), t.Final
		}
	}
	next := g.step
	switch scenario {
	case Reboots:
		next = func(c Config) Step {
			kind, _ := typeOf(pick(g, []FaultKind{Shutdown, Crash}))
			f := g.fault(kind, c)
			f.At, f.Lasts = g.upTo(time.Second), g.upTo(16*time.Second)
			return Step{Faults: []Fault{f}}
		}
	case Overlaps:
		for range 3 {
			add(Step{Edits: []string{pick(g, modes)}})
		}
		// The details of probes and hooks do not interact with faults.
		maps.DeleteFunc(g.families, func(name string, _ []string) bool {
			return slices.Contains([]string{"service check", "server check", "TLS", "bookkeeping"}, name)
		})
		next = g.overlap
	}
	for len(s.Steps) < sequenceLength*2/3 {
		add(next(c))
	}
	return s
}

func pick[T any](g generator, from []T) T { return from[g.random.IntN(len(from))] }

func (g generator) upTo(limit time.Duration) time.Duration {
	return time.Duration(g.random.Int64N(limit.Milliseconds())) * time.Millisecond
}

// overlap draws up to three faults, and every other time an edit. Kinds that seldom fit are preferred where they do.
func (g generator) overlap(c Config) (step Step) {
	for ok := g.random.IntN(2) == 0; !ok; {
		if step, ok = g.extend(Step{}, c); g.random.IntN(2) == 0 {
			step.Event = Saved
		}
	}
	t, _ := step.From(c)
	kinds := slices.DeleteFunc(slices.Clone(faultTypes), func(f faultType) bool { return !f.fits(t) })
	for _, f := range slices.Clone(kinds) {
		if slices.Contains([]FaultKind{ProxyDies, ProxySick, ServersLate, WrongKey, Failover}, f.kind) {
			kinds = append(kinds, f, f)
		}
	}
	for range min(len(kinds), 1+g.random.IntN(3)) {
		longer := step
		if longer.Faults = append(slices.Clip(step.Faults), g.fault(pick(g, kinds), c)); longer.faultsFit(t) && longer.fitsPartialAnycast(t) {
			step = longer
		}
	}
	return step
}

// fault starts before the apply, among its first writes, during its trials, or afterward.
func (g generator) fault(kind faultType, c Config) Fault {
	f := Fault{
		Kind: kind.kind, Target: 1 + g.random.IntN(kind.targetsIn(c.layout.Topology)),
		At:    pick(g, []time.Duration{g.upTo(ApplyAt), ApplyAt + g.upTo(time.Second), g.upTo(3 * ApplyAt)}),
		Lasts: pick(g, []time.Duration{g.upTo(5 * time.Second), 5*time.Second + g.upTo(20*time.Second), 20*time.Second + g.upTo(40*time.Second)}),
	}
	if f.Kind == ServersLate {
		f.At, f.Lasts = 0, ApplyAt+f.Lasts
	}
	return f
}
