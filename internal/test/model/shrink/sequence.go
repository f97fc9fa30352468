package shrink

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// Sequence omits steps, and then the events, reverts, edits, sources and faults of those that remain.
func Sequence(s edit.Sequence, fails func(edit.Sequence) (failed, stop bool)) edit.Sequence {
	s.Steps = slices.Concat(Rounds(slices.Collect(slices.Chunk(s.Steps, 1)), func(rounds [][]edit.Step) (failed, stop bool) {
		return fails(edit.Sequence{Layout: s.Layout, Steps: slices.Concat(rounds...)})
	})...)
	for i := range s.Steps {
		for candidates := simpler(s.Steps[i]); len(candidates) > 0; {
			next := edit.Sequence{Layout: s.Layout, Steps: slices.Clone(s.Steps)}
			next.Steps[i], candidates = candidates[0], candidates[1:]
			if failed, stop := fails(next); failed {
				s, candidates = next, simpler(next.Steps[i])
			} else if stop {
				return s
			}
		}
	}
	return s
}

// simpler returns the steps that lack one element of a step.
func simpler(step edit.Step) (all []edit.Step) {
	add := func(simplify func(*edit.Step)) {
		s := step
		if simplify(&s); s.String() != step.String() && len(s.Edits)+len(s.Faults) > 0 {
			all = append(all, s)
		}
	}
	add(func(s *edit.Step) { s.Event, s.Argument, s.Pipeline = "", 0, "" })
	add(func(s *edit.Step) { s.Revert = false })
	for i := range step.Edits {
		add(func(s *edit.Step) { s.Edits = slices.Concat(s.Edits[:i], s.Edits[i+1:]) })
	}
	for i := range step.Sources {
		add(func(s *edit.Step) { s.Sources = slices.Concat(s.Sources[:i], s.Sources[i+1:]) })
	}
	for i := range step.Faults {
		add(func(s *edit.Step) { s.Faults = slices.Concat(s.Faults[:i], s.Faults[i+1:]) })
	}
	return all
}
