package web

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// eventRow is one or more events that belong together.
type eventRow struct {
	Time time.Time `json:"time"`
	// Where names the directors that reported it.
	Where string `json:"where"`
	Text  string `json:"text"`
	// More is how many others of its kind there were at that time.
	More int `json:"more,omitzero"`
}

const (
	// maxEventRows is how many the page shows.
	maxEventRows = 30
	// groupingWindow is the time within which events of a kind are shown as one.
	groupingWindow = 3 * time.Second
)

// reportedEvent is an event with the name of the director that reported it.
type reportedEvent struct {
	spec.Event
	by string
}

// groupKey is equal for events that may share a row.
func (e reportedEvent) groupKey() string {
	key := string(e.Type) + "/" + string(e.Kind)
	if e.State != nil {
		key += "/" + e.State.To
	}

	switch {
	case e.By != nil:
		// Requests are merged only if they are the same apart from their object.
		request := e.Event
		request.Name, request.Server = "", ""
		key += "/" + request.Text()
	case e.Kind == spec.KindVRRPInstance:
		// Each director has its own VRRP state.
		key += "/" + e.by
	}
	return key
}

// reportedEvents returns the events of all directors without their bookkeeping, newest first.
func reportedEvents(c spec.Cluster) []reportedEvent {
	var all []reportedEvent
	for _, d := range c.Directors {
		for _, e := range d.Events {
			if !e.IsBookkeeping() {
				all = append(all, reportedEvent{e, d.Name})
			}
		}
	}

	slices.SortStableFunc(all, func(a, b reportedEvent) int { return b.Time.Compare(a.Time) })
	return all
}

// events returns the recent events, newest first. Directors see the same servers, so their events are shown together.
func events(c spec.Cluster) []eventRow {
	shown := []eventRow{}
	// last has the latest row of each kind, with the objects that it is about.
	type group struct {
		at                 int
		objects, directors map[string]bool
	}
	last := map[string]group{}

	for _, e := range reportedEvents(c) {
		kind := e.groupKey()
		key := e.Name + "/" + e.Server
		if g, known := last[kind]; known && shown[g.at].Time.Sub(e.Time) < groupingWindow {
			if !g.objects[key] {
				g.objects[key] = true
				shown[g.at].More++
			}
			if !g.directors[e.by] {
				g.directors[e.by] = true
				shown[g.at].Where += ", " + e.by
			}
			continue
		}

		if len(shown) == maxEventRows {
			break
		}
		last[kind] = group{len(shown), map[string]bool{key: true}, map[string]bool{e.by: true}}
		shown = append(shown, eventRow{Time: e.Time, Where: e.by, Text: e.Text()})
	}
	return shown
}
