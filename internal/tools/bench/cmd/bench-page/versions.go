package main

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// buildDetails matches the time and commit of a development version. Only the table of the environment has them.
var buildDetails = regexp.MustCompile(`(-dev)\..*`)

// measuredOn returns a sentence with every version behind the rows.
func measuredOn(rows ...[]row) string {
	return "Measured on " + versions(slices.Concat(rows...)) + "."
}

// versions lists the versions of the agent, and then those of the peers that the rows show.
func versions(rows []row) string {
	var agents, peers []string
	for _, w := range rows {
		for _, v := range w.Of {
			program, _, _ := strings.Cut(v.Program, " ") // without its arguments
			version := buildDetails.ReplaceAllString(w.versions[program], "$1")
			switch {
			case program == bench.Agent:
				agents = append(agents, program+" "+version)
			case version != "":
				peers = append(peers, program+" "+version)
			}
		}
	}

	all := slices.Concat(distinct(agents), distinct(peers))
	if len(all) < 2 {
		return strings.Join(all, "")
	}
	return strings.Join(all[:len(all)-1], ", ") + " and " + all[len(all)-1]
}

// against returns the row without other peers.
func (w row) against(peer string) row {
	w.Of = slices.DeleteFunc(slices.Clone(w.Of), func(v bench.Values) bool { return v.Program != bench.Agent && v.Program != peer })
	return w
}

// labeled follows a table with the versions of the rows that it shows.
func labeled(table string, shown []row) string {
	if len(shown) == 0 {
		return table
	}
	return table + "\n\n" + measuredOn(shown)
}
