package overview

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// When classifies the last time that a director served.
type When string

// The values of When.
const (
	Now     When = "now"
	Earlier When = "earlier"
	// NoRecord means that the director has not served since its agent began to record the instance.
	NoRecord When = "no_record"
	// Unknown means that the director cannot be reached, or has not noticed an outage.
	Unknown When = "unknown"
)

// LastServed is when a director last served the clients of a VIP, as opposed to merely holding it.
type LastServed struct {
	When When `json:"when"`
	// Time is set for Earlier.
	Time time.Time `json:"time,omitzero"`
	// Estimated means that the director died, and could not record the time.
	Estimated bool `json:"estimated,omitzero"`
	Witnessed bool `json:"witnessed,omitzero"`
}

func (v VIP) lastServed(d Director, terms []term) LastServed {
	if d.status == nil {
		return LastServed{When: Unknown}
	}

	witnessed := d.Witness.Verdict == spec.VerdictYes
	inDoubt := v.Verdict.Served.Verdict == spec.VerdictNo || v.Verdict.Served.Verdict == spec.VerdictUnknown
	for _, t := range slices.Backward(d.instance.Terms) {
		switch serves := t.Lasts() && t.Serving; {
		case serves && inDoubt:
			// The director cannot see every outage itself, so it has no time for the start of this one.
			return LastServed{When: Unknown}
		case serves:
			return LastServed{When: Now, Witnessed: witnessed}
		case t.Served.IsZero():
		case t.Serving:
			return LastServed{When: Earlier, Time: estimateEnd(term{t, d.Name}, terms), Estimated: true, Witnessed: t.Witnessed}
		default:
			return LastServed{When: Earlier, Time: t.Served, Witnessed: t.Witnessed}
		}
	}
	return LastServed{When: NoRecord}
}

// estimateEnd returns when another director took over from one that died, or else the last time that is certain.
func estimateEnd(interrupted term, terms []term) time.Time {
	next := slices.IndexFunc(terms, func(t term) bool { return t.Began.After(interrupted.Served) })
	if next < 0 || terms[next].director == interrupted.director {
		return interrupted.Served
	}
	return terms[next].Began
}
