package web

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
)

// details is the table and the moves that unfold below the address of a VRRP instance.
type details struct {
	// Featured details are unfolded, unless the viewer folds them.
	Featured  bool           `json:"featured,omitzero"`
	Directors []string       `json:"directors"`
	Rows      []overview.Row `json:"rows"`
	Moves     []move         `json:"moves"`

	Explanations []overview.Explanation `json:"explanations,omitempty"`
}

type move struct {
	Time time.Time `json:"time"`
	Text string    `json:"text"`
}

func detailsOf(v overview.VIP, hasNextStep bool) *details {
	all := &details{Rows: v.Rows()}
	for _, d := range v.Directors {
		all.Directors = append(all.Directors, d.Name)
	}
	for _, m := range v.Moves {
		all.Moves = append(all.Moves, move{m.Time, m.String()})
	}
	for _, e := range v.Explanations {
		// The headline has the one command to run.
		if hasNextStep {
			e.Fix = ""
		}
		all.Explanations = append(all.Explanations, overview.Describe(e))
	}
	return all
}
