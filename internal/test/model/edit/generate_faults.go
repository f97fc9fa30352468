package edit

import (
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
	Partial  Scenario = "partial"  // only the overlaps of partial failures
	Moves    Scenario = "moves"    // only the overlaps of planned moves
	Sources  Scenario = "sources"  // edits that all have late or unknown values
)

// Scenarios lists all scenarios.
var Scenarios = []Scenario{Edits, Reboots, Overlaps, Partial, Moves, Sources}

// stepsPer keeps sequences short, so that a run has many focuses and modes. Cheap steps make up for the first apply.
var stepsPer = map[Scenario]int{Edits: 14, Reboots: 20, Overlaps: 9, Sources: 3}

// Draw returns the sequence of a seed.
func Draw(seed uint64, scenarios []Scenario, topologies []Topology) Sequence {
	g := newGenerator(seed)
	scenario, f := pick(g, scenarios), pick(g, focuses)
	if scenario == Moves {
		scenario, f = Overlaps, plannedMoves
	}
	if fitting := slices.DeleteFunc(slices.Clone(f.topologies), func(t Topology) bool { return !slices.Contains(topologies, t) }); len(fitting) == 0 {
		f = focuses[0]
	} else if scenario == Overlaps {
		topologies = fitting
	}
	s := Sequence{Layout: pick(g, pick(g, topologies).layouts())}
	s.Layout.Derived = s.Layout.Topology.canDeriveSync() && seed%2 == 1
	isFocused := scenario == Overlaps && slices.Contains(f.topologies, s.Layout.Topology)
	needsFocus := !isFocused && !slices.Contains(Topologies, s.Layout.Topology)
	if needsFocus || scenario == Partial {
		scenario, f = Overlaps, partialFailures
	}

	c, pipeline, sources := s.Layout.Initial(), newPipelineDraw(seed), newSourceDraw(seed, scenario)
	add := func(step Step) {
		step = sources.adapt(pipeline.adapt(step, c), c)
		if t, ok := step.From(c); ok && len(step.Edits)+len(step.Faults) > 0 {
			s.Steps, c = append(s.Steps, step), t.Final
		}
	}
	next := g.step
	switch scenario {
	case Sources:
		next = g.spanningStep
	case Reboots:
		next = func(c Config) Step {
			kind, _ := typeOf(pick(g, []FaultKind{Shutdown, Crash}))
			f := g.fault(kind, c)
			f.At, f.Lasts = g.upTo(time.Second), g.upTo(16*time.Second)
			return Step{Faults: []Fault{f}}
		}
	case Overlaps:
		for range 3 {
			if len(f.modes) > 0 {
				add(Step{Edits: []string{pick(g, f.modes)}})
			}
		}
		g.families = f.families()
		repeats := newGenerator(^seed) // a stream of its own, which does not shift the other draws
		next = func(c Config) Step { return repeats.repeat(g.overlap(f, c), c) }
	}
	for tries := 0; len(s.Steps) < stepsPer[scenario] && tries < 200; tries++ {
		add(next(c))
	}
	return s
}

func pick[T any](g generator, from []T) T { return from[g.random.IntN(len(from))] }

func (g generator) upTo(limit time.Duration) time.Duration {
	return time.Duration(g.random.Int64N(limit.Milliseconds())) * time.Millisecond
}

// overlap draws an edit and up to three faults.
func (g generator) overlap(f focus, c Config) (step Step) {
	if g.random.IntN(100) < f.editShare {
		for tries, ok := 0, false; !ok && tries < 10; tries++ {
			if step, ok = g.extend(Step{}, c); ok && g.random.IntN(2) == 0 {
				step.Event = Saved
			}
		}
	}
	t, _ := step.From(c)
	add := func(kinds []FaultKind, spans bool) {
		for range 10 {
			kind, _ := typeOf(pick(g, kinds))
			fault, longer := g.fault(kind, c), step
			if spans {
				fault.At, fault.Lasts = g.upTo(ApplyAt), 2*ApplyAt+g.upTo(2*ApplyAt)
			}
			if longer.Faults = append(slices.Clip(step.Faults), fault); longer.faultsFit(t) && longer.fitsPartialAnycast(t) {
				step = longer
				return
			}
		}
	}
	if f.spanning != nil {
		add(f.spanning, true)
	}
	for range 1 + g.random.IntN(3-len(step.Faults)) {
		add(f.faults, false)
	}
	return step
}

// fault starts before the apply, among its first writes, during its trials, or afterward.
func (g generator) fault(kind faultType, c Config) Fault {
	f := Fault{
		Kind: kind.kind, Target: 1 + g.random.IntN(kind.targetsIn(c.layout.Topology)),
		At:    pick(g, []time.Duration{g.upTo(ApplyAt), ApplyAt + g.upTo(time.Second), g.upTo(3 * ApplyAt)}),
		Lasts: g.faultLength(),
	}
	if f.Kind == ServersLate {
		f.At, f.Lasts = 0, ApplyAt+f.Lasts
	}
	return f
}

func (g generator) faultLength() time.Duration {
	return pick(g, []time.Duration{g.upTo(5 * time.Second), 5*time.Second + g.upTo(20*time.Second), 20*time.Second + g.upTo(70*time.Second)})
}
