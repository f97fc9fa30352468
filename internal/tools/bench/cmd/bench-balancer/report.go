package main

import (
	"errors"
	"io/fs"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// report adds the lines of one row.
func report(r *bench.Report, w row, ours, theirs outcome) {
	switch w.loss {
	case oneBackend, noRequest:
		r.Add(w.scenario+": time until no request fails", bench.Seconds, bench.Bound{}, compared(ours.failingFor.Seconds(), theirs.failingFor.Seconds())...)
		if w.loss == noRequest {
			r.Add("  lost requests", bench.Number, bench.Bound{}, compared(ours.failed-ours.recovered, theirs.failed-theirs.recovered)...)
		}
	case fewRequests:
		r.Add(w.scenario+": failed requests", bench.Number, bench.Bound{}, compared(ours.failed, theirs.failed)...)
	default:
		var guarantee bench.Bound
		if w.loss != someTraffic {
			guarantee.Below = 1
		}
		r.Add(w.scenario+": failed requests", bench.Number, bench.Bound{}, compared(ours.failed, theirs.failed)...)
		if w.loss == onlyTime {
			r.Add("  lost requests", bench.Number, guarantee, compared(ours.failed-ours.recovered, theirs.failed-theirs.recovered)...)
		}
		r.Add("  broken connections", bench.Number, guarantee, compared(len(ours.broken), len(theirs.broken))...)
	}
	r.AddControl("  failed requests before the fault", bench.Number, 1, compared(ours.failedBefore, theirs.failedBefore)...)
}

// reportLines adds the size of the files that each program was given.
func reportLines(r *bench.Report) error {
	ours, oursErr := countLines(terraformFiles)
	theirs, theirsErr := countLines(keepalivedFiles)
	r.Add("configuration of both directors: lines", bench.Number, bench.Bound{}, compared(ours, theirs)...)
	return errors.Join(oursErr, theirsErr)
}

func compared[N int | float64](ours, theirs N) []bench.Values {
	return []bench.Values{bench.Ours(float64(ours)), bench.Peer(keepalived{}.String(), float64(theirs))}
}

// countLines counts the lines of all files, except for comments and lines that are empty or only close a block.
func countLines(files fs.FS) (n int, err error) {
	err = setups[mainPart].eachFile(files, func(_, text string) error {
		for line := range strings.Lines(text) {
			if line = strings.Trim(line, " \t\n}\\"); line != "" && !strings.HasPrefix(line, "#") {
				n++
			}
		}
		return nil
	})
	return n, err
}
