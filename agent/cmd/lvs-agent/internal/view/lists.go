package view

import (
	"cmp"
	"fmt"
	"io"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// PrintJSONLines prints each value as one line of JSON.
func PrintJSONLines[T spec.Connection | spec.HistoryEntry | spec.TokenInfo](w io.Writer, values []T) error {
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
		t.add(c.Protocol, c.Client, dash(c.VirtualServer), c.Virtual, c.RealServer, c.State, c.Expires)
	}
	to.tableOr(t, "no connections")
}

// PrintTokens prints a table of tokens.
func PrintTokens(to Screen, all []spec.TokenInfo, now time.Time) {
	t := table{head: []string{"NAME", "SCOPE", "EXPIRES", "HASH"}}
	for _, token := range all {
		expires := "never"
		if !token.Expires.IsZero() {
			if expires = token.Expires.Format(time.RFC3339); !now.Before(token.Expires) {
				expires += " (expired)"
			}
		}
		t.add(token.Name, token.Scope, expires, token.Hash[:len("sha256:")+12])
	}
	to.tableOr(t, "no tokens")
}

func (s Screen) tableOr(t table, empty string) {
	if s.table(t); len(t.rows) == 0 {
		s.paragraph(plain, empty)
	}
}

// PrintHistory prints each change with its objects and fields.
func PrintHistory(to Screen, entries []spec.HistoryEntry) {
	if len(entries) == 0 {
		to.paragraph(plain, "no changes")
	}
	for _, e := range entries {
		by := e.Caller
		if e.Source != "" {
			by += " (" + e.Source + ")"
		}
		to.paragraph(bold, fmt.Sprintf("%s  %s  revision %d", e.Time.Local().Format(time.RFC3339), by, e.Revision))
		for _, o := range e.Objects {
			to.paragraph(plain, fmt.Sprintf("  %s %s", o.Action, o.Subject))
			for _, f := range o.Fields {
				change := cmp.Or(f.From, "(not set)") + " -> " + cmp.Or(f.To, "(not set)")
				if o.Action != "changed" {
					change = f.From + f.To
				}
				to.paragraph(plain, fmt.Sprintf("    %s: %s", f.Field, change))
			}
		}
		if e.More > 0 {
			to.paragraph(plain, fmt.Sprintf("  and %d more objects", e.More))
		}
	}
}
