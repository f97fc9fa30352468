package main

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	keepalived = "keepalived"
	// margin is the relative difference up to which two medians are a tie.
	margin = 0.05
)

// unranked matches metrics that describe the test conditions or break another metric down.
var unranked = regexp.MustCompile(`file-backed|extra checks`)

// winner returns the better of the agent and keepalived, or "" for a tie and for a row that does not compare them.
func (w row) winner() string { return w.winnerAgainst(keepalived) }

func (w row) winnerAgainst(peer string) string {
	ours, _ := w.median(bench.Agent)
	theirs, measured := w.median(peer)
	switch {
	case !measured || w.undecided || unranked.MatchString(w.metric) || max(ours, theirs) <= (1+margin)*min(ours, theirs):
		return ""
	case (ours > theirs) == w.Unit.MoreIsBetter():
		return bench.Agent
	}
	return peer
}

// keepalivedWins lists every metric of every report in which keepalived wins at least one scenario.
func (r *results) keepalivedWins() string {
	var body [][]string
	var counted []row
	for _, part := range slices.Sorted(maps.Keys(r.reports)) {
		if !slices.Contains(bench.Programs(r.reports[part].Lines), keepalived) {
			continue
		}
		winners := map[string]map[string]int{} // by metric
		for _, w := range r.rows(part) {
			if _, published := w.median(keepalived); !published {
				continue
			}
			if winners[w.metric] == nil {
				winners[w.metric] = map[string]int{}
			}
			winners[w.metric][w.winner()]++
			counted = append(counted, w.against(keepalived))
		}
		for _, metric := range slices.Sorted(maps.Keys(winners)) {
			if n := winners[metric]; n[keepalived] > 0 {
				body = append(body, []string{sectionLink(part), metric,
					strconv.Itoa(n[keepalived]), strconv.Itoa(n[""]), strconv.Itoa(n[bench.Agent])})
			}
		}
	}
	return labeled(markdown([]string{"Benchmark", "Metric", "keepalived better", "Tie", "lvs-agent better"}, body), counted)
}

// sectionLink links to the section of the details that last uses the part, which has its table.
func sectionLink(part string) string {
	at := strings.LastIndex(detailsTemplate, strconv.Quote(part))
	if at < 0 {
		return "`" + part + "`"
	}
	before := detailsTemplate[:at]
	const heading = "\n## "
	title, _, _ := strings.Cut(before[strings.LastIndex(before, heading)+len(heading):], "\n")
	return fmt.Sprintf("[%s](#%s) (`%s`)", title, strings.ReplaceAll(strings.ToLower(title), " ", "-"), part)
}
