package bench

import "slices"

// Runs is how many runs must agree before a comparison is published.
const Runs = 3

// AllRuns returns this run and the earlier ones, newest first.
func (r Report) AllRuns() []Report {
	earlier := r.Earlier
	r.Earlier = nil
	return append([]Report{r}, earlier...)
}

// RunsOfThisVersion returns this run and the earlier ones of the same agent version, newest first. Only they can confirm it.
func (r Report) RunsOfThisVersion() []Report {
	return slices.DeleteFunc(r.AllRuns(), func(run Report) bool { return !run.sameAgent(r) })
}

// Merge returns the newest run of two reports of one part. Its earlier runs are the latest ones with the same workload
// that measured another program too. Those of another agent version are kept only as the baseline of regression bounds.
func Merge(a, b Report) Report {
	runs := slices.Concat(a.AllRuns(), b.AllRuns())
	slices.SortStableFunc(runs, func(x, y Report) int { return y.At.Compare(x.At) })
	runs = slices.CompactFunc(runs, func(x, y Report) bool { return x.At.Equal(y.At) })
	newest := runs[0]
	for _, run := range runs[1:] {
		needed := run.sameAgent(newest) || run.hasRegressionBound()
		if needed && run.sameWorkload(newest) && len(Programs(run.Lines)) > 1 && len(newest.Earlier) < Runs-1 {
			newest.Earlier = append(newest.Earlier, run)
		}
	}
	return newest
}

func (r Report) sameWorkload(other Report) bool {
	return slices.Equal(r.Flags, other.Flags) && r.Machine.Guest == other.Machine.Guest
}

func (r Report) sameAgent(other Report) bool {
	return r.Machine.Versions[Agent] == other.Machine.Versions[Agent]
}
