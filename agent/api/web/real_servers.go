package web

import (
	"cmp"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// realServer returns the row of a real server. check may be nil, and key is the server's name in memo.
func realServer(s overview.RealServer, check *spec.CheckFacts, memo *history, key string) row {
	r := row{Name: s.Address, Sign: signOf(s.Health.Sign()), State: s.Health.String(), Weight: s.Weight, Traffic: trafficOf(s)}
	if s.Health.Reason != string(s.Health.State) {
		r.Note = s.Health.Reason
	}
	if check != nil {
		r.Since, r.Check = check.Changed, memo.check(key, check)
	}

	// A drain on another director than the one with the clients makes no progress.
	if drain := s.Traffic.Drain; s.Traffic.Reason == overview.Maintenance || s.Traffic.Reason == overview.Leaving {
		var until time.Time
		if s.Traffic.Reason == overview.Leaving {
			until = drain.Deadline
		}
		r.Traffic.Since = drain.Since.UTC()
		r.Left = memo.drain(key, drain.Since, s.Traffic.Left, until)
	}
	return r
}

// trafficOf starts with whether the server gets new clients, because a phone shows no column headings.
func trafficOf(s overview.RealServer) traffic {
	t := traffic{Sign: signOf(s.Traffic.Sign()), Text: s.Traffic.Text, Undo: s.Traffic.Undo}
	switch {
	case s.Traffic.Gets == spec.VerdictNo:
		t.Text = "no new clients: " + t.Text
	case s.Traffic.Gets == spec.VerdictYes && s.Traffic.Reason != overview.InService:
		t.Text = "in service: " + t.Text
	}

	if s.Backup && s.Traffic.Reason != overview.UnusedBackup {
		t.Text += ", backup server"
	}
	return t
}

func signOf(sign overview.Sign) string { return cmp.Or(string(sign), signIdle) }

// serverActivity has what only the page shows of a real server, from the reports of all directors.
type serverActivity struct {
	counts counts
	// check is the first failed check, or else the first one that has run. It may be nil.
	check *spec.CheckFacts
}

func (a *serverActivity) add(s spec.RealServerStatus) {
	a.counts.rate += s.Traffic.PerSecond.Connections
	a.counts.addTraffic(s.Traffic.Total)

	hasRun := s.Check != nil && !s.Check.At.IsZero()
	if hasRun && (a.check == nil || a.check.Passed && !s.Check.Passed) {
		a.check = s.Check
	}
}
