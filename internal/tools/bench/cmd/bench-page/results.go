package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// results are the reports by part. Lookups record which parts were requested, which reports were used and what was missing.
type results struct {
	reports, used map[string]bench.Report
	requested     map[string]bool
	// Nothing can be rendered while results are missing. Warnings name what the pages omit.
	missing, warnings []string
}

func newResults() *results {
	return &results{reports: map[string]bench.Report{}, used: map[string]bench.Report{}, requested: map[string]bool{}}
}

// readResults reads the newest runs of each part from the directories.
func readResults(dirs ...string) (*results, error) {
	r := newResults()
	for _, dir := range dirs {
		reports, err := bench.ReadReports(dir)
		if err != nil {
			return nil, err
		}
		for part, report := range reports {
			r.reports[part] = bench.Merge(report, r.reports[part])
		}
	}
	return r, nil
}

// row is a report's line with its label split up.
type row struct {
	scenario, metric string
	bench.Line
	// versions are those of the run, by program.
	versions map[string]string
	// withheld has the reason for each peer whose result is not published.
	withheld map[string]string
	// undecided is set if the results are published although their trials establish no winner.
	undecided bool
}

// regressionGuard matches lines that exist only to enforce a bound.
var regressionGuard = regexp.MustCompile(`grew by|a PUT of`)

// rows returns the publishable results of the parts.
func (r *results) rows(parts ...string) (rows []row) {
	for _, part := range parts {
		r.requested[part] = true
		report, ok := r.reports[part]
		if !ok {
			r.missing = append(r.missing, r.command(part))
			continue
		}
		r.used[part] = report
		rows = append(rows, publishable(report)...)
	}
	return rows
}

// rowsOf returns the results of one run.
func rowsOf(run bench.Report) (rows []row) {
	var scenario string
	for _, line := range run.Lines {
		metric, indented := strings.CutPrefix(line.What, "  ")
		if !indented {
			scenario, metric, _ = strings.Cut(line.What, ": ")
		}
		if !regressionGuard.MatchString(metric) {
			rows = append(rows, row{scenario: scenario, metric: metric, Line: line, versions: run.Machine.Versions})
		}
	}
	return rows
}

// matching returns the rows whose "scenario: metric" contains the text.
func (r *results) matching(text string, parts ...string) []row {
	all := r.rows(parts...)
	rows := slices.DeleteFunc(slices.Clone(all), func(w row) bool { return !strings.Contains(w.scenario+": "+w.metric, text) })
	if len(rows) == 0 && len(all) > 0 {
		r.missing = append(r.missing, fmt.Sprintf("%q from %s", text, r.command(parts...)))
	}
	return rows
}

// command returns the commands that repeat the parts with the flags that they were measured with.
func (r *results) command(parts ...string) string {
	type invocation struct{ target, flags string }
	var order []invocation
	names := map[invocation][]string{}
	for _, part := range parts {
		target, name, _ := strings.Cut(part, "-")
		i := invocation{target, strings.Join(r.reports[part].Flags, " ")}
		if names[i] == nil {
			order = append(order, i)
		}
		names[i] = append(names[i], name)
	}
	var commands []string
	for _, i := range order {
		arguments := strings.TrimSpace(strings.Join(names[i], ",") + " " + i.flags)
		commands = append(commands, fmt.Sprintf("`make bench-%s BENCH='-parts %s'`", i.target, arguments))
	}
	return strings.Join(commands, ", ")
}

// median returns a program's median, if the program was measured.
func (w row) median(program string) (float64, bool) {
	for _, v := range w.Of {
		if v.Program == program {
			return v.Median(), true
		}
	}
	return 0, false
}

// medianText formats a program's median.
func (w row) medianText(program string) string {
	if v, ok := w.median(program); ok {
		return w.Unit.Format(v)
	}
	return notMeasured
}

func distinct(all []string) []string { return slices.Compact(slices.Sorted(slices.Values(all))) }
