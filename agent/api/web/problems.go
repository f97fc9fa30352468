package web

import (
	"cmp"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// problem is a row of the page's problem list.
type problem struct {
	Sign string `json:"sign"`
	// Where names the directors that have it, or the object.
	Where string `json:"where"`
	Text  string `json:"text"`
	// Commands has the shell commands of the fix, one on each line.
	Commands string `json:"commands,omitempty"`
}

// maxProblems limits the length of the problem list.
const maxProblems = 100

// problems returns the cluster's problems in the order of their rank. One that several directors report appears once.
func problems(found overview.Problems) []problem {
	all, places := []problem{}, map[problem]int{}
	ranked, isOutage := found.Listed(), found.Sign() == overview.SignBad

	for _, p := range ranked {
		where, row := describe(p)
		if p.Severity >= spec.Failure && isOutage {
			row.Sign = signBad
		}
		if isInHeadline := p.Code == ranked[0].Code && p.Object == ranked[0].Object; !isInHeadline || needsWholeFix(p) {
			row.addFix(p.Warning)
		}

		if i, known := places[row]; known {
			all[i].Where += ", " + where
			continue
		}
		places[row] = len(all)
		row.Where = where
		all = append(all, row)
	}
	return all[:min(len(all), maxProblems)]
}

// describe returns the subject of a problem, and its row without that subject and the fix.
func describe(p overview.Problem) (where string, _ problem) {
	where, text := p.Director, sentence(p.Text)
	if p.Code == spec.WarningDirectorUnreachable {
		text = "It cannot be reached. " + sentence(p.Evidence)
	}

	for _, kind := range spec.ServingProblems() {
		if p.Source != overview.FromServing || kind.Code != p.Code {
			continue
		}
		evidence := p.Evidence
		if p.Director != "" {
			evidence = "on " + p.Director + ", " + evidence
		}
		where, text = p.Object.Name, sentence(kind.Label)+" "+sentence(evidence)
	}
	return cmp.Or(where, p.Object.Name), problem{Sign: signWarn, Text: text}
}

// needsWholeFix reports whether a fix has more than the step in the headline can hold.
func needsWholeFix(p overview.Problem) bool {
	_, commands := p.Parts()
	onlyPointsToDoctor := len(commands) > 0 && p.Step.Command == spec.DoctorCommand
	return p.Step == spec.Step{} || onlyPointsToDoctor || len(commands) > 1
}

// addFix omits a mere reference to doctor, which would compete with the command in the headline.
func (row *problem) addFix(w spec.Warning) {
	if w.Fix == "" || w.RefersToDoctor() {
		return
	}
	instruction, commands, _ := strings.Cut(w.Fix, "\n")
	row.Text += " " + sentence(instruction)
	row.Commands = commands
}
