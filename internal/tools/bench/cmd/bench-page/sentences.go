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

// scenarios returns a part's rows without its controls and without the size of the configurations.
func (r *results) scenarios(part string) []row {
	return slices.DeleteFunc(r.rows(part), func(w row) bool { return w.ControlBelow > 0 || w.metric == "lines" })
}

// confirmed reports whether each row's comparison with keepalived is published.
func confirmed(rows []row) bool {
	return len(rows) > 0 && !slices.ContainsFunc(rows, func(w row) bool { return w.withheld[keepalived] != "" })
}

// tally counts the outcomes of all comparisons with keepalived in a sentence, so that a summary selects none of them.
func tally(rows []row) string {
	winners, withheld := map[string]int{}, 0
	for _, w := range rows {
		if _, published := w.median(keepalived); published {
			winners[w.winner()]++
		} else {
			withheld++
		}
	}

	text := fmt.Sprintf("the agent wins %d, keepalived wins %d, and they tie in %d", winners[bench.Agent], winners[keepalived], winners[""])
	if withheld > 0 {
		text += fmt.Sprintf(" (%d withheld)", withheld)
	}
	return text
}

// won reports whether the rows support a sentence that claims an advantage, and warns if they do not.
func (r *results) won(rows []row) bool {
	won := len(rows) > 0
	for _, w := range rows {
		if w.winner() != bench.Agent {
			won = false
			r.warnings = append(r.warnings, fmt.Sprintf("the README omits a claim, because %q is not won", w.scenario+": "+w.metric))
		}
	}
	return won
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
