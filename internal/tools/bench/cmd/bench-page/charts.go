package main

import "github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"

// chart draws a group of bars for each row.
func chart(title string, rows []row) bench.BarChart {
	c := bench.BarChart{Title: title, Subtitle: "Lower is better. Each group has its own scale.", OwnScales: true}
	for _, w := range rows {
		if len(w.withheld) > 0 {
			w.scenario += " (comparison withheld)"
		}
		c.Groups = append(c.Groups, bench.BarGroup{Name: w.scenario, Line: w.Line})
	}
	return c
}
