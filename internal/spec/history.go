package spec

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// History is a list of changes, oldest first.
type History struct {
	Entries []HistoryEntry `json:"entries"`

	Complete bool         `json:"complete" required:"false" doc:"true if entries has every matching change"`
	Gaps     []HistoryGap `json:"gaps,omitempty" doc:"discarded changes that may have matched"`
	Limited  bool         `json:"limited,omitzero" doc:"older changes match too, but exceed the limit"`
	Abridged int          `json:"abridged,omitzero" doc:"number of omitted entries that list only some of their objects, and may have changed the named one"`
}

// HistoryGap is a part of the history that a director no longer has.
type HistoryGap struct {
	Caller string    `json:"caller,omitempty" doc:"whose changes were discarded; omitted if it may have been any caller"`
	Until  time.Time `json:"until" doc:"changes up to this time may be missing"`
}

// Author is who made a change.
type Author struct {
	Caller  string `json:"caller" doc:"name of the token or certificate, the user ID on a Unix socket, or lvs-agent for the agent itself"`
	Source  string `json:"source,omitempty" doc:"IP address or process ID"`
	Request string `json:"request,omitempty" doc:"X-Request-Id, as in the audit log"`
}

// DiscoveryAuthor returns the author of the changes that discovery makes. A request always has a source, so a token with
// the same name is another author.
func DiscoveryAuthor() Author { return Author{Caller: "discovery"} }

// HistoryEntry is one write to a director.
type HistoryEntry struct {
	Time     time.Time `json:"time"`
	Revision uint64    `json:"revision"`
	Author
	Objects []ObjectEdit `json:"objects"`
	More    int          `json:"more,omitzero" doc:"number of changed objects that did not fit"`
}

// ObjectEdit is what a write did to one object.
type ObjectEdit struct {
	Subject
	Action string      `json:"action" enum:"created,changed,deleted,drained,undrained,restored"`
	Fields []FieldEdit `json:"fields,omitempty"`
}

// FieldEdit is a changed field. Its values are JSON or HiddenValue, and may be shortened.
type FieldEdit struct {
	Field string `json:"field" doc:"such as health_check.http.path"`
	From  string `json:"from,omitempty" doc:"omitted if the field was not set"`
	To    string `json:"to,omitempty" doc:"omitted if the field is no longer set"`
}

// Bounds of one entry.
const (
	maxEntryBytes = 16 << 10
	maxFields     = 100
	maxValueBytes = 200
)

// NewHistoryEntry describes changes to a state. It has no objects if only bookkeeping changes.
func NewHistoryEntry(before Desired, changes []Change) (e HistoryEntry) {
	size := 0
	for _, c := range changes {
		if size > maxEntryBytes && c.Kind.info() != nil {
			e.More++
		} else if edit, changed := before.editOf(c); changed {
			e.Objects = append(e.Objects, edit)
			size += edit.size()
		}
	}
	return e
}

func (e ObjectEdit) size() int {
	n := 50 + len(e.Name)
	for _, f := range e.Fields {
		n += 30 + len(f.Field) + len(f.From) + len(f.To)
	}
	return n
}

// editOf describes what a change does to an API object.
func (d Desired) editOf(c Change) (_ ObjectEdit, changed bool) {
	if c.Kind == KindDrain {
		return d.maintenanceEdit(c)
	}
	if c.Kind.info() == nil {
		return ObjectEdit{}, false
	}

	var from Change
	if value, existed := c.Kind.info().storage.get(&d, c.Key); existed {
		from.Value = value
	}

	edit := ObjectEdit{Subject: c.Kind.Named(c.Key), Action: "changed", Fields: fieldEdits(fieldsOf(from), fieldsOf(c))}
	switch {
	case from.Value == nil && c.Value != nil:
		edit.Action = "created"
	case from.Value != nil && c.Value == nil:
		edit.Action = "deleted"
	default:
		return edit, edit.Fields != nil
	}
	return edit, true
}

// maintenanceEdit describes the start or end of a drain. The drain of a removal does not count, because the history already
// has the deletion of its server.
func (d Desired) maintenanceEdit(c Change) (_ ObjectEdit, changed bool) {
	server := KindRealServer.Named(c.Key)
	if drain, begins := c.Value.(Drain); begins {
		return ObjectEdit{Subject: server, Action: "drained"}, !drain.Removes()
	}

	drain, existed := d.Drains.Get(serverKeyOrZero(c.Key))
	return ObjectEdit{Subject: server, Action: "undrained"}, existed && !drain.Removes()
}

// fieldEdits returns up to maxFields of the fields that differ, sorted by name.
func fieldEdits(before, after map[string]fieldValue) (edits []FieldEdit) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(names)

	for _, name := range slices.Compact(names) {
		if before[name].exact != after[name].exact && len(edits) < maxFields {
			from, to := excerpts(before[name].shown, after[name].shown)
			edits = append(edits, FieldEdit{Field: shorten(name), From: from, To: to})
		}
	}
	return edits
}

// fieldValue is a value to compare by, and one to show.
type fieldValue struct{ exact, shown string }

// fieldsOf flattens the object of a change.
func fieldsOf(c Change) map[string]fieldValue {
	if c.Value == nil {
		return nil
	}

	secret, _ := EncodeWithSecrets(c.Value) // a spec holds nothing that cannot be encoded
	public, _ := Encode(Hide(c.Value))
	exact, visible := map[string]string{}, map[string]string{}
	flatten("", secret, exact)
	if bytes.Equal(public, secret) {
		visible = exact
	} else {
		flatten("", public, visible)
	}

	// A field that the public encoding lacks is a secret.
	fields := map[string]fieldValue{}
	for name, value := range exact {
		shown := strings.ReplaceAll(cmp.Or(visible[name], HiddenValue), `"`+HiddenValue+`"`, HiddenValue)
		fields[name] = fieldValue{exact: value, shown: shown}
	}
	return fields
}

// flatten adds the leaves of a compact JSON value by their dotted paths. A list without objects is one leaf.
func flatten(path string, value jsontext.Value, leaves map[string]string) {
	var members map[string]jsontext.Value
	var list []jsontext.Value
	switch {
	case value.Kind() == '{' && json.Unmarshal(value, &members) == nil && len(members) > 0:
		for name, member := range members {
			flatten(strings.TrimPrefix(path+"."+name, "."), member, leaves)
		}
	case bytes.HasPrefix(value, []byte("[{")) && json.Unmarshal(value, &list) == nil:
		for i, element := range list {
			flatten(path+"."+strconv.Itoa(i), element, leaves)
		}
	case path != "":
		leaves[path] = string(value)
	}
}

// excerpts shortens two values. Long lists start at the first element that differs, which might otherwise be cut off.
func excerpts(from, to string) (before, after string) {
	same := 0
	for same < min(len(from), len(to)) && from[same] == to[same] {
		same++
	}

	if start := strings.LastIndexByte(from[:same], ','); start > 0 && max(len(from), len(to)) > maxValueBytes {
		from, to = "…"+from[start:], "…"+to[start:]
	}
	return shorten(from), shorten(to)
}

func shorten(text string) string {
	if len(text) <= maxValueBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxValueBytes], "") + "…"
}

// HistoryFilter selects entries. Empty fields select all.
type HistoryFilter struct {
	Name   string    `query:"name" doc:"name of an object (a virtual server includes its real servers), or ADDRESS:PORT of a real server"`
	Caller string    `query:"caller"`
	Since  time.Time `query:"since"`
	Limit  int       `query:"limit" minimum:"1" maximum:"100000" default:"100" doc:"how many of the newest matches to return"`
}

// Select returns the part of an entry that matches.
func (f HistoryFilter) Select(e HistoryEntry) (_ HistoryEntry, matches bool) {
	if f.Name != "" {
		e.Objects = slices.DeleteFunc(slices.Clone(e.Objects), func(o ObjectEdit) bool {
			service, server, _ := strings.Cut(o.Name, "/")
			named := f.Name == o.Name || f.Name == service || f.Name == server
			concernsAllObjects := o.Kind == ""
			return !named && !concernsAllObjects
		})
	}
	return e, len(e.Objects) > 0 && f.selectsCallerAndTime(e)
}

// MayMatchUnlisted reports whether the filter's name may be among the objects that did not fit into an entry.
func (f HistoryFilter) MayMatchUnlisted(e HistoryEntry) bool {
	if e.More == 0 || !f.selectsCallerAndTime(e) {
		return false
	}

	// A write of real servers concerns one virtual server, whose name is in every listed object.
	namesServer := strings.Contains(f.Name, ":")
	changesOtherKinds := slices.ContainsFunc(e.Objects, func(o ObjectEdit) bool {
		return o.Kind != KindRealServer && o.Kind != KindRealServerGroup
	})
	return namesServer || changesOtherKinds
}

func (f HistoryFilter) selectsCallerAndTime(e HistoryEntry) bool {
	callerMatches := f.Caller == "" || f.Caller == e.Caller
	return callerMatches && !e.Time.Before(f.Since)
}
