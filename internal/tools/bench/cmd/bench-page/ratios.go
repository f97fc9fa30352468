package main

import (
	"fmt"
	"slices"
	"strings"
)

// ratioMatrix has a row for each part and a column for each metric, with the agent's median as a multiple of its peer's.
func (r *results) ratioMatrix(parts ...string) string {
	var headings []string
	var body [][]string
	for _, part := range parts {
		cells := []string{""}
		headings = []string{"Setup"}
		for _, w := range r.rows(part) {
			if hasNoPeer := len(w.Of) == 1 && len(w.withheld) == 0; hasNoPeer {
				continue
			}

			cell := "withheld"
			if ratio := w.Ratio(); ratio != "" {
				cell = ratio + " ×"
			}

			cells[0] = capitalized(w.scenario)
			cells = append(cells, cell)
			headings = append(headings, capitalized(w.metric))
		}
		body = append(body, cells)
	}
	return labeled(markdown(headings, body), r.rows(parts...))
}

// ratioRange returns the lowest and highest published ratio for a sentence.
func ratioRange(rows []row) string {
	var all []float64
	for _, w := range rows {
		if len(w.Of) > 1 {
			all = append(all, w.Of[0].Median()/w.Of[1].Median())
		}
	}
	return span(all)
}

// costRatio returns the lowest and highest ratio of a program's median in the rows to its own in the same metric of the others.
func costRatio(rows, others []row) string {
	var all []float64
	for _, w := range rows {
		for _, other := range withMetric(w.metric, slices.Clone(others)) {
			for _, v := range w.Of {
				if theirs, measured := other.median(v.Program); measured {
					all = append(all, v.Median()/theirs)
				}
			}
		}
	}
	return span(all)
}

func span(all []float64) string {
	if all == nil {
		return notMeasured
	}

	from, to := fmt.Sprintf("%.1f", slices.Min(all)), fmt.Sprintf("%.1f", slices.Max(all))
	if from == to {
		return from
	}
	return from + " to " + to
}

func capitalized(text string) string { return strings.ToUpper(text[:1]) + text[1:] }
