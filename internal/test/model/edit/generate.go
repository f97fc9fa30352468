package edit

import (
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
)

// sequenceLength bounds the work of shrinking a failure. A run of 500 steps still has every layout.
const sequenceLength = 21

// The inverse probabilities that a step has a second edit, an event, or a revert.
const (
	pairOdds   = 4
	eventOdds  = 5
	revertOdds = 8
)

// Generate returns sequences with a total of count steps, spread evenly over the topologies. The same arguments return
// the same sequences as long as the catalog is the same.
func Generate(seed uint64, topologies []Topology, count int) []Sequence {
	g := newGenerator(seed)
	perTopology := (count-1)/(sequenceLength*len(topologies)) + 1
	sequences := make([]Sequence, min(count, perTopology*len(topologies)))
	offset := g.random.IntN(len(Single.layouts()))
	for i := range sequences {
		column, row := i%len(topologies), i/len(topologies)
		layouts := topologies[column].layouts()
		s := Sequence{Layout: layouts[(offset+column+row)%len(layouts)]}
		for c := s.Layout.Initial(); len(s.Steps) < (count+i)/len(sequences); {
			step := g.step(c)
			t, _ := step.From(c)
			s.Steps, c = append(s.Steps, step), t.Final
		}
		sequences[i] = s
	}
	return sequences
}

type generator struct {
	random   *rand.Rand
	families map[string][]string // names of edits
	uses     map[string]int      // by edit or event
}

func newGenerator(seed uint64) generator {
	g := generator{random: rand.New(rand.NewPCG(seed, 0)), uses: map[string]int{}, families: map[string][]string{}}
	for _, e := range catalog {
		g.families[e.family] = append(g.families[e.family], e.name)
	}
	delete(g.families, nftablesFamily)
	delete(g.families, clientsFamily)
	delete(g.families, systemdFamily)
	delete(g.families, cutover)
	return g
}

// step draws a step that applies to c.
func (g generator) step(c Config) Step {
	var step Step
	for ok := false; !ok; {
		step, ok = g.extend(Step{}, c)
	}
	if g.random.IntN(pairOdds) == 0 {
		step, _ = g.extend(step, c)
	}
	t, _ := step.From(c)
	if t.Class == Right && g.random.IntN(revertOdds) == 0 {
		_, step.Revert = Step{Edits: step.Edits, Revert: true}.From(c)
	}
	_, rare := Step{Edits: step.Edits, Revert: step.Revert, Event: Alone, Argument: 1}.From(c) // few steps permit this event
	if g.random.IntN(eventOdds) != 0 && !rare {
		return step
	}
	for _, event := range leastUsed(g, events) {
		step.Event, step.Argument = event, 0
		if step.Event.hasDirector() {
			step.Argument = 1 + g.random.IntN(len(c.layout.Topology.Directors()))
		} else if step.Event == Killed {
			step.Argument = 10 << g.random.IntN(7)
		}
		if _, ok := step.From(c); ok {
			g.uses[string(event)]++
			return step
		}
	}
	step.Event, step.Argument = "", 0
	return step
}

// leastUsed returns edits or events in random order, the least used first.
func leastUsed[Name ~string](g generator, names []Name) []Name {
	names = slices.Clone(names)
	g.random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	slices.SortStableFunc(names, func(a, b Name) int { return g.uses[string(a)] - g.uses[string(b)] })
	return names
}

// extend prepends the least used edit of a random family that fits, if there is one.
func (g generator) extend(step Step, c Config) (Step, bool) {
	families := slices.Sorted(maps.Keys(g.families))
	for _, name := range leastUsed(g, g.families[families[g.random.IntN(len(families))]]) {
		longer := Step{Edits: append([]string{name}, step.Edits...)}
		if _, ok := longer.From(c); ok {
			g.uses[name]++
			return longer, true
		}
	}
	return step, false
}

// Matching returns sequences that have each edit whose name matches, once in every topology to which it applies.
func Matching(pattern *regexp.Regexp, topologies []Topology) (all []Sequence) {
	for _, topology := range topologies {
		left := slices.DeleteFunc(slices.Clone(catalog), func(e edit) bool { return !pattern.MatchString(e.name) })
		layouts := topology.layouts()
		for i, fruitless := 0, 0; fruitless < len(layouts); i++ {
			s := Sequence{Layout: layouts[i%len(layouts)]}
			c := s.Layout.Initial()
			left = slices.DeleteFunc(left, func(e edit) bool {
				if len(s.Steps) == sequenceLength {
					return false
				}
				step := Step{Edits: []string{e.name}}
				t, ok := step.From(c)
				if ok {
					s.Steps, c = append(s.Steps, step), t.Final
				}
				return ok
			})
			if fruitless++; s.Steps != nil {
				all, fruitless = append(all, s), 0
			}
		}
	}
	return all
}
