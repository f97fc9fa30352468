package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// publishable returns the newest run's rows without the results of peers that cannot be compared with the agent.
// Every table, ratio and chart is built from these rows.
func publishable(report bench.Report) []row {
	if slices.Contains(paired, report.Part) {
		return pairedRows(report)
	}

	// Instruction counts do not depend on the host's load, and each is already the mean of several runs.
	if strings.HasPrefix(report.Part, "datapath-") && len(report.Flags) == 0 {
		return rowsOf(report)
	}

	var runs [][]row
	for _, run := range report.RunsOfThisVersion() {
		runs = append(runs, rowsOf(run))
	}
	rows := slices.Clone(runs[0])
	for i, w := range runs[0] {
		rows[i].Of, rows[i].withheld = nil, map[string]string{}
		for _, v := range w.Of {
			reason := cmp.Or(controlFailure(w, v.Program, runs), disagreement(w, v.Program, runs))
			if v.Program == bench.Agent || reason == "" {
				rows[i].Of = append(rows[i].Of, v)
			} else {
				rows[i].withheld[v.Program] = reason
			}
		}
	}
	return rows
}

// workload is the part of a scenario that it shares with its controls.
func (w row) workload() string {
	workload, _, _ := strings.Cut(w.scenario, ", ")
	return workload
}

// controlFailure describes a control of the row's workload that the agent or the peer failed in any run, or returns "".
func controlFailure(w row, peer string, runs [][]row) string {
	for _, run := range runs {
		controls := slices.DeleteFunc(slices.Clone(run), func(c row) bool { return c.ControlBelow == 0 || c.workload() != w.workload() })
		for _, c := range controls {
			for _, program := range []string{bench.Agent, peer} {
				if v, measured := c.median(program); !measured || v >= c.ControlBelow {
					return fmt.Sprintf("%s failed the control (%s: %s)", program, c.metric, c.medianText(program))
				}
			}
		}
	}
	return ""
}

// disagreement returns why the runs do not establish a winner or a tie, or "".
func disagreement(w row, peer string, runs [][]row) string {
	var winners []string
	for _, run := range runs {
		for _, other := range run {
			if _, measured := other.median(peer); measured && other.scenario == w.scenario && other.metric == w.metric {
				winners = append(winners, cmp.Or(other.winnerAgainst(peer), "tie"))
			}
		}
	}
	switch {
	case len(winners) < bench.Runs:
		return fmt.Sprintf("only %d of %d runs", len(winners), bench.Runs)
	case len(distinct(winners)) > 1:
		return "the winner varies: " + strings.Join(winners, ", ")
	}
	return ""
}

// withheldTable lists the comparisons that are not published, with their reasons.
func (r *results) withheldTable() string {
	var body [][]string
	for _, part := range slices.Sorted(maps.Keys(r.used)) {
		for _, w := range r.rows(part) {
			for _, peer := range slices.Sorted(maps.Keys(w.withheld)) {
				body = append(body, []string{sectionLink(part), w.workload(), peer, w.withheld[peer]})
				r.warnings = append(r.warnings, fmt.Sprintf("%s has a withheld comparison with %s: %s", part, peer, w.withheld[peer]))
			}
		}
	}
	if body == nil {
		return "None."
	}
	return markdown([]string{"Benchmark", "Workload", "Compared with", "Reason"}, slices.CompactFunc(body, slices.Equal))
}

// omitted names the rows that a summary omits because their comparison is withheld, so that it is not a biased selection.
func omitted(rows []row) string {
	if len(rows) == 0 {
		return ""
	}
	var names []string
	for _, w := range rows {
		names = append(names, w.scenario+" ("+w.metric+")")
	}
	return "\n\nNo reliable comparison: " + strings.Join(names, "; ") + "."
}
