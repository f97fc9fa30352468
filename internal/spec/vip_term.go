package spec

import "time"

// RecentTerms is how many of its latest terms a director reports for each VRRP instance.
const RecentTerms = 5

// Term is a period in which a director held the VIPs of a VRRP instance. It does not change while nothing happens.
type Term struct {
	Began       time.Time `json:"began"`
	Ended       time.Time `json:"ended,omitzero" doc:"omitted while the term lasts, and if it was interrupted"`
	Interrupted bool      `json:"interrupted,omitzero" doc:"the agent or its host died during the term"`
	Reason      string    `json:"reason,omitempty" doc:"why it ended"`
	Serving     bool      `json:"serving,omitzero" doc:"the director serves now, or did when the term was interrupted"`
	Served      time.Time `json:"served,omitzero" doc:"when the director stopped serving or, with serving, an earlier time at which it served; omitted if it only held the VIPs"`
	Witnessed   bool      `json:"witnessed,omitzero" doc:"another director has connected as a client would"`
}

// Lasts reports whether the director still holds the VIPs.
func (t Term) Lasts() bool { return t.Ended.IsZero() && !t.Interrupted }
