package confirm

import (
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// record has the previous form of everything that one write has changed.
//
// It has one entry for each key, with the value before the write and the last value that the write stored. It grows until
// Write.Stored shares it, and is read-only from then on.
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
		// These kinds are bookkeeping, and not part of the configuration.
		if c.Kind == spec.KindPlanNote || c.Kind == spec.KindMissedChange {
			continue
		}

		object := c.Kind.Named(c.Key)
		if i, known := index[object]; known {
			r.entries[i].written = c
			continue
		}

		index[object] = len(r.entries)
		r.entries = append(r.entries, entry{written: c, previous: before.Restoring(c.Kind, c.Key)})
	}
}

// addEndOfStage records the end of a stage that the write has completed after its own transaction.
func (r *record) addEndOfStage(before, now spec.Desired, service string) {
	stage, wasStaged := before.Stages[service]
	_, isStaged := now.Stages[service]
	if isStaged || !wasStaged {
		return
	}

	ended := []spec.Change{now.Restoring(spec.KindStage, service)}
	for address := range stage.Servers {
		key := spec.ServerKey{VirtualServer: service, Address: address}
		ended = append(ended, now.Restoring(spec.KindDrain, key.String()))
	}
	r.add(before, ended...)
}

// inverse returns the changes that restore the previous form. Whatever a later request has changed stays, and a server that
// it has deleted or drained does not return.
func (r *record) inverse(d spec.Desired) (changes []spec.Change) {
	for _, e := range r.entries {
		written, previous := e.written, e.previous
		changedSince := !spec.Equal(d.Restoring(written.Kind, written.Key).Value, written.Value)
		if changedSince || spec.Equal(previous.Value, written.Value) || r.isOrphan(d, previous) {
			continue
		}

		// If the write has ended a stage, the earlier writes of the edit stay stored, and may be what stopped traffic.
		if stage, isStage := previous.Value.(spec.Stage); isStage && written.Value == nil {
			stage.RolledBack = true
			previous.Value = stage
		}

		changes = append(changes, r.keepingRestriction(d, previous))
	}
	return changes
}

// keepingRestriction gives the previous form of a virtual server the allowed clients that it has now, because an access
// restriction is never rolled back.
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
	partsOfService := []spec.Kind{spec.KindRealServer, spec.KindRealServerGroup, spec.KindDrain, spec.KindStage}
	if c.Value == nil || !slices.Contains(partsOfService, c.Kind) {
		return false
	}

	service, _, _ := strings.Cut(c.Key, "/")
	_, exists := d.VirtualServers[service]
	return !exists && !r.renames(service)
}

// renames reports whether the write itself has removed the name of a virtual server, which its inverse restores.
func (r *record) renames(service string) bool {
	return slices.ContainsFunc(r.entries, func(e entry) bool {
		return e.written.Kind == spec.KindVirtualServer && e.written.Key == service && e.written.Value == nil
	})
}
