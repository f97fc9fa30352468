package main

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// paired lists the parts in which every value comes from a newly built site, and both programs run concurrently. One run
// therefore has several independent comparisons, and load on the host affects both programs.
var paired = []string{"failures-table"}

// pairedRows returns all results of a paired part. A row has a winner only if enough pairs of trials agree.
func pairedRows(report bench.Report) []row {
	rows := rowsOf(report)
	for i, w := range rows {
		if len(w.Of) < 2 {
			continue
		}

		var winners []string
		for trial, ours := range w.Of[0].Values {
			pair := w
			pair.Of = []bench.Values{bench.Ours(ours), bench.Peer(keepalived, w.Of[1].Values[trial])}
			winners = append(winners, pair.winner())
		}
		rows[i].undecided = len(winners) < bench.Runs || len(slices.Compact(winners)) > 1
	}
	return rows
}
