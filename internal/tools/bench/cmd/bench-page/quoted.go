package main

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// quotedParts returns the parts that the README or a guide has figures of. Only these are published: the details do not count.
func quotedParts() ([]string, error) {
	r := newResults()
	pages := document{file: "pages", template: readmeTemplate + choosingTemplate + pageTemplate}
	if err := r.execute(io.Discard, pages, func(string, string) {}); err != nil {
		return nil, err
	}
	return slices.Sorted(maps.Keys(r.requested)), nil
}

// publish adds the runs in the directory fresh to the committed results. It skips parts that are not quoted.
func publish(log io.Writer, fresh, committed string, quoted []string) error {
	reports, err := bench.ReadReports(fresh)
	if err != nil {
		return err
	}
	r, err := readResults(committed, fresh)
	if err != nil {
		return err
	}

	for _, part := range slices.Sorted(maps.Keys(reports)) {
		if !slices.Contains(quoted, part) {
			fmt.Fprintf(log, "%s is not published, because no page quotes it\n", part)
			continue
		}
		report := r.reports[part]
		if err := report.Write(committed); err != nil {
			return err
		}
	}
	return nil
}
