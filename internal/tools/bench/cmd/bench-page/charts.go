package main

import "github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"

// chart draws a group of bars for each row.
func chart(title string, rows []row) bench.BarChart {
	c := bench.BarChart{Title: title, Subtitle: "Lower is better. Each group has its own scale.", OwnScales: true}
	var ours []row // the peers' versions would not fit, and follow in the table
	for _, w := range rows {
		ours = append(ours, w.against(""))
		if len(w.withheld) > 0 {
			w.scenario += " (comparison withheld)"
		}
		c.Groups = append(c.Groups, bench.BarGroup{Name: w.scenario, Line: w.Line})
	}
	c.Footer = measuredOn(ours)
	return c
}
