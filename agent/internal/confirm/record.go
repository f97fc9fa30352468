package confirm

import (
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// record has the previous form of everything that one write has changed.
type record struct {
	// run identifies the apply that made the write.
	run     string
	entries []entry
}

// entry is a change that was stored, and the change that reverses it.
type entry struct{ written, previous spec.Change }

func newRecord(run string, before spec.Desired, changes []spec.Change) *record {
	r := &record{run: run}
	r.add(before, changes...)
	return r
}

// add records changes. A later change of the same key replaces an earlier one.
func (r *record) add(before spec.Desired, changes ...spec.Change) {
	index := make(map[spec.Subject]int, len(r.entries)+len(changes))
	for i, e := range r.entries {
		index[e.written.Kind.Named(e.written.Key)] = i
	}
	for _, c := range changes {
		switch i, known := index[c.Kind.Named(c.Key)]; {
		case c.Kind == spec.KindPlanNote, c.Kind == spec.KindMissedChange:
		case known:
			r.entries[i].written = c
		default:
			index[c.Kind.Named(c.Key)] = len(r.entries)
			r.entries = append(r.entries, entry{c, before.Restoring(c.Kind, c.Key)})
		}
	}
}

// addEndOfStage records the end of a stage that the write has completed after its own transaction.
func (r *record) addEndOfStage(before, now spec.Desired, service string) {
	stage, was := before.Stages[service]
	if _, is := now.Stages[service]; is || !was {
		return
	}
	ended := []spec.Change{now.Restoring(spec.KindStage, service)}
	for address := range stage.Servers {
		ended = append(ended, now.Restoring(spec.KindDrain, spec.ServerKey{VirtualServer: service, Address: address}.String()))
	}
	r.add(before, ended...)
}

// inverse returns the changes that restore the previous form. Whatever a later request has changed stays, and a server that
// it has deleted or drained does not return.
func (r *record) inverse(d spec.Desired) (changes []spec.Change) {
	for _, e := range r.entries {
		c := e.written
		if !spec.Equal(d.Restoring(c.Kind, c.Key).Value, c.Value) || spec.Equal(e.previous.Value, c.Value) || r.isOrphan(d, e.previous) {
			continue
		}
		previous := e.previous
		if stage, isStage := previous.Value.(spec.Stage); isStage && c.Value == nil {
			stage.RolledBack = true // the earlier writes of the edit stay stored, and may be what stopped traffic
			previous.Value = stage
		}
		changes = append(changes, r.keepingRestriction(d, previous))
	}
	return changes
}

// keepingRestriction gives the previous form of a virtual server the allowed clients that it has now.
func (r *record) keepingRestriction(d spec.Desired, c spec.Change) spec.Change {
	switch previous := c.Value.(type) {
	case spec.VirtualServer:
		c.Value = previous.RestrictedLike(r.currentService(d, c.Key))
	case spec.Stage:
		previous.Service = previous.Service.RestrictedLike(r.currentService(d, c.Key))
		c.Value = previous
	}
	return c
}

// currentService returns a virtual server, which the write may have renamed.
func (r *record) currentService(d spec.Desired, name string) spec.VirtualServer {
	for _, e := range r.entries {
		if _, exists := d.VirtualServers[name]; !exists && e.written.Kind == spec.KindVirtualServer {
			name = e.written.Key
		}
	}
	return d.VirtualServers[name]
}

// isOrphan reports whether a change would restore a part of a virtual server that a later request has deleted.
func (r *record) isOrphan(d spec.Desired, c spec.Change) bool {
	service, _, _ := strings.Cut(c.Key, "/")
	if _, exists := d.VirtualServers[service]; exists || c.Value == nil ||
		!slices.Contains([]spec.Kind{spec.KindRealServer, spec.KindRealServerGroup, spec.KindDrain, spec.KindStage}, c.Kind) {
		return false
	}
	return !slices.ContainsFunc(r.entries, func(e entry) bool { // a rename
		return e.written.Kind == spec.KindVirtualServer && e.written.Key == service && e.written.Value == nil
	})
}
