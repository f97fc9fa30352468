package overview

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Move is a change of the holder. From or To is empty if no reachable director has a record of that side.
type Move struct {
	Time   time.Time `json:"time"`
	From   string    `json:"from,omitempty"`
	To     string    `json:"to,omitempty"`
	Reason string    `json:"reason,omitempty"`
}

// String describes the move without its time.
func (m Move) String() string {
	text := "moved from " + m.From + " to " + m.To
	switch {
	case m.From == "":
		text = "taken by " + m.To
	case m.To == "":
		text = "released by " + m.From
	}

	if m.Reason == "" {
		return text
	}
	return text + ": " + m.Reason
}

// maxGap is the longest time between two terms that are shown as one move. It allows for an election and for clock skew.
const maxGap = 10 * time.Second

// term is a spec.Term with its director.
type term struct {
	spec.Term
	director string
}

// terms returns those of all directors, in the order in which they began.
func (v VIP) terms() (all []term) {
	for _, d := range v.Directors {
		for _, t := range d.instance.Terms {
			all = append(all, term{t, d.Name})
		}
	}

	slices.SortStableFunc(all, func(a, b term) int { return a.Began.Compare(b.Began) })
	return all
}

// outlasts reports whether a term that began earlier continued after the end of another one.
func (t term) outlasts(later term) bool {
	endedLater := !later.Ended.IsZero() && t.Ended.After(later.Ended)
	return t.Lasts() || endedLater
}

// moves derives the recent moves from the terms.
func moves(terms []term) (all []Move) {
	if len(terms) == 0 {
		return nil
	}

	holder := terms[0]
	all = append(all, Move{Time: holder.Began, To: holder.director})
	for _, next := range terms[1:] {
		if holder.outlasts(next) {
			all = append(all, Move{Time: next.Began, To: next.director, Reason: holder.director + " was active too"})
			all = append(all, next.release()...)
			continue
		}
		all = append(all, holder.passTo(next)...)
		holder = next
	}
	all = append(all, holder.release()...)

	slices.Reverse(all)
	return all[:min(len(all), spec.RecentTerms)]
}

// passTo returns the moves between two consecutive terms.
func (t term) passTo(next term) []Move {
	sameDirector := t.director == next.director
	switch {
	case t.Interrupted && sameDirector:
		return []Move{{Time: next.Began, To: next.director, Reason: "its agent or host had died"}}
	case t.Interrupted:
		return []Move{{Time: next.Began, From: t.director, To: next.director, Reason: "the agent or its host died"}}
	case sameDirector, next.Began.Sub(t.Ended) > maxGap:
		// Meanwhile the VIPs were nowhere, or on a host without a record.
		return append(t.release(), Move{Time: next.Began, To: next.director})
	}
	return []Move{{Time: next.Began, From: t.director, To: next.director, Reason: t.Reason}}
}

// release returns the end of a term, if it has one.
func (t term) release() []Move {
	if t.Ended.IsZero() {
		return nil
	}
	return []Move{{Time: t.Ended, From: t.director, Reason: t.Reason}}
}
