package agent

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/event"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// openEvents makes the log of events. It continues the revisions of the process before.
func (a *Agent) openEvents() {
	revision, err := a.store.ReserveEventRevisions()
	if err != nil {
		// That is no reason to stop: only a reader who missed events may not notice it after a kill.
		a.log.Error("if this agent is killed, the next one will reuse its event revisions", "error", err)
	}
	a.events = event.New(event.Capacity, revision)
	a.store.OnStored(func(d spec.Desired, changes []spec.Change) { a.events.Publish(specChanges(d, changes)...) })
}

// closeEvents stores the revision of the last event.
func (a *Agent) closeEvents() error {
	if a.events == nil {
		return nil
	}
	return a.store.SaveEventRevision(a.events.Status().Revision)
}

// specChanges returns the events of one write to the store.
func specChanges(d spec.Desired, changes []spec.Change) []spec.Event {
	var events []spec.Event
	for _, c := range changes {
		if c.Kind == spec.KindOwnership || c.Kind == spec.KindPlanNote || c.Kind == spec.KindStage {
			continue // the object is what it was
		}
		change := &spec.ObjectChange{Revision: d.Revision}
		e := spec.Event{Type: spec.EventSpecChanged, Kind: c.Kind, Name: c.Key, Spec: change}
		if key, err := spec.ParseServerKey(c.Key); err == nil && c.Kind == spec.KindRealServer {
			e.Name, e.Server = key.VirtualServer, key.Address.String()
		}
		if c.Value != nil {
			change.ETag = spec.ETag(c.Value)
		}
		events = append(events, e)
	}
	return events
}
