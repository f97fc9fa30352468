package view

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Item is an entry of a list that a command prints.
type Item interface {
	spec.Connection | spec.HistoryEntry | spec.TokenInfo | spec.PlanNoteSummary | spec.MissedChange | *spec.Status | clusterLine
}

// PrintJSONLines prints each value as one line of JSON.
func PrintJSONLines[T Item](w io.Writer, values []T) error {
	for _, v := range values {
		data, err := spec.Encode(v)
		if err == nil {
			_, err = fmt.Fprintf(w, "%s\n", data)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// PrintConnections prints a table of connections.
func PrintConnections(to Screen, all []spec.Connection) {
	t := table{head: []string{"PROTOCOL", "CLIENT", "VIRTUAL SERVER", "VIP", "REAL SERVER", "STATE", "EXPIRES"}}
	for _, c := range all {
		if c.Synced {
			c.State += ", synced"
		}
		vip := c.Virtual.String()
		if c.FirewallMark != 0 {
			vip = fmt.Sprintf("mark %d", c.FirewallMark)
		}
		t.add(c.Protocol, c.Client, dash(c.VirtualServer), vip, c.RealServer, c.State, c.Expires)
	}
	to.tableOr(t, "no connections")
}

// PrintTokens prints a table of tokens.
func PrintTokens(to Screen, all []spec.TokenInfo, now time.Time) {
	t := table{head: []string{"NAME", "SCOPE", "EXPIRES", "HASH"}}
	for _, token := range all {
		expires := "never"
		if !token.Expires.IsZero() {
			expires = token.Expires.Format(time.RFC3339)
			if !now.Before(token.Expires) {
				expires += " (expired)"
			}
		}
		t.add(token.Name, token.Scope, expires, token.Hash[:len("sha256:")+12])
	}
	to.tableOr(t, "no tokens")
}

// PrintPlanNotes prints a table of plan notes.
func PrintPlanNotes(to Screen, all []spec.PlanNoteSummary) {
	t := table{head: []string{"CALLER", "OBJECT", "NOTES", "INTENTS", "NEWEST"}}
	for _, n := range all {
		t.add(dash(n.Caller), n.String(), n.Notes, strings.Join(n.Intents, ", "), n.Newest.Local().Format(time.RFC3339))
	}
	to.tableOr(t, "no plan notes")
}

// PrintMissedChanges prints a table of missed changes.
func PrintMissedChanges(to Screen, all []spec.MissedChange) {
	t := table{head: []string{"DIRECTOR", "MISSED", "OBJECT"}}
	for _, m := range all {
		change := "update"
		if m.Deleted {
			change = "delete"
		} else if m.ETag == "" {
			change = "create"
		}
		t.add(m.Director, change, m.Object())
	}
	to.tableOr(t, "no missed changes")
}

func (s Screen) tableOr(t table, empty string) {
	s.table(t)
	if len(t.rows) == 0 {
		s.paragraph(plain, empty)
	}
}

// PrintHistory prints each change with its objects and fields, and then which changes may be missing.
func PrintHistory(to Screen, h spec.History) {
	if len(h.Entries) == 0 && h.Complete {
		to.paragraph(plain, "no changes")
	}

	for _, e := range h.Entries {
		by := e.Caller
		if e.Source != "" {
			by += " (" + e.Source + ")"
		}
		to.paragraph(bold, fmt.Sprintf("%s  %s  revision %d", e.Time.Local().Format(time.RFC3339), by, e.Revision))

		for _, o := range e.Objects {
			to.paragraph(plain, fmt.Sprintf("  %s %s", o.Action, o.Subject))
			for _, f := range o.Fields {
				change := f.String()
				if o.Action != "changed" {
					change = f.Field + ": " + f.From + f.To
				}
				to.paragraph(plain, "    "+change)
			}
		}
		if e.More > 0 {
			to.paragraph(plain, "  and "+spec.Count(e.More, "more object"))
		}
	}

	PrintHistoryGaps(to, h)
}

// PrintHistoryGaps prints why a history may lack matching changes, or nothing if it is complete.
func PrintHistoryGaps(to Screen, h spec.History) {
	if h.Complete {
		return
	}

	const seeAuditLog = "The audit log has every request: search the agent's log for audit=."
	var notes []string
	for _, gap := range h.Gaps {
		notes = append(notes, fmt.Sprintf("Changes by %s up to %s may be missing, because this director no longer has them all.",
			cmp.Or(gap.Caller, "any caller"), gap.Until.Local().Format(time.RFC3339)))
	}
	if len(h.Gaps) > 0 {
		notes = append(notes, seeAuditLog)
	}
	if h.Abridged > 0 {
		notes = append(notes, fmt.Sprintf("Large changes (%d) list only some of their objects, and may include this one. "+
			"To see them, omit the name.", h.Abridged))
	}
	if h.Limited {
		notes = append(notes, "Older changes match too. To see them, raise --limit.")
	}

	to.paragraph(bold, "This history may be incomplete:")
	for _, note := range notes {
		to.paragraph(plain, "  "+note)
	}
}
