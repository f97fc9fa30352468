package spec

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"
)

// PlanNoteFilter selects plan notes. The zero value selects all.
type PlanNoteFilter struct {
	Name   string `query:"name" doc:"only notes about this object; a virtual server includes its real servers"`
	Caller string `query:"caller" doc:"only notes from this token, certificate or user"`
}

// PlanNoteSummary counts the notes of one caller about one object. It omits the IDs of plans and workspaces, with which a
// reader could pose as another plan.
type PlanNoteSummary struct {
	Subject
	Caller  string    `json:"caller" doc:"empty if an older agent stored the notes"`
	Notes   int       `json:"notes"`
	Intents []string  `json:"intents" doc:"what the plans do: edit, move, destroy, create or import"`
	Newest  time.Time `json:"newest"`
}

// PlanNoteList is the response to a request that lists or deletes plan notes.
type PlanNoteList struct {
	Items []PlanNoteSummary `json:"items"`
}

// selected yields the matching notes by the key of their Change.
func (p PlanNotes) selected(f PlanNoteFilter) iter.Seq2[string, PlanNote] {
	return func(yield func(string, PlanNote) bool) {
		for object := range p {
			_, key := parseOwnershipKey(object)
			nameMatches := f.Name == "" || key == f.Name || strings.HasPrefix(key, f.Name+"/")
			if !nameMatches {
				continue
			}

			for id, n := range p.about(object) {
				callerMatches := f.Caller == "" || n.Caller == f.Caller
				if callerMatches && !yield(planNoteKey(object, id), n) {
					return
				}
			}
		}
	}
}

// List summarizes the matching notes, sorted by caller and object.
func (p PlanNotes) List(f PlanNoteFilter) PlanNoteList {
	type group struct{ caller, object string }
	summaries := map[group]PlanNoteSummary{}
	for noteKey, n := range p.selected(f) {
		object, _ := splitPlanNoteKey(noteKey)
		kind, key := parseOwnershipKey(object)

		s := summaries[group{n.Caller, object}]
		s.Subject = kind.Named(key)
		s.Caller = n.Caller
		s.Notes++
		if i, found := slices.BinarySearch(s.Intents, n.verb()); !found {
			s.Intents = slices.Insert(s.Intents, i, n.verb())
		}
		if n.At.After(s.Newest) {
			s.Newest = n.At
		}
		summaries[group{n.Caller, object}] = s
	}

	return PlanNoteList{slices.SortedFunc(maps.Values(summaries), func(a, b PlanNoteSummary) int {
		return cmp.Or(cmp.Compare(a.Caller, b.Caller), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
	})}
}

// Clear returns the changes that delete the matching notes.
func (p PlanNotes) Clear(f PlanNoteFilter) (changes []Change) {
	for key := range p.selected(f) {
		changes = append(changes, Change{Kind: KindPlanNote, Key: key})
	}
	return changes
}

func (p PlanIntent) verb() string {
	switch {
	case p.Edit != nil, p.VIP != nil:
		return "edit"
	case p.Destroys && p.Keeps:
		return "move"
	case p.Destroys:
		return "destroy"
	case p.Manages != "" || p.To != "":
		return "import"
	}
	return "create"
}
