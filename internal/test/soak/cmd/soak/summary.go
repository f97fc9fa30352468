package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/soak"
)

// summarize prints what came of a run.
func summarize(w io.Writer, s settings, report soak.Report) {
	fmt.Fprintf(w, "\n%d rounds", report.Rounds)
	if s.schedule == nil {
		fmt.Fprintf(w, " of seed %d", s.seed)
	}
	fmt.Fprintf(w, "; the longest recovery took %s; the machine was held up for %s\n",
		report.Recovery.Round(10*time.Millisecond), report.Lost.Round(time.Second))
	for _, name := range slices.Sorted(maps.Keys(report.Faults)) {
		fmt.Fprintf(w, "%6d %s\n", report.Faults[name], name)
	}
	for _, name := range slices.Sorted(maps.Keys(report.Largest)) {
		fmt.Fprintf(w, "%s at rest: at most %s\n", name, report.Largest[name])
	}
	for _, f := range report.Findings {
		fmt.Fprintf(w, "BROKEN: %s: %s\n", f.Rule, f.What)
	}
}
