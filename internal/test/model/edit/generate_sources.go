package edit

import (
	"math/rand/v2"
	"slices"
	"time"
)

// sourceOdds is the inverse probability that an edit has sources, outside the scenario in which each one does.
const sourceOdds = 4

// sourceDraw gives the edits of a sequence their sources. It has its own random numbers, so that the sources do not affect
// which edits and faults a seed has.
type sourceDraw struct {
	generator
	always bool
}

func newSourceDraw(seed uint64, scenario Scenario) sourceDraw {
	return sourceDraw{generator{random: rand.New(rand.NewPCG(seed, 2))}, scenario == Sources}
}

// adapt returns a step with up to two sources.
func (d sourceDraw) adapt(step Step, c Config) Step {
	if drawn := d.always || d.random.IntN(sourceOdds) == 0; !drawn {
		return step
	}
	t, ok := step.From(c)
	if !ok {
		return step
	}

	for range 1 + d.random.IntN(2) {
		longer := step
		longer.Sources = append(slices.Clip(step.Sources), d.source(t))
		if longer.sourcesFit(t) {
			step = longer
		}
	}
	return step
}

// source draws from what the edits change as often as from the whole configuration.
func (d sourceDraw) source(t Transition) Source {
	folded := Transition{Prepared: t.Prepared.folded(), Edited: t.Edited.folded()}
	kind := pick(d.generator, []SourceKind{Late, Unknown, Unknown})

	paths := folded.Edited.sourcePaths(kind)
	changed := slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return !folded.changes(path) })
	if len(changed) > 0 && d.random.IntN(2) == 0 {
		paths = changed
	}

	// The provider waits about a second for other resources, so the times lie on both sides of that.
	times := []time.Duration{d.upTo(3 * time.Second), d.upTo(20 * time.Second)}
	if kind == Unknown {
		times = append(times, 0)
	}
	return Source{kind, pick(d.generator, paths), pick(d.generator, times)}
}

// spanningStep is step, but half of its edits span several resources, whose order a source changes.
func (g generator) spanningStep(c Config) Step {
	if c.layout.Topology.ServesLocally() || g.random.IntN(2) == 0 {
		return g.step(c)
	}

	names := slices.Concat(g.families["migration"], g.families["resources"], []string{cutover, cutoverWithNAT})
	return Step{Edits: []string{pick(g, names)}, Event: pick(g, []Event{"", Saved})}
}
