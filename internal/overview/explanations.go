package overview

import (
	"cmp"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Explanation is a spec.Explanation in words, in the order of its fields.
type Explanation struct {
	Text  string    `json:"text"`
	Until time.Time `json:"until,omitzero"`
	// Fix is a sentence, which introduces the Commands if there are any.
	Fix      string   `json:"fix,omitempty"`
	Commands []string `json:"commands,omitempty"`
}

// HasNextStep reports whether the first lines of status and of the page offer a command. An explanation then adds none.
func HasNextStep(c spec.Cluster, all Problems) bool {
	return !all.IsWell() || Reminder(c).Next.Command != ""
}

// Describe puts an explanation into words. The candidate comes last before the evidence, which calls it "it".
func Describe(e spec.Explanation) Explanation {
	candidate := cmp.Or(e.Candidate, "another director")
	finding := candidate + " stays backup"
	if e.Unreachable {
		finding = "the state of " + candidate + " is unknown"
	}

	text := finding + ", because " + e.Detail
	if e.Holder != "" {
		text = e.Holder + " has the VIPs, and " + text
	}

	words := Explanation{Text: text, Until: e.Until}
	if e.Fix != "" {
		lines := strings.Split(strings.ToUpper(e.Fix[:1])+e.Fix[1:], "\n")
		words.Fix, words.Commands = lines[0], lines[1:]
	}
	return words
}
