package matrix

import (
	"fmt"
	"slices"
	"strings"
)

// Run runs both sides of a row once. An error means that a site could not be built or observed.
type Run func(Row) (defaults, plain Outcome, err error)

const (
	// runsToBelieve is how many runs in a row must show a finding. A busy host causes single ones.
	runsToBelieve = 3
	// maxErrors is how many runs may end in an error before the row does.
	maxErrors = 2
)

// Result is the verdict on a row.
type Result struct {
	Row Row
	// Runs counts those that were judged, and Defaults and Plain are from the last one.
	Runs            int
	Defaults, Plain Outcome
	// Findings appeared in every run, and Dismissed only in some.
	Findings, Dismissed []Finding
	// Errors are those of the runs that were not judged.
	Errors []string
}

// Try runs a row until it shows no unknown finding, or has repeated one often enough.
func Try(r Row, run Run) Result {
	result := Result{Row: r}
	for result.Runs < runsToBelieve && len(result.Errors) <= maxErrors {
		defaults, plain, err := run(r)
		if err != nil {
			result.Errors = append(result.Errors, err.Error())
			continue
		}

		result.add(defaults, plain)
		if len(result.unknown()) == 0 {
			break
		}
	}
	return result
}

func (r *Result) add(defaults, plain Outcome) {
	found := Judge(r.Row, defaults, plain)
	r.Runs++
	r.Defaults, r.Plain = defaults, plain
	if r.Runs == 1 {
		r.Findings = found
		return
	}

	var repeated []Finding
	for _, earlier := range r.Findings {
		i := slices.IndexFunc(found, func(f Finding) bool { return f.Kind == earlier.Kind && f.Side == earlier.Side })
		if i >= 0 {
			repeated = append(repeated, found[i])
		} else {
			r.Dismissed = append(r.Dismissed, earlier)
		}
	}
	r.Findings = repeated
}

func (r Result) unknown() []Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return KnownCause(r.Row, f) != "" })
}

// Verdict sums up a result.
type Verdict string

// The verdicts.
const (
	Passed Verdict = "ok"
	// Known means that every finding is listed as a known failure.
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
	case len(r.unknown()) > 0:
		return Failed
	case len(r.Findings) > 0:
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
	for _, f := range r.Findings {
		if cause := KnownCause(r.Row, f); cause != "" {
			lines = append(lines, fmt.Sprintf("%s; known: %s", f, cause))
		} else {
			lines = append(lines, fmt.Sprintf("%s; in %d runs", f, r.Runs))
		}
	}
	for _, f := range r.Dismissed {
		lines = append(lines, fmt.Sprintf("not repeated: %s", f))
	}
	for _, err := range r.Errors {
		lines = append(lines, "a run was not judged: "+err)
	}
	return strings.Join(lines, "\n        ")
}
