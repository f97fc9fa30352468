package balance

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// request describes the work of a pass. The zero request only continues drains and slow starts.
type request struct {
	// wholeTable compares the whole table with the desired state. Otherwise the pass reads only the services that may have
	// to be written: see toWrite.
	wholeTable bool
	// changed has the virtual servers whose specs or health may have changed since the last pass.
	changed scope
	// undo has those in which external changes are reverted even under the policy drift.Report.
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

// serve makes one pass for r and for all pending requests. The caller has begun the pass (beginPass). Canceling the context
// does not interrupt it: half of a change is no better than none, and calls to the kernel have deadlines of their own.
func (b *Balancer) serve(ctx context.Context, r request) error {
	b.mu.Lock()
	served := b.requests.Load()
	desired := b.desired
	r.add(b.pending)
	b.pending = request{}
	b.mu.Unlock()

	if desired == nil {
		return nil
	}

	ctx = context.WithoutCancel(ctx)
	err := b.reconcile(ctx, *desired, r)
	if err == nil && b.drainEnded(*desired) {
		// A server without connections is removed immediately, so that the removal is complete when the request returns.
		err = b.reconcile(ctx, *b.latestDesired(), request{})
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
	if err := b.ledger.load(); err != nil {
		return err
	}

	// Read the table and decide what should be in it, for the virtual servers that this pass covers.
	b.widen(&r, desired)
	b.applyRenames(r.changed, desired)
	part := r.changed.partOf(desired)
	seen, services, err := b.observe(ctx, part, r)
	if err != nil {
		return b.unavailable(desired, err)
	}
	seen.version = version

	if b.tookOver && b.lastApplied == nil && b.policy == drift.Report {
		// The previous agent had the same desired state, so any difference is drift.
		b.lastApplied = maps.Clone(seen.desired)
	}
	b.reportDrift(seen, services)

	// Record which services are ours before they are in the table. After a crash in between, the next agent still knows
	// them as its own. Services that cannot be recorded are not written.
	ours := b.toRecord(seen, r.undo)
	recordErr := b.ledger.record(ours, seen.standby)

	// The goal is the desired table, with the external changes that the drift policy preserves and the former endpoints
	// that are still retiring.
	goal := seen.desired.Part(services...)
	if b.policy == drift.Report && !r.undo.all {
		goal = b.withForeignChanges(seen, services, r.undo)
	}
	now := time.Now()
	b.retiring.update(b.observed.keys, seen, desired, now)
	b.retiring.keep(goal, seen.table, services, now)

	// Write and read back.
	seen, left, err := b.write(ctx, seen, services, b.ledger.partOf(goal))
	if recordErr != nil {
		for _, key := range services {
			if _, needed := ours[key]; needed && !b.ledger.has(key) {
				left[key] = true
				err = errors.Join(err, &spec.ObjectError{Kind: spec.KindVirtualServer, Name: seen.names[key], Err: recordErr})
			}
		}
	}
	b.recordApplied(seen, services, left)
	b.expireOrphanedFlows(ctx)

	// Publish the observation and the events.
	seen.degraded = failures(err)
	seen.leftovers = b.leftovers(seen)
	b.observer.Observed(services, seen.table)
	b.setObserved(seen)
	b.watch.Passed(func(d spec.Drift) bool { return r.changed.has(d.Name) }, seen.drift(), seen.repaired)
	b.publishStates(r.changed, part, seen)

	b.cleanUp(desired, seen)
	b.publishDrains(r.changed)
	b.loadModules(ctx, desired)
	return err
}

// cleanUp deletes the records of the services and drained servers that have left the table.
func (b *Balancer) cleanUp(desired spec.Desired, seen observation) {
	candidates := seen.services
	if !seen.isPart() {
		candidates = b.ledger.services()
	}
	candidates = b.ledger.keepReserved(candidates, seen.standby, seen.table)

	ledgerErr := b.ledger.forgetGone(candidates, seen.desired, seen.table)
	drainsErr := b.endDrains(desired, seen.table)
	b.cleanupFailure.Set(errors.Join(ledgerErr, drainsErr, b.recordAdoptions()))
}

// needsWholeTable reports whether a pass must compare the whole table, whatever was requested.
func (b *Balancer) needsWholeTable() bool {
	// Such a failure does not name the virtual servers that have to be retried.
	if !onlyObjectErrors(b.failure.Err()) || b.cleanupFailure.Err() != nil {
		return true
	}

	// A partial pass decides by the last observation, which must therefore match the kernel's table.
	if b.lastApplied == nil || b.writesUnread || b.observed.version == "" {
		return true
	}

	// A former endpoint belongs to no virtual server, so no partial pass would remove it when it expires.
	expiry, retires := b.retiring.next()
	return retires && !time.Now().Before(expiry)
}

// widen adds to a request what every pass examines: services that failed, drains and slow starts.
func (b *Balancer) widen(r *request, desired spec.Desired) {
	if r.wholeTable || b.needsWholeTable() {
		r.wholeTable = true
		r.changed = scope{all: true}
	}

	r.retry.add(named(slices.Collect(maps.Keys(b.observed.degraded))...))
	r.changed.add(r.retry)
	r.changed.add(r.undo)
	r.changed.add(b.draining(desired))
	r.changed.add(b.inSlowStart())
}

// observe reads the services of the request and decides what they should be. desired is the part of the desired state that
// the request covers. The returned services are those that were read: all, or those that may have to be written.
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

	// Read the services that may have to be written. If they have changed, decide again: a service that was never seen
	// before takes its state from the table.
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

// toWrite returns the services that may have to be written: those whose desired state differs from lastApplied, those in
// undo and retry, and those that are in the table although they are on standby.
func (r request) toWrite(lastApplied ipvs.Table, seen observation) []ipvs.ServiceKey {
	services := map[ipvs.ServiceKey]bool{}
	for key, service := range seen.desired {
		name := seen.names[key]
		was, known := lastApplied[key]
		changed := !known || !was.Equal(service)
		if changed || r.undo.has(name) || r.retry.has(name) {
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

// readTable reads the whole table. The kernel's list may lack services while others are added and deleted. A service that
// was wrongly considered deleted would be recreated without its servers. So services that are desired, owned or in the last
// table are also looked up by key.
func (b *Balancer) readTable(ctx context.Context, last ipvs.Table) (ipvs.Table, ipvs.Stats, error) {
	expected := maps.Clone(b.ledger.ours)
	if expected == nil {
		expected = map[ipvs.ServiceKey]bool{}
	}

	for key := range last {
		expected[key] = true
	}
	if desired := b.latestDesired(); desired != nil {
		for _, v := range desired.VirtualServers {
			expected[KeyOf(v)] = true
		}
	}

	return b.kernel.Read(ctx, slices.Collect(maps.Keys(expected))...)
}

// decide returns the last observation with the new desired table. desired is the part of the desired state that the
// observation covers.
func (b *Balancer) decide(desired spec.Desired, last observation) observation {
	now := time.Now()
	desired = b.withScriptWeights(desired, last.table)
	states := last.states.next(desired, b.health, reading{table: last.table, stats: last.stats, at: now, derived: b.derived, flows: b.flows})
	states.markFull(desired, b.full)
	states.markVerdicts(desired, b.derived.verdicts, b.expiresConnections)
	states.markVacated(desired, b.vacated)

	table := Compute(desired, states)
	b.places.fill(table)
	b.keepOrder(table)

	// Services on standby have states too, so that a director already knows its servers when it takes over.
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

// keepOrder disables reordering if the kernel would expire the connections of a re-added server.
func (b *Balancer) keepOrder(table ipvs.Table) {
	for _, service := range table {
		if service.Placement == nil {
			continue
		}
		if !b.expiresConnections() || b.mayChangeExpiry() {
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

// reportDrift logs, counts and publishes external changes to these services since the last pass.
func (b *Balancer) reportDrift(seen observation, services []ipvs.ServiceKey) {
	unread := b.writesUnread
	b.writesUnread = false
	if b.lastApplied == nil || unread {
		return
	}

	strays := seen.standby.strays(seen.table.Part(services...))

	fromApplied := differences(seen.table, b.lastApplied.Part(services...), seen.names)
	fromApplied = append(fromApplied, strayDrift(strays, b.lastApplied, seen.names)...)

	fromDesired := differences(seen.table, seen.desired.Part(services...), seen.names)
	fromDesired = append(fromDesired, strayDrift(strays, nil, seen.names)...)

	b.watch.Notice(fromApplied, fromDesired, b.policy)
}

// withForeignChanges returns what to write of these services under the policy drift.Report: foreign changes stay,
// except in the virtual servers in undo.
func (b *Balancer) withForeignChanges(seen observation, services []ipvs.ServiceKey, undo scope) ipvs.Table {
	actual := b.ledger.partOf(seen.table).Part(services...)
	goal := keepForeign(b.lastApplied, actual, seen.desired.Part(services...))

	for _, key := range services {
		if service, wanted := seen.desired[key]; wanted && undo.has(seen.names[key]) {
			goal[key] = service
		}
	}
	return goal
}

// recordApplied updates lastApplied for these services. left has those with outstanding writes, which the next pass must not
// report as drift.
func (b *Balancer) recordApplied(seen observation, services []ipvs.ServiceKey, left map[ipvs.ServiceKey]bool) {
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
			// The service is still to be added or deleted, so its entry stays as it was.
		case wanted:
			b.lastApplied[key] = service
		default:
			delete(b.lastApplied, key)
		}
	}
}
