package view

import (
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// printDirectorSummary prints the summary for the first director. Its partners' own troubles matter only if it has none.
func printDirectorSummary(to Screen, c spec.Cluster) {
	own := c.Directors[0]
	if troubles := strings.Trim(c.Serving.Troubles()+"; "+own.Status.Troubles(), "; "); troubles != "" {
		printSummary(to, own.Name, troubles, c, c.Directors[:1])
		fmt.Fprintln(to)
		return
	}

	for _, partner := range c.Reachable() {
		if troubles := partner.Status.Troubles(); troubles != "" {
			verdict := fmt.Sprintf("%s; %s: %s", overview.NoLocalProblem, partner.Name, troubles)
			printSummary(to, own.Name, verdict, c, []spec.ClusterDirector{partner})
			fmt.Fprintln(to)
			return
		}
	}
	printSummary(to, own.Name, spec.AllIsWell, c, nil)
}

// printSummary prints the first lines: whether clients are served, what is wrong, and what to type next. Scripts read the first
// one, so it begins with the label and the verdict, and has nothing else if all is well.
func printSummary(to Screen, label, verdict string, c spec.Cluster, examined []spec.ClusterDirector) {
	clients := overview.Clients(c)

	if verdict == spec.AllIsWell {
		reminder := overview.Reminder(c)
		to.headline(label, verdict)
		if text := strings.TrimSpace(clients + " " + reminder.Cause); text != "" {
			to.paragraph(plain, text)
		}
		to.step(reminder.Next)
		return
	}

	if clients != "" {
		verdict += ". " + clients
	}
	to.headline(label, verdict)

	if incident := overview.Diagnose(c, examined); incident.Cause != "" {
		to.paragraph(plain, "CAUSE: "+incident.Cause)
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
func (s Screen) step(next overview.Step) {
	if next.Command == "" {
		return
	}

	text, command := "NEXT: "+next.Instruction, next.Command
	if s.Sudo && next.NeedsRoot() {
		command = "sudo " + command
	}

	if line := text + " " + command; s.columns == 0 || widthOf(line) <= s.columns {
		s.paragraph(bold, line)
		return
	}
	s.paragraph(bold, text)
	s.commands([]string{command})
}
