package web

import (
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// headline opens the page with the statements of lvs-agent status: what was observed, the cause, and the next step.
type headline struct {
	Text string        `json:"text"`
	Well bool          `json:"well"`
	Sign overview.Sign `json:"sign"`
	Here string        `json:"here"`

	Observed string   `json:"observed,omitempty"`
	Cause    string   `json:"cause,omitempty"`
	Next     string   `json:"next,omitempty"`
	Command  string   `json:"command,omitempty"`
	Notes    []string `json:"notes,omitempty"`
	Reverted []string `json:"reverted,omitempty"`
}

func headlineOf(c spec.Cluster, found overview.Problems) headline {
	h := headline{Text: found.Verdict(c.Directors), Well: found.IsWell(), Sign: found.Sign(), Here: c.Directors[0].Name, Observed: overview.Clients(c)}
	h.Reverted = overview.RevertedDrift(c)
	if c.Serving != nil {
		h.Notes = c.Serving.Notes
	}

	incident := overview.Reminder(c)
	if !h.Well {
		incident = overview.Diagnose(c, found)
	}
	h.Cause = withPeriod(incident.Cause.Sentence())
	if incident.Next.Command != "" {
		h.Next, h.Command = capitalize(overview.Instruction(incident.Next)), incident.Next.Command
	}
	return h
}

// capitalize leaves a first word alone if it looks like a name, such as d1 or lvs-agent.
func capitalize(text string) string {
	word, _, _ := strings.Cut(text, " ")
	if word == "" || strings.ContainsFunc(word, func(r rune) bool { return r < 'a' || r > 'z' }) {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

func withPeriod(text string) string {
	if text == "" || strings.ContainsAny(text[len(text)-1:], ".?:") {
		return text
	}
	return text + "."
}

func sentence(text string) string { return withPeriod(capitalize(text)) }
