package hook

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// deletedHookLifetime is how long the hooks of a deleted object still get events. An instance leaves its state after it was
// deleted, and a webhook endpoint may need a second attempt.
const deletedHookLifetime = time.Minute

// hookDefinitions remembers the hooks of objects, because those of a deleted object are no longer in the desired state.
// The lock of Hooks protects it.
type hookDefinitions struct {
	// previous has the last state of each object with hooks, reduced to that object.
	previous map[object]spec.Desired
	// until maps each deleted object to the expiry time of its hooks.
	until map[object]time.Time
}

type object struct {
	kind spec.Kind
	name string
}

func newHookDefinitions(desired spec.Desired) hookDefinitions {
	d := hookDefinitions{previous: map[object]spec.Desired{}, until: map[object]time.Time{}}
	for _, id := range desired.AllHooks() {
		d.changed(object{id.Kind, id.Object}, desired)
	}
	return d
}

// changed is called after an object was written or deleted.
func (d *hookDefinitions) changed(o object, desired spec.Desired) {
	if !exists(o, desired) {
		if _, gone := d.until[o]; !gone && exists(o, d.previous[o]) {
			d.until[o] = time.Now().Add(deletedHookLifetime)
		}
		return
	}
	d.forget(o)
	if len(desired.Hooks(o.kind, o.name)) > 0 {
		d.previous[o] = desired.Only(o.kind, o.name)
	}
}

func (d *hookDefinitions) forget(o object) {
	delete(d.until, o)
	delete(d.previous, o)
}

// expire forgets the objects that were deleted long enough ago.
func (d *hookDefinitions) expire() {
	now := time.Now()
	for o, until := range d.until {
		if !now.Before(until) {
			d.forget(o)
		}
	}
}

// find returns the state with the hooks of an object: the desired one, or the previous one if the object was deleted.
func (d *hookDefinitions) find(o object, desired spec.Desired) spec.Desired {
	if exists(o, desired) || !exists(o, d.previous[o]) {
		return desired
	}
	if until, gone := d.until[o]; gone && !time.Now().Before(until) {
		return desired
	}
	return d.previous[o] // even if the deletion event has not been read yet
}

// exists reports whether the state has the object.
func exists(o object, in spec.Desired) bool {
	present, _ := in.Has(o.kind, o.name)
	return present
}

// objectOf returns the object whose hooks get an event.
func objectOf(e spec.Event) object {
	if e.Kind == spec.KindRealServer {
		return object{spec.KindVirtualServer, e.Name}
	}
	return object{e.Kind, e.Name}
}
