package bench

import "slices"

// PublishedDir holds the reports behind the published figures, relative to the repository's root.
const PublishedDir = "internal/tools/bench/cmd/bench-page/results"

// Values of Bound.Regression. They allow for the spread between the published runs.
const (
	TimeRegression   = 1.5
	MemoryRegression = 1.1
)

// boundRegressions turns each Bound.Regression into a limit, from the published runs of the same workload and any agent
// version. If the first peer is slower than in all of them, so is the host, and the limit grows by as much.
func (r *Report) boundRegressions(published Report) {
	for i := range r.Lines {
		line := &r.Lines[i]
		if line.Bound.Regression == 0 || len(line.Of) == 0 {
			continue
		}
		worst := map[string]float64{} // by program
		for _, run := range published.AllRuns() {
			at := slices.IndexFunc(run.Lines, func(l Line) bool { return l.What == line.What })
			if at < 0 || !run.sameWorkload(*r) {
				continue
			}
			for _, v := range run.Lines[at].Of {
				worst[v.Program] = max(worst[v.Program], v.Median())
			}
		}
		line.Bound.Below = line.Bound.Regression * worst[Agent]
		if len(line.Of) > 1 && line.Unit != Bytes && worst[line.Of[1].Program] > 0 {
			line.Bound.Below *= max(1, line.Of[1].Median()/worst[line.Of[1].Program])
		}
		line.Missed = line.Bound.missed(*line)
	}
}

func (r Report) hasRegressionBound() bool {
	return slices.ContainsFunc(r.Lines, func(l Line) bool { return l.Bound.Regression > 0 })
}
