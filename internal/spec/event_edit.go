package spec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// EditSummary is the part of an ObjectEdit that an event carries. The history has the rest.
type EditSummary struct {
	Action string      `json:"action" enum:"created,changed,deleted,drained,undrained"`
	Fields []FieldEdit `json:"fields,omitempty" doc:"the first fields of a changed object"`
	More   int         `json:"more,omitzero" doc:"number of changed fields that are omitted"`
}

// maxSummaryFields keeps an event to about one line, and bounds the memory of the event log.
const maxSummaryFields = 4

// Summary returns the edit as an event carries it.
func (e ObjectEdit) Summary() *EditSummary {
	if e.Action != "changed" {
		return &EditSummary{Action: e.Action}
	}
	shown := min(len(e.Fields), maxSummaryFields)
	return &EditSummary{Action: e.Action, Fields: slices.Clone(e.Fields[:shown]), More: len(e.Fields) - shown}
}

// details returns the changed fields in parentheses after a space, or "". s may be nil.
func (s *EditSummary) details() string {
	if s == nil || len(s.Fields) == 0 {
		return ""
	}
	fields := Strings(s.Fields)
	if s.More > 0 {
		fields = append(fields, fmt.Sprintf("and %d more", s.More))
	}
	return " (" + strings.Join(fields, ", ") + ")"
}

// String returns the field with its old and new value: "weight: 1 -> 2".
func (f FieldEdit) String() string {
	return f.Field + ": " + cmp.Or(f.From, "(not set)") + " -> " + cmp.Or(f.To, "(not set)")
}

// Event returns an event about the object.
func (s Subject) Event(t EventType) Event {
	e := Event{Type: t, Kind: s.Kind, Name: s.Name}
	if s.Kind == KindRealServer {
		e.Name, e.Server, _ = strings.Cut(s.Name, "/")
	}
	return e
}

// IsBookkeeping reports whether the event is only about one of the agent's own records. The stream includes such events,
// and views for people omit them.
func (e Event) IsBookkeeping() bool {
	return e.Type == EventSpecChanged && e.Kind.info() == nil && e.Edit == nil
}
