package main

import (
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// notMeasured fills a cell without a result.
const notMeasured = "–"

// markdown formats a table.
func markdown(headings []string, rows [][]string) string {
	if len(rows) == 0 {
		return "No results are published."
	}

	line := func(cells []string) string { return "| " + strings.Join(cells, " | ") + " |" }
	lines := []string{line(headings), "|" + strings.Repeat("---|", len(headings))}
	for _, cells := range rows {
		lines = append(lines, line(cells))
	}
	return strings.Join(lines, "\n")
}

// table shows parts with a column for each program.
func (r *results) table(parts ...string) string {
	rows := r.rows(parts...)
	programs := programsOf(rows)
	var body [][]string
	for i, w := range rows {
		cells := []string{w.scenario, w.metric}
		if i > 0 && rows[i-1].scenario == w.scenario {
			cells[0] = ""
		}
		for _, program := range programs {
			cells = append(cells, w.cell(program, w.Cell(program)))
		}
		body = append(body, cells)
	}
	return markdown(append([]string{"Scenario", "Metric"}, programs...), body) + "\n\n" + r.caption(parts...)
}

// matrix shows a part with many scenarios compactly: a column for each metric, and all programs' medians in one cell.
func (r *results) matrix(part string) string {
	rows := r.rows(part)
	programs, headings := programsOf(rows), []string{"Scenario"}
	for _, w := range rows {
		if !slices.Contains(headings, w.metric) {
			headings = append(headings, w.metric)
		}
	}
	var body [][]string
	for i, w := range rows {
		if i == 0 || rows[i-1].scenario != w.scenario {
			body = append(body, append([]string{w.scenario}, make([]string, len(headings)-1)...))
		}
		var values []string
		for _, v := range w.Of {
			values = append(values, w.cell(v.Program, w.medianText(v.Program)))
		}
		body[len(body)-1][slices.Index(headings, w.metric)] = strings.Join(values, " vs. ")
	}
	return markdown(headings, body) + "\n\nCells show " + strings.Join(programs, " vs. ") + ". " + r.caption(part)
}

// headlines compares selected rows with keepalived. Every row of the table has both programs.
func headlines(rows ...[]row) string {
	var body [][]string
	var shown, skipped []row
	for _, w := range slices.Concat(rows...) {
		if _, published := w.median(keepalived); !published {
			skipped = append(skipped, w)
			continue
		}
		shown = append(shown, w.against(keepalived))
		body = append(body, []string{w.scenario, w.metric,
			w.cell(bench.Agent, w.medianText(bench.Agent)), w.cell(keepalived, w.medianText(keepalived))})
	}
	return labeled(markdown([]string{"Scenario", "Metric", bench.Agent, keepalived}, body), shown) + omitted(skipped)
}

// ratios shows the agent's medians as multiples of those of keepalived, or of the row's only peer.
func ratios(rows ...[]row) string {
	var body [][]string
	var shown, skipped []row
	for _, w := range slices.Concat(rows...) {
		if onlyAgentRan := len(w.Of) < 2 && len(w.withheld) == 0; onlyAgentRan {
			continue
		}
		if len(w.Of) < 2 || w.withheld[keepalived] != "" {
			skipped = append(skipped, w)
			continue
		}
		peer := keepalived
		if _, measured := w.median(peer); !measured {
			peer = w.Of[len(w.Of)-1].Program
		}
		ours, _ := w.median(bench.Agent)
		ratio := notMeasured
		if theirs, _ := w.median(peer); theirs > 0 {
			ratio = strconv.FormatFloat(ours/theirs, 'f', 2, 64) + " ×"
			if ours/theirs < 0.01 {
				ratio = "< 0.01 ×"
			}
		}
		shown = append(shown, w.against(peer))
		body = append(body, []string{w.scenario, w.metric, ratio, peer})
	}
	return labeled(markdown([]string{"Scenario", "Metric", "Ratio", "Compared with"}, body), shown) + omitted(skipped)
}

// caption describes on which versions, where and how the parts were measured.
func (r *results) caption(parts ...string) string {
	var places []string
	for _, part := range parts {
		if r.reports[part].Machine.Guest {
			places = append(places, "in the [guest](#environment)")
		} else {
			places = append(places, "on the host")
		}
	}
	return "Measured on " + versions(r.rows(parts...)) + ", " + strings.Join(distinct(places), " and ") + ", with " + r.command(parts...) + "."
}

// cell marks a program's result if it is the better one.
func (w row) cell(program, text string) string {
	switch {
	case w.withheld[program] != "":
		return "[withheld](#withheld-comparisons)"
	case text == "":
		return notMeasured
	case w.winner() == program:
		return "**" + text + "**"
	}
	return text
}

func programsOf(rows []row) []string {
	var lines []bench.Line
	for _, w := range rows {
		lines = append(lines, w.Line)
	}
	return bench.Programs(lines)
}
