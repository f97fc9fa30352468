package hook

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// deletedHookLifetime is how long the hooks of a deleted object still get events. An instance leaves its state after it was
// deleted, and a webhook endpoint may need a second attempt.
const deletedHookLifetime = time.Minute

// hookDefinitions remembers the hooks of objects, because those of a deleted object are no longer in the desired state.
// It has its own lock, so that a store commit never waits for a delivery.
type hookDefinitions struct {
	mu sync.Mutex
	// previous has the last state of each object with hooks, reduced to that object and the state's revision.
	previous map[object]spec.Desired
	// until maps each deleted object to the expiry time of its hooks.
	until map[object]time.Time
}

type object struct {
	kind spec.Kind
	name string
}

func (o object) hasHook(id spec.HookID) bool { return id.Kind == o.kind && id.Object == o.name }

func newHookDefinitions() *hookDefinitions {
	return &hookDefinitions{previous: map[object]spec.Desired{}, until: map[object]time.Time{}}
}

// changed is called after an object was written or deleted.
func (d *hookDefinitions) changed(o object, desired spec.Desired) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.knowsNewer(o, desired) {
		return
	}

	if !exists(o, desired) {
		if _, gone := d.until[o]; !gone && exists(o, d.previous[o]) {
			d.until[o] = time.Now().Add(deletedHookLifetime)
		}
		return
	}

	d.forget(o)
	if len(desired.Hooks(o.kind, o.name)) > 0 {
		only := desired.Only(o.kind, o.name)
		only.Revision = desired.Revision
		d.previous[o] = only
	}
}

// knowsNewer reports whether a commit has changed the object since the caller read the state. The caller holds mu.
func (d *hookDefinitions) knowsNewer(o object, desired spec.Desired) bool {
	return d.previous[o].Revision > desired.Revision
}

// forget removes an object. The caller holds mu.
func (d *hookDefinitions) forget(o object) {
	delete(d.until, o)
	delete(d.previous, o)
}

// objects returns the objects that have hooks, or had them when they were deleted.
func (d *hookDefinitions) objects() []object {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Collect(maps.Keys(d.previous))
}

// expire forgets the objects that were deleted long enough ago.
func (d *hookDefinitions) expire() {
	d.mu.Lock()
	defer d.mu.Unlock()

	now := time.Now()
	for o, until := range d.until {
		if !now.Before(until) {
			d.forget(o)
		}
	}
}

// find returns the state with the hooks of an object: the desired one, or the previous one if the object was deleted.
func (d *hookDefinitions) find(o object, desired spec.Desired) spec.Desired {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.knowsNewer(o, desired) {
		return d.previous[o]
	}
	if exists(o, desired) || !exists(o, d.previous[o]) {
		return desired
	}

	// The object was deleted. It has no expiry time yet if the event of its deletion is still unread.
	if until, gone := d.until[o]; gone && !time.Now().Before(until) {
		return desired
	}
	return d.previous[o]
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
