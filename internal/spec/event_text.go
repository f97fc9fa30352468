package spec

import (
	"fmt"
	"strings"
)

// Text describes the event in one line.
func (e Event) Text() string {
	text := e.describe()
	if e.Kind != "" {
		text = e.subject() + ": " + text
	}
	if e.Reason != "" {
		text += ": " + e.Reason
	}
	return text
}

// subject returns the object of an event, such as real server web/192.0.2.21:80.
func (e Event) subject() string {
	if e.Kind == KindDrain {
		e.Kind = KindRealServer
	}
	text := strings.TrimSpace(e.Kind.Named(e.Name).String())
	if e.Server != "" {
		text += "/" + e.Server
	}
	return text
}

func (e Event) describe() string {
	switch {
	case e.Type == EventAgentStarted:
		return "agent started on " + e.Name
	case e.Type == EventChangeRejected:
		return "rejected a change" + e.author() + e.Edit.details()
	case e.Edit != nil:
		return e.Edit.Action + e.author() + e.Edit.details()
	case e.Spec != nil && e.Spec.ETag == "":
		return "deleted" + e.author()
	case e.Spec != nil:
		return "configured" + e.author()
	case e.Type == EventLastResortBegun:
		return "serving only as a last resort"
	case e.Type == EventLastResortEnded:
		return "no longer a last resort"
	case e.State != nil:
		return e.State.describe()
	case e.Drain != nil && e.Type == EventDrainBegun:
		return string(e.Drain.Kind) + " started"
	case e.Drain != nil:
		return string(e.Drain.Kind) + " ended"
	case e.Oddity != nil:
		return fmt.Sprintf("adverts of %s do not match: %s", e.Oddity.Source, e.Oddity.Oddity)
	case e.Drift != nil && e.Type == EventDriftRepaired:
		return fmt.Sprintf("repaired: %s=%s was %s", e.Drift.Field, e.Drift.Want, e.Drift.Actual)
	case e.Drift != nil:
		return fmt.Sprintf("changed by another program: %s=%s, want %s", e.Drift.Field, e.Drift.Actual, e.Drift.Want)
	}

	// The remaining events have no details.
	switch e.Type {
	case EventLost:
		return "some events were lost"
	case EventFailoverRequested:
		return "failover command" + e.author()
	case EventServerPaused:
		return "paused"
	case EventFailoverBegun:
		return "failover started"
	case EventFailoverEnded:
		return "failover ended"
	case EventVIPDrainBegun:
		return "drain started"
	case EventVIPDrainEnded:
		return "drain ended"
	case EventFailOpenBegun:
		return "failing open"
	case EventFailOpenEnded:
		return "no longer failing open"
	case EventBackupsBegun:
		return "backup servers in use"
	case EventBackupsEnded:
		return "backup servers no longer in use"
	case EventPathFailed:
		return "clients cannot connect"
	case EventPathRestored:
		return "test connections no longer fail"
	case EventMoveUndone:
		return "takeover undone"
	case EventRolledBack:
		return "change rolled back"
	}
	return string(e.Type)
}

// author returns who caused the event, as in " by terraform from 192.0.2.2", or "".
func (e Event) author() (text string) {
	if e.By == nil {
		return ""
	}
	if e.By.Caller != "" {
		text = " by " + e.By.Caller
	}
	if e.By.Source != "" {
		text += " from " + e.By.Source
	}
	return text
}

func (s StateChange) describe() string {
	text := s.To
	if s.From != "" {
		text = s.From + " -> " + s.To
	}
	if s.EffectivePriority != 0 {
		text += fmt.Sprintf(", priority %d", s.EffectivePriority)
	}
	if s.ActiveRouter != "" {
		text += ", active router " + s.ActiveRouter
	}
	return text
}
