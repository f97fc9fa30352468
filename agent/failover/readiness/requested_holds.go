package readiness

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A client holds a backup during a change that makes it drop the active director's adverts. The backup then cannot hear that
// director fail, and the client may be waiting for its disk, so the backup reads its API instead.

// holdPoll is how often a held backup reads the other directors.
const holdPoll = 500 * time.Millisecond

// Holds has the holds that clients have requested. *vrrp.Engine implements it.
type Holds interface {
	Held(instance string) bool
	EndHold(instance string)
}

// requestedHolds has the instances that may be held back. WatchHold adds one, and inForce removes it once its hold has ended.
// mu guards the fields, which additions creates on first use.
type requestedHolds struct {
	mu        sync.Mutex
	instances map[string]Holds
	added     chan struct{}
}

// WatchHold signals that a client has held an instance. The hold ends early if no director is left to hold the VIPs.
func (m *Monitor) WatchHold(instance string, holds Holds) {
	r := &m.requested
	added := r.additions()

	r.mu.Lock()
	defer r.mu.Unlock()
	r.instances[instance] = holds
	goroutine.Wake(added)
}

func (r *requestedHolds) additions() chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.added == nil {
		r.added = make(chan struct{}, 1)
		r.instances = map[string]Holds{}
	}
	return r.added
}

// inForce returns the instances that are still held, and forgets the others.
func (r *requestedHolds) inForce() map[string]Holds {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.instances, func(instance string, holds Holds) bool { return !holds.Held(instance) })
	return maps.Clone(r.instances)
}

// watchHolds works until the context is done. It reads nothing while no instance is held.
func (m *Monitor) watchHolds(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.requested.additions():
		}

		for goroutine.Sleep(ctx, holdPoll) {
			held := m.requested.inForce()
			if len(held) == 0 {
				break
			}

			f := m.facts(ctx)
			for instance, holds := range held {
				if f.isAbandoned(instance) {
					holds.EndHold(instance)
				}
			}
		}
	}
}

// isAbandoned reports whether the directors from which a change has separated an instance are all in fault, and no other one
// is active. A director that does not respond may be active, and so may soon one that is restarting its instance.
func (f facts) isAbandoned(instance string) bool {
	if len(f.others.Unreachable()) > 0 {
		return false
	}

	own := f.own.VRRPInstances[instance].Spec
	failed := false
	for _, other := range f.elsewhere(instance, func(string, spec.VRRPInstanceState) bool { return true }) {
		separated := !own.Hears(&other.Spec) || !other.Spec.Hears(&own)
		switch state := other.Status.State; {
		case separated && state == spec.InstanceFault:
			failed = true
		case separated, state == spec.InstanceActive:
			return false
		}
	}

	return failed
}
