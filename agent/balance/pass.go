package balance

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// request is what a pass is asked for. The zero request only continues drains and slow starts.
type request struct {
	// wholeTable compares the whole table with what is wanted. Otherwise the pass reads only the services that may have
	// to be written: see toWrite.
	wholeTable bool
	// changed has the virtual servers whose specs or health may have changed since the last pass.
	changed scope
	// undo has those in which foreign changes are undone also under the policy drift.Report.
	undo scope
	// retry has those that failed in the last pass.
	retry scope
}

func (r *request) add(other request) {
	r.wholeTable = r.wholeTable || other.wholeTable
	r.changed.add(other.changed)
	r.undo.add(other.undo)
	r.retry.add(other.retry)
}

// serve makes one pass for r and for all requests that wait. The caller has begun the pass (beginPass). The end of the
// context does not interrupt it: half of a change is no better than none, and calls to the kernel have deadlines of
// their own.
func (b *Balancer) serve(ctx context.Context, r request) error {
	b.mu.Lock()
	served, desired := b.requests.Load(), b.desired
	r.add(b.pending)
	b.pending = request{}
	b.mu.Unlock()
	if desired == nil {
		return nil
	}
	ctx = context.WithoutCancel(ctx)
	err := b.reconcile(ctx, *desired, r)
	if err == nil && b.drainEnded(*desired) {
		// A server without connections is removed at once, so that the request for its removal is complete when it is
		// answered.
		b.mu.Lock()
		desired = b.desired
		b.mu.Unlock()
		err = b.reconcile(ctx, *desired, request{})
	}
	if err != nil {
		b.counters.Failed()
	}
	b.served = served
	b.failure.Set(err)
	return err
}

// reconcile reads, decides, writes and reads back.
func (b *Balancer) reconcile(ctx context.Context, desired spec.Desired, r request) error {
	version, err := b.kernel.Info(ctx)
	if err != nil {
		return b.unavailable(desired, err)
	}
	if err := b.ownership.load(); err != nil {
		return err
	}

	// Read the table and decide what should be in it, for the virtual servers that this pass is about.
	b.widen(&r, desired)
	b.followNames(r.changed, desired)
	part := r.changed.partOf(desired)
	seen, services, err := b.observe(ctx, part, r)
	if err != nil {
		return b.unavailable(desired, err)
	}
	seen.version = version
	if b.tookOver && b.lastApplied == nil && b.policy == drift.Report {
		// The agent before this one had the same desired state, so what differs is a foreign change.
		b.lastApplied = maps.Clone(seen.desired)
	}
	b.noticeDrift(seen, services)

	// Record which services are ours before they are in the table. After a crash in between, the next agent still knows
	// them as its own. Services that cannot be recorded are not written.
	ours := b.toRecord(seen, r.undo)
	unrecorded := b.ownership.record(ours, seen.standby)
	goal := seen.desired.Part(services...)
	if b.policy == drift.Report && !r.undo.all {
		goal = b.withForeignChanges(seen, services, r.undo)
	}
	now := time.Now()
	b.retiring.update(b.observed.keys, seen, desired, now)
	b.retiring.keep(goal, seen.table, services, now)

	// Write and read back.
	seen, left, err := b.write(ctx, seen, services, b.ownership.partOf(goal))
	if unrecorded != nil {
		for _, key := range services {
			if _, should := ours[key]; should && !b.ownership.has(key) {
				left[key] = true
				of := &spec.ObjectError{Kind: spec.KindVirtualServer, Name: seen.names[key], Err: unrecorded}
				err = errors.Join(err, of)
			}
		}
	}
	b.noteApplied(seen, services, left)

	// Show the result to readers, and tell what has changed.
	seen.degraded = failures(err)
	b.setObserved(seen)
	b.watch.Passed(func(d spec.Drift) bool { return r.changed.has(d.Name) }, seen.drift(), seen.repaired)
	b.publishStates(r.changed, part, seen)

	// Forget on disk what is gone from the table.
	gone := seen.services
	if !seen.isPart() {
		gone = b.ownership.services()
	}
	unforgotten := b.ownership.forgetGone(b.ownership.keepReserved(gone, seen.standby, seen.table), seen.desired, seen.table)
	b.unforgotten.Set(errors.Join(unforgotten, b.endDrains(desired, seen.table)))
	b.forgetAdopted()
	b.publishDrains(r.changed)
	b.loadModules(ctx, desired)
	return err
}

// widen adds to a request what every pass looks at: services that failed, drains and slow starts. If the last pass
// failed for another reason than single services, or a former endpoint has expired, the pass compares the whole table.
func (b *Balancer) widen(r *request, desired spec.Desired) {
	failed := !isOfObjects(b.failure.Err()) || b.unforgotten.Err() != nil
	unknown := b.lastApplied == nil || b.writesUnread || b.observed.version == ""
	expiry, retires := b.retiring.next()
	if r.wholeTable || failed || unknown || retires && !time.Now().Before(expiry) {
		r.wholeTable, r.changed = true, scope{all: true}
	}
	r.retry.add(named(slices.Collect(maps.Keys(b.observed.degraded))...))
	r.changed.add(r.retry)
	r.changed.add(r.undo)
	r.changed.add(b.draining(desired))
	r.changed.add(b.startingSlowly())
}

// observe reads the services of the request and decides what they should be. Desired is the part of the desired state
// that the request is about. The returned services are those that were read: all, or those that may have to be written.
func (b *Balancer) observe(
	ctx context.Context, desired spec.Desired, r request,
) (seen observation, services []ipvs.ServiceKey, err error) {
	if r.wholeTable {
		table, stats, err := b.readTable(ctx, b.observed.table)
		if err != nil {
			return observation{}, nil, err
		}
		seen = b.decide(desired, observation{table: table, stats: stats, at: time.Now(), states: b.observed.states})
		all := maps.Clone(table)
		maps.Copy(all, seen.desired)
		return seen, all.Keys(), nil
	}

	// Decide by the last observation, in which only connections of draining servers can be out of date.
	last := b.observed.part(r.changed, desired)
	draining := drainingServices(desired)
	if len(draining) > 0 {
		read, stats, err := b.kernel.ReadServices(ctx, draining...)
		if err != nil {
			return observation{}, nil, err
		}
		last = last.withServices(draining, read, stats)
	}
	seen = b.decide(desired, last)
	services = r.toWrite(last.of(b.lastApplied), seen)
	if len(services) == 0 {
		return seen, draining, nil
	}

	// Read the services that may have to be written. If they are not as they were, decide again: a service that was
	// never seen before counts as what it is in the table.
	services = slices.Concat(services, draining)
	slices.SortFunc(services, ipvs.ServiceKey.Compare)
	services = slices.Compact(services)
	read, stats, err := b.kernel.ReadServices(ctx, services...)
	if err != nil {
		return observation{}, nil, err
	}
	if maps.EqualFunc(read, last.table.Part(services...), ipvs.Service.Equal) {
		return seen.withServices(services, read, stats), services, nil
	}
	return b.decide(desired, last.withServices(services, read, stats)), services, nil
}

// toWrite returns the services that may have to be written: those that should be something else than what was last
// applied, those in undo and retry, and those that are in the table although they are on standby.
func (r request) toWrite(lastApplied ipvs.Table, seen observation) []ipvs.ServiceKey {
	services := map[ipvs.ServiceKey]bool{}
	for key, service := range seen.desired {
		name := seen.names[key]
		if was, known := lastApplied[key]; !known || !was.Equal(service) || r.undo.has(name) || r.retry.has(name) {
			services[key] = true
		}
	}
	for key := range lastApplied {
		if _, wanted := seen.desired[key]; !wanted {
			services[key] = true
		}
	}
	for key := range seen.standby.strays(seen.table) {
		services[key] = true
	}
	return slices.SortedFunc(maps.Keys(services), ipvs.ServiceKey.Compare)
}

// readTable reads the whole table. The kernel's list may lack services while others are added and deleted. A service
// that was wrongly taken for deleted would be set up anew, without its servers. So the kernel is also asked by key for
// services that are wanted, that are ours, or that were in the last table.
func (b *Balancer) readTable(ctx context.Context, last ipvs.Table) (ipvs.Table, ipvs.Stats, error) {
	expected := maps.Clone(b.ownership.ours)
	if expected == nil {
		expected = map[ipvs.ServiceKey]bool{}
	}
	for key := range last {
		expected[key] = true
	}
	b.mu.Lock()
	desired := b.desired
	b.mu.Unlock()
	if desired != nil {
		for _, v := range desired.VirtualServers {
			expected[serviceKey(v)] = true
		}
	}
	return b.kernel.Read(ctx, slices.Collect(maps.Keys(expected))...)
}

// decide returns the last observation with the table that should be there now. Desired is the part of the desired state
// that the observation is about.
func (b *Balancer) decide(desired spec.Desired, last observation) observation {
	now := time.Now()
	desired = b.withScriptWeights(desired, last.table)
	states := last.states.next(desired, b.health, reading{last.table, last.stats, now})
	table := Compute(desired, states)
	b.places.fill(table)
	b.keepOrder(table)
	b.mu.Lock()
	roles := b.roles
	b.mu.Unlock()
	waiting := standingBy(desired, roles, last.table)
	waiting.addBarred(desired, b.barred)
	maps.DeleteFunc(table, func(key ipvs.ServiceKey, _ ipvs.Service) bool { return waiting[key] != "" })
	seen := last.withDesired(desired, states, table)
	seen.standby = waiting
	b.adopt(seen, desired, now)
	return seen
}

// keepOrder leaves servers where they are in the table if the kernel would end connections of one that is put in again.
func (b *Balancer) keepOrder(table ipvs.Table) {
	for _, service := range table {
		if service.Placement == nil {
			continue
		}
		if !b.endsConnections() {
			return
		}
		service.Placement.Reorder = false
	}
}

// health returns the health of a real server that has a check.
func (b *Balancer) health(key spec.ServerKey) spec.Health {
	h, _ := b.checks.Server(key)
	return h
}

// noticeDrift logs, counts and publishes what somebody else has changed in these services since the last pass.
func (b *Balancer) noticeDrift(seen observation, services []ipvs.ServiceKey) {
	unread := b.writesUnread
	b.writesUnread = false
	if b.lastApplied == nil || unread {
		return
	}
	strays := seen.standby.strays(seen.table.Part(services...))
	fromApplied := differences(seen.table, b.lastApplied.Part(services...), seen.names)
	fromDesired := differences(seen.table, seen.desired.Part(services...), seen.names)
	b.watch.Notice(append(fromApplied, strayDrift(strays, b.lastApplied, seen.names)...),
		append(fromDesired, strayDrift(strays, nil, seen.names)...), b.policy)
}

// withForeignChanges returns what to write of these services under the policy drift.Report: foreign changes stay,
// except in the virtual servers in undo.
func (b *Balancer) withForeignChanges(seen observation, services []ipvs.ServiceKey, undo scope) ipvs.Table {
	goal := keepForeign(b.lastApplied, b.ownership.partOf(seen.table).Part(services...), seen.desired.Part(services...))
	for _, key := range services {
		if service, wanted := seen.desired[key]; wanted && undo.has(seen.names[key]) {
			goal[key] = service
		}
	}
	return goal
}

// noteApplied updates lastApplied for these services. Left are those in which something is left to write. The next pass
// must take that for a change of ours, and not for drift.
func (b *Balancer) noteApplied(seen observation, services []ipvs.ServiceKey, left map[ipvs.ServiceKey]bool) {
	if !seen.isPart() {
		before := b.lastApplied
		b.lastApplied = make(ipvs.Table, len(seen.desired))
		for key, was := range before {
			if _, wanted := seen.desired[key]; wanted || left[key] {
				b.lastApplied[key] = was
			}
		}
	}
	for _, key := range services {
		service, wanted := seen.desired[key]
		was, known := b.lastApplied[key]
		switch {
		case left[key] && wanted && known:
			b.lastApplied[key] = appliedPart(was, seen.table[key], service)
		case left[key]:
		case wanted:
			b.lastApplied[key] = service
		default:
			delete(b.lastApplied, key)
		}
	}
}
