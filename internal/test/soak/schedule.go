package soak

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Step is one fault of a round.
type Step struct {
	At    time.Duration // since the round began
	On    string        // the host
	Fault string
	For   time.Duration // 0 for an instantaneous fault
}

// Schedule lists the faults of a run, by round. Between rounds, the site must converge to the desired state.
type Schedule [][]Step

// rest is the line that ends a round.
const rest = "rest"

// String returns the step as a line of a schedule: 1.5s d1 killed 2s.
func (s Step) String() string {
	text := fmt.Sprintf("%s %s %s", s.At, s.On, s.Fault)
	if s.For > 0 {
		text += " " + s.For.String()
	}
	return text
}

// String returns the schedule as Parse reads it, on one line.
func (s Schedule) String() string {
	var lines []string
	for _, round := range s {
		for _, step := range round {
			lines = append(lines, step.String())
		}
		lines = append(lines, rest)
	}
	return strings.Join(lines, "; ")
}

// Parse reads a schedule. Its steps are separated by semicolons or newlines, and "rest" ends a round.
func Parse(text string) (Schedule, error) {
	var s Schedule
	var round []Step
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' || r == '\n' }) {
		switch line = strings.TrimSpace(line); line {
		case "":
		case rest:
			s, round = append(s, round), nil
		default:
			step, err := parseStep(line)
			if err != nil {
				return nil, fmt.Errorf("%q: %w", line, err)
			}
			round = append(round, step)
		}
	}
	if len(round) > 0 {
		s = append(s, round)
	}
	for i, round := range s {
		slices.SortStableFunc(round, func(a, b Step) int { return int(a.At - b.At) })
		if err := rejectOverlaps(round); err != nil {
			return nil, fmt.Errorf("round %d: %w", i+1, err)
		}
	}
	return s, nil
}

func parseStep(line string) (s Step, err error) {
	words := strings.Fields(line)
	if len(words) < 3 {
		return s, fmt.Errorf("write AT HOST FAULT [FOR], such as 1.5s d1 killed 2s")
	}
	if s.At, err = time.ParseDuration(words[0]); err != nil || s.At < 0 {
		return s, fmt.Errorf("%q is not a time since the round began: write 1.5s", words[0])
	}
	s.On, s.Fault = words[1], words[2]
	f, ok := findFault(s.Fault)
	switch {
	case !ok:
		return s, fmt.Errorf("there is no fault %q: there are %s", s.Fault, strings.Join(faultNames(), ", "))
	case !slices.Contains(f.hosts, s.On):
		return s, fmt.Errorf("%s happens to %s", f.name, strings.Join(f.hosts, ", "))
	case f.lasts() != (len(words) == 4):
		return s, fmt.Errorf("%s %s", f.name,
			map[bool]string{true: "wants to know how long it lasts", false: "is over at once"}[f.lasts()])
	}
	if f.lasts() {
		if s.For, err = time.ParseDuration(words[3]); err != nil || s.For <= 0 {
			return s, fmt.Errorf("%q is not a time for it to last: write 2s", words[3])
		}
	}
	return s, nil
}

// rejectOverlaps returns an error for two steps that would undo one another.
func rejectOverlaps(round []Step) error {
	for i, a := range round {
		for _, b := range round[:i] {
			if overlap(a, b) {
				return fmt.Errorf("%q begins before %q is over, and both are about the %s of %s", a, b, a.fault().part,
					a.On)
			}
		}
	}
	return nil
}

// overlap reports whether a, which does not begin before b, begins while b has the same part of the host.
func overlap(a, b Step) bool {
	return a.On == b.On && a.fault().part == b.fault().part && a.At < b.At+b.For+margin
}

// margin is the time allowed for injecting and clearing a fault, before the next one can affect the same part.
const margin = time.Second

// randomRound makes a round of up to that many faults within its length.
func randomRound(random *rand.Rand, steps int) []Step {
	var round []Step
	known := faults()
	for range steps {
		f := known[random.IntN(len(known))]
		s := Step{
			At: time.Duration(random.Int64N(int64(roundLength))).Truncate(100 * time.Millisecond),
			On: f.hosts[random.IntN(len(f.hosts))], Fault: f.name,
		}
		if f.lasts() {
			s.For = f.least + time.Duration(random.Int64N(int64(f.most-f.least))).Truncate(100*time.Millisecond)
		}
		if !slices.ContainsFunc(round, func(o Step) bool { return overlap(s, o) && overlap(o, s) }) {
			round = append(round, s)
		}
	}
	slices.SortStableFunc(round, func(a, b Step) int { return int(a.At - b.At) })
	return round
}
