package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// withMetric returns the rows of one metric.
func withMetric(metric string, rows []row) []row {
	return slices.DeleteFunc(rows, func(w row) bool { return w.metric != metric })
}

// won returns the rows for a sentence that claims an advantage. If the results no longer support it, nothing is published.
func (r *results) won(rows []row) []row {
	if len(rows) == 0 {
		r.missing = append(r.missing, "a result for an advantage that the README claims")
	}

	for _, w := range rows {
		if w.winner() != bench.Agent {
			r.missing = append(r.missing, fmt.Sprintf("a win in %q, which the README claims", w.scenario+": "+w.metric))
		}
	}
	return rows
}

// versus compares the agent's medians with keepalived's in a sentence.
func versus(rows []row) string {
	var all []string
	for _, w := range rows {
		all = append(all, w.medianText(bench.Agent)+" instead of "+w.medianText(keepalived))
	}
	return strings.Join(all, ", ")
}

// multiple states the agent's medians as multiples of keepalived's in a sentence of the README.
func multiple(rows []row) string {
	var all []string
	for _, w := range rows {
		theirs, published := w.median(keepalived)
		if !published || theirs == 0 {
			all = append(all, "[withheld]("+detailsFile+"#withheld-comparisons)")
			continue
		}

		ours, _ := w.median(bench.Agent)
		ratio := fmt.Sprintf("%.1f", ours/theirs)
		if ours < theirs {
			ratio = fmt.Sprintf("%.2f", ours/theirs)
		}

		oursText := strings.TrimSuffix(w.Unit.Format(ours), " of a core")
		all = append(all, fmt.Sprintf("%s times keepalived's (%s vs. %s)", ratio, oursText, w.Unit.Format(theirs)))
	}
	return strings.Join(all, ", ")
}
