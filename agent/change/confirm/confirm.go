// Package confirm keeps a verified write provisional until traffic has shown that it does no harm, and rolls it back
// otherwise. docs/decisions/witness.md has the design.
package confirm

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/witness"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// retention is how long a client may undo a write, and how long a rollback stops the rest of its apply.
const retention = 10 * time.Minute

// Director is what Writes needs from this director.
type Director interface {
	Routes
	Desired() spec.Desired
	// Before and Lost are those of witness.Witness.
	Before(context.Context, witness.Scope, witness.Baseline) (_ witness.Baseline, unverified string)
	Lost(context.Context, witness.Baseline) string
	// Traffic returns a sample of the flows that leave this host, and the endpoints on which its programs have clients.
	Traffic() (_ []Flow, busy []netip.AddrPort)
	// Instance returns the state of a VRRP instance. AwaitElection returns when it is active again, or has lost.
	Instance(name string) spec.VRRPInstanceState
	AwaitElection(ctx context.Context, instance string)
	// Settle returns when the addresses, routes and rules of the VRRP instances are in the kernel.
	Settle()
	// TryServers gives new servers a moment to enter the IPVS table, and returns why one that has does not respond, or "".
	TryServers(context.Context, []spec.ServerKey) string
	Publish(...spec.Event)
}

// Writes has the recent verified writes of a director. It is in memory only, so a restart confirms all of them.
type Writes struct {
	director Director

	// mu guards the maps. It is never locked during a call of the director.
	mu sync.Mutex
	// pending has the writes that need a confirmation, from Begin until End.
	pending map[*Write]bool
	// records has the last verified write of each object, until it is rolled back or its retention is over. A final write
	// leaves its object without a record.
	records map[spec.Subject]*record
	// failed has the evidence of each rollback, until its retention is over.
	failed map[runScope]string
}

// runScope is the writes of one apply to a virtual server, or to the rest of the host.
type runScope struct{ run, service string }

// New returns an empty Writes.
func New(d Director) *Writes {
	return &Writes{
		director: d,
		pending:  map[*Write]bool{},
		records:  map[spec.Subject]*record{},
		failed:   map[runScope]string{},
	}
}

// Write is one verified write, from before its transaction until it is confirmed or rolled back. Its request takes it through
// these phases, and skips to the last one after a failure:
//
//  1. Writes.Begin observes the traffic before the write.
//  2. Storing records the previous form of everything that the transaction changes.
//  3. Stored makes that record available for an undo.
//  4. Confirm observes the traffic again, and rolls the write back if it does harm.
//  5. End wakes the requests that await it.
//
// It needs no lock: other requests read only object, baseline and ended, which do not change once the write is pending.
type Write struct {
	writes *Writes
	object spec.Subject
	run    string
	effect effect
	ended  chan struct{}

	// role is the previous state of the changed VRRP instance.
	role       spec.InstanceState
	baseline   witness.Baseline
	hops       hops
	unverified string
	// activeMembers has the VRRP instances that were active, and that the write ties together in a sync group.
	activeMembers map[string]spec.VRRPInstance

	// before is the state inside the transaction, and record is nil if the write changed nothing.
	before spec.Desired
	record *record
}

// Await returns when an object has no unconfirmed write. A retry would otherwise succeed because it changes nothing.
func (all *Writes) Await(ctx context.Context, object spec.Subject) {
	for _, w := range all.unconfirmed() {
		if w.object == object {
			select {
			case <-w.ended:
			case <-ctx.Done():
			}
		}
	}
}

func (all *Writes) unconfirmed() []*Write {
	all.mu.Lock()
	defer all.mu.Unlock()
	return slices.Collect(maps.Keys(all.pending))
}

// Begin observes the traffic that some changes may affect. run identifies their apply, and may be "". The caller calls End.
func (all *Writes) Begin(ctx context.Context, object spec.Subject, run string, changes []spec.Change) (*Write, error) {
	d := all.director.Desired()
	w := &Write{
		writes:        all,
		object:        object,
		run:           run,
		effect:        effectOf(d, changes),
		ended:         make(chan struct{}),
		activeMembers: activeInJoinedGroup(all.director, d, changes),
	}
	if !w.needsConfirmation() {
		return w, nil
	}

	// After a rollback, each further attempt of the same apply could cost traffic again.
	if evidence := all.earlierRollback(w.scope()); evidence != "" {
		return nil, &spec.Regression{
			RolledBack: true,
			Reason:     "the change was not made, because a related one in this apply was rolled back: " + evidence,
		}
	}

	if w.effect.changesPath() {
		w.observeTraffic(ctx, d, changes)
	}

	all.mu.Lock()
	defer all.mu.Unlock()
	all.pending[w] = true
	return w, nil
}

// earlierRollback returns the evidence of a recent rollback, or "".
func (all *Writes) earlierRollback(scope runScope) string {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.failed[scope]
}

// observeTraffic records what works before the write, because only a regression is rolled back.
func (w *Write) observeTraffic(ctx context.Context, before spec.Desired, changes []spec.Change) {
	d := w.writes.director

	scope := witness.Scope{Service: w.effect.service}
	if w.effect.hostWide {
		flows, busy := d.Traffic()
		scope.Busy = busy
		scope.After, _ = before.With(changes...) // the transaction reports invalid changes

		w.hops = hopsOf(d, flows)
		w.role = d.Instance(w.effect.instance).State
	}

	// The write inherits the baselines of the unconfirmed ones, so that a second mistake cannot hide behind the first.
	inherited := witness.Baseline{}
	for _, other := range w.writes.unconfirmed() {
		maps.Copy(inherited, other.baseline)
	}

	w.baseline, w.unverified = d.Before(ctx, scope, inherited)
}

func (w *Write) needsConfirmation() bool {
	mayStopTraffic := w.effect.changesPath() || len(w.activeMembers) > 0
	return mayStopTraffic && !w.effect.final
}

func (w *Write) scope() runScope { return runScope{w.run, w.effect.service} }

// Storing is called inside the write's transaction, possibly more than once.
func (w *Write) Storing(before spec.Desired, changes []spec.Change) {
	w.before = before
	w.record = nil
	if len(changes) == 0 {
		return
	}

	w.record = newRecord(w.run, before, changes)
	w.effect.final = effectOf(before, changes).final
}

// Stored is called once the write is on disk and its stage has been reviewed. From then on a client can undo it.
func (w *Write) Stored() {
	r := w.record
	if r == nil {
		return
	}

	all := w.writes
	r.addEndOfStage(w.before, all.director.Desired(), w.effect.service)

	all.mu.Lock()
	defer all.mu.Unlock()

	// A final write must stand, so the record of the write before it is dropped too.
	object := w.object
	if w.effect.final {
		delete(all.records, object)
		return
	}

	all.records[object] = r
	time.AfterFunc(retention, func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		if all.records[object] == r {
			delete(all.records, object)
		}
	})
}

// Unverified returns why no witness could confirm the write although this director has its traffic, or "".
func (w *Write) Unverified() string { return w.unverified }

// End finishes the write, regardless of its result.
func (w *Write) End() {
	w.writes.mu.Lock()
	defer w.writes.mu.Unlock()

	delete(w.writes.pending, w)
	close(w.ended)
}

// Inverse returns the decision that reverses the last verified write of an object, if this apply made it.
func (all *Writes) Inverse(object spec.Subject, run string) (_ func(spec.Desired) []spec.Change, found bool) {
	all.mu.Lock()
	defer all.mu.Unlock()

	r := all.records[object]
	if r == nil || r.run != run || run == "" {
		return nil, false
	}
	return r.inverse, true
}
