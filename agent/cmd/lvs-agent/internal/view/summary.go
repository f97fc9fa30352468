package view

import (
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// printDirectorSummary prints the summary for the first director. Its partners' own troubles matter only if it has none.
func printDirectorSummary(to Screen, c spec.Cluster, all overview.Problems) {
	own := c.Directors[0]
	for i, d := range c.Reachable() {
		seen := all.SeenFrom(d.Name)
		if seen.IsWell() {
			continue
		}

		verdict := seen.Verdict([]spec.ClusterDirector{d})
		if isPartner := i > 0; isPartner {
			verdict = fmt.Sprintf("%s; %s: %s", overview.NoLocalProblem, d.Name, verdict)
		}
		printIncident(to, own.Name, verdict, c, seen)
		fmt.Fprintln(to)
		return
	}
	printAllIsWell(to, own.Name, c)
}

// printAllIsWell prints the first lines without an incident. Scripts read the first one, so it has only the label and the verdict.
func printAllIsWell(to Screen, label string, c spec.Cluster) {
	reminder := overview.Reminder(c)
	to.headline(label, spec.AllIsWell)
	if text := strings.TrimSpace(overview.Clients(c) + " " + reminder.Cause.String()); text != "" {
		to.paragraph(plain, text)
	}
	to.step(reminder.Next)
}

// printIncident prints the first lines: the verdict with what was observed, the cause, and what to type next.
func printIncident(to Screen, label, verdict string, c spec.Cluster, problems overview.Problems) {
	if clients := overview.Clients(c); clients != "" {
		verdict += ". " + clients
	}
	to.headline(label, verdict)

	if incident := overview.Diagnose(c, problems); incident.Cause.Evidence != "" {
		to.paragraph(plain, "CAUSE: "+incident.Cause.String())
		to.step(incident.Next)
	}
}

func (s Screen) headline(label, verdict string) {
	if label == "" {
		s.paragraph(verdictColor(verdict), verdict)
		return
	}
	s.table(table{rows: [][]string{{label, verdict}}, states: 1, until: 2, paint: verdictColor})
}

// step prints the next step, if there is one. A command that does not fit gets its own line, so that it can be pasted.
func (s Screen) step(next spec.Step) {
	if next.Command == "" {
		return
	}

	text, command := "NEXT: "+overview.Instruction(next), next.Command
	if s.Sudo && !next.Terraform {
		command = "sudo " + command
	}

	if line := text + " " + command; s.columns == 0 || widthOf(line) <= s.columns {
		s.paragraph(bold, line)
		return
	}
	s.paragraph(bold, text)
	s.commands([]string{command})
}
