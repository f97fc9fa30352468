package apply

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// step is a stored state, and the objects in which it differs from the state that the components got before.
type step struct {
	state spec.Desired
	dirty
	// sinceLast is how the state differs from that of the previous step. A step may leave some of that dirty for a later one.
	sinceLast dirty
}

func (s *step) mark(changed dirty) {
	s.add(changed)
	s.sinceLast.add(changed)
}

// backlog has the commits that the components have not got yet. It keeps the dirty objects together with their state:
// a state that is read later may already lack a dirty name, because of a rename whose new name is not dirty yet.
//
// Commits are merged, except for renames. A component recognizes a rename because one name disappears as another appears. If
// either name is also created or deleted in that pass, it would restart the object, and so drop its VIP or its health.
type backlog struct {
	// sealed has each rename, and the commits before it, in order.
	sealed []step
	// open has the latest state, and what has changed since the last sealed step.
	open step
}

// add records a commit, and reports whether there is something to apply.
func (b *backlog) add(after spec.Desired, changes []spec.Change) (pending bool) {
	changed := dirtyOf(changes)
	if !isRename(b.open.state, after, changes) {
		b.open.state = after
		b.open.mark(changed)
		return !changed.isEmpty()
	}

	if !b.open.isEmpty() {
		b.sealed = append(b.sealed, b.open)
	}
	b.sealed = append(b.sealed, step{after, changed, dirty{all: true}})
	b.open = step{state: after}
	return true
}

// isRename reports whether a commit gives an existing object a new name.
func isRename(before, after spec.Desired, changes []spec.Change) bool {
	return slices.ContainsFunc(changes, func(c spec.Change) bool {
		former := after.RenamedFrom(c.Kind, c.Key)
		if former == "" {
			return false
		}
		existed, _ := before.Has(c.Kind, former)
		return existed
	})
}

// take removes and returns the sealed steps, and the step that follows them for a request with these objects.
func (b *backlog) take(own dirty) (sealed []step, last step) {
	sealed, b.sealed = b.sealed, nil
	last = step{state: b.open.state, dirty: b.open.take(own)}

	// The components do not get an empty step.
	if !last.isEmpty() {
		last.sinceLast, b.open.sinceLast = b.open.sinceLast, dirty{}
	}
	return sealed, last
}
