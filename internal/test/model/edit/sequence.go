package edit

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Sequence is the steps that run on one new set of directors.
type Sequence struct {
	Layout Layout
	Steps  []Step
}

// String returns the form that Parse reads, such as "pair/group/10: new-port; new-vip new-keys @down:2 revert".
func (s Sequence) String() string {
	steps := make([]string, len(s.Steps))
	for i, step := range s.Steps {
		steps[i] = step.String()
	}
	return s.Layout.String() + ": " + strings.Join(steps, "; ")
}

// String returns the step as it appears in a sequence.
func (s Step) String() string {
	text := strings.Join(s.Edits, " ")
	if s.Event != "" {
		text += " @" + string(s.Event)
	}
	if s.Argument != 0 {
		text += ":" + strconv.Itoa(s.Argument)
	}
	if s.Pipeline != "" {
		text += " " + string(s.Pipeline)
	}
	if s.Revert {
		text += " revert"
	}
	for _, source := range s.Sources {
		text += " " + source.String()
	}
	for _, f := range s.Faults {
		text += " " + f.String()
	}
	return strings.TrimSpace(text)
}

// Parse reads a sequence in the form that its String method returns.
func Parse(text string) (s Sequence, err error) {
	name, steps, _ := strings.Cut(text, ":")
	for _, topology := range SimulatedTopologies {
		for _, layout := range topology.layouts() {
			layout.Derived = topology.canDeriveSync() && strings.HasSuffix(name, derivedSuffix)
			if layout.String() == name {
				s.Layout = layout
			}
		}
	}
	if s.Layout == (Layout{}) {
		return s, fmt.Errorf("%q is not a layout such as pair/servers/10, trio/group/1/derived or anycast/group/1", name)
	}
	for part := range strings.SplitSeq(steps, ";") {
		step, err := parseStep(part, s.Layout.Topology)
		if err != nil {
			return s, fmt.Errorf("step %q: %w", strings.TrimSpace(part), err)
		}
		s.Steps = append(s.Steps, step)
	}
	return s, nil
}

// ParseReplay is Parse for a sequence that has to run in full. A run skips the steps that do not apply, and would pass
// without them.
func ParseReplay(text string) (Sequence, error) {
	s, err := Parse(text)
	if err != nil {
		return s, err
	}

	c := s.Layout.Initial()
	for i, step := range s.Steps {
		t, ok := step.From(c)
		if !ok {
			return s, fmt.Errorf("step %d (%s) cannot run: %s", i+1, step, step.misfit(c))
		}
		c = t.Final
	}
	return s, nil
}

// misfit names the first part of a step that keeps it from applying to a configuration.
func (s Step) misfit(c Config) string {
	appliesWith := func(faults ...Fault) bool {
		part := s
		part.Faults = faults
		_, ok := part.From(c)
		return ok
	}

	literal := s
	literal.Sources = nil
	if _, ok := literal.From(c); ok {
		return "a source needs an edit, and a path that the edited configuration has"
	}

	if appliesWith() {
		for i, f := range s.Faults {
			if !appliesWith(f) {
				return fmt.Sprintf("the oracle cannot judge %s with this configuration and edit; faultTypes has its condition", f)
			}
			if !appliesWith(s.Faults[:i+1]...) {
				return fmt.Sprintf("the oracle cannot judge %s together with the faults before it; give it a step of its own", f)
			}
		}
	}
	return "its edits or its event change nothing or do not apply; check the layout and the steps before it"
}

func parseStep(text string, topology Topology) (s Step, err error) {
	for word := range strings.FieldsSeq(text) {
		_, isEdit := find(word)
		event, argument, _ := strings.Cut(strings.TrimPrefix(word, "@"), ":")
		switch {
		case isEdit:
			s.Edits = append(s.Edits, word)
		case strings.HasPrefix(word, "+"):
			f, err := parseFault(word, topology)
			if err != nil {
				return s, err
			}
			s.Faults = append(s.Faults, f)
		case strings.HasPrefix(word, "~"):
			source, err := parseSource(word)
			if err != nil {
				return s, err
			}
			s.Sources = append(s.Sources, source)
		case word == "revert":
			s.Revert = true
		case slices.Contains(pipelines, Pipeline(word)):
			s.Pipeline = Pipeline(word)
		case slices.Contains(events, Event(event)):
			s.Event, s.Argument = Event(event), number(argument)
		default:
			return s, fmt.Errorf("unknown edit or event %q", word)
		}
	}
	if n := len(topology.Directors()); s.Event.hasDirector() && (s.Argument < 1 || s.Argument > n) {
		return s, fmt.Errorf("@%s needs a director from 1 to %d", s.Event, n)
	}
	if n := len(s.Edits); n+len(s.Faults) < 1 || n > 2 {
		return s, fmt.Errorf("%d edits, want 1 or 2", n)
	}
	return s, nil
}

func (e Event) hasDirector() bool {
	return slices.Contains([]Event{Reboot, Reinstall, Down, Dies, Alone}, e)
}

// ParseList reads a comma-separated list of topologies or scenarios.
func ParseList[T Topology | Scenario](what, list string, known []T) (all []T, err error) {
	for name := range strings.SplitSeq(list, ",") {
		if !slices.Contains(known, T(name)) {
			return nil, fmt.Errorf("unknown %s %q, want one of %q", what, name, known)
		}
		all = append(all, T(name))
	}
	return all, nil
}
