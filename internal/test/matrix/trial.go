package matrix

import (
	"fmt"
	"slices"
	"strings"
)

// Run runs both sides of a row once. An error means that a site could not be built or observed.
type Run func(Row) (defaults, plain Outcome, err error)

const (
	// majority is how many runs must show a finding to believe it, or lack it to dismiss it. A busy host can cause a single
	// finding, and hide one too.
	majority = 2
	// maxErrors is how many runs may end in an error before the row does.
	maxErrors = 3
)

// Result is the verdict on a row.
type Result struct {
	Row Row
	// Runs counts those that were judged, and Defaults and Plain are from the last one.
	Runs            int
	Defaults, Plain Outcome
	Findings        []Sighting
	// Errors are those of the runs that were not judged.
	Errors []string
}

// Sighting is the latest form of a finding, and the number of runs that showed it.
type Sighting struct {
	Finding
	Runs int
}

// Try runs a row until each finding is known, believed or dismissed.
func Try(r Row, run Run) Result {
	result := Result{Row: r}
	for result.needsRun() && len(result.Errors) <= maxErrors {
		if defaults, plain, err := run(r); err != nil {
			result.Errors = append(result.Errors, err.Error())
		} else {
			result.add(defaults, plain)
		}
	}
	return result
}

func (r *Result) add(defaults, plain Outcome) {
	r.Runs++
	r.Defaults, r.Plain = defaults, plain

	for _, f := range Judge(r.Row, defaults, plain) {
		i := slices.IndexFunc(r.Findings, func(s Sighting) bool { return s.Kind == f.Kind && s.Side == f.Side })
		if i < 0 {
			r.Findings = append(r.Findings, Sighting{f, 1})
		} else {
			r.Findings[i] = Sighting{f, r.Findings[i].Runs + 1}
		}
	}
}

func (r Result) needsRun() bool {
	isOpen := func(s Sighting) bool { return !r.isKnown(s) && s.Runs < majority && r.Runs-s.Runs < majority }
	return r.Runs == 0 || slices.ContainsFunc(r.Findings, isOpen)
}

func (r Result) isKnown(s Sighting) bool { return KnownCause(r.Row, s.Finding) != "" }

func (r Result) fails(s Sighting) bool { return !r.isKnown(s) && s.Runs >= majority }

// Verdict sums up a result.
type Verdict string

// The verdicts.
const (
	Passed Verdict = "ok"
	// Known means that the row fails only in ways that are listed as known.
	Known  Verdict = "known"
	Failed Verdict = "FAIL"
	// NotJudged means that too many runs ended in an error.
	NotJudged Verdict = "ERROR"
)

// Verdict returns whether the row passes.
func (r Result) Verdict() Verdict {
	switch {
	case len(r.Errors) > maxErrors:
		return NotJudged
	case slices.ContainsFunc(r.Findings, r.fails):
		return Failed
	case slices.ContainsFunc(r.Findings, r.isKnown):
		return Known
	}
	return Passed
}

// String has a line for the row, and one for each finding and error.
func (r Result) String() string {
	name := r.Row.String()
	for fixed, row := range Fixed() {
		if row == r.Row {
			name = fixed + " = " + name
		}
	}

	lines := []string{fmt.Sprintf("%-5s %s (defaults: %s; plain: %s)", r.Verdict(), name, r.Defaults, r.Plain)}
	for _, s := range r.Findings {
		switch {
		case r.isKnown(s):
			lines = append(lines, fmt.Sprintf("%s; known: %s", s.Finding, KnownCause(r.Row, s.Finding)))
		case r.fails(s):
			lines = append(lines, fmt.Sprintf("%s; in %d of %d runs", s.Finding, s.Runs, r.Runs))
		default:
			lines = append(lines, fmt.Sprintf("not repeated: %s", s.Finding))
		}
	}
	for _, err := range r.Errors {
		lines = append(lines, "a run was not judged: "+err)
	}
	return strings.Join(lines, "\n        ")
}
