package balance

import (
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Drains is the record, on disk, of the real servers that are being removed.
type Drains interface {
	// End removes the drains of servers that are gone. It keeps a drain that has been restarted since.
	End(map[spec.ServerKey]spec.Drain) error
}

const (
	// drainPoll is how often the connections of a draining server are counted.
	drainPoll = time.Second
	// drainLinger is the minimum time that a server with only inactive connections stays quiesced. Their last packets may
	// still be in flight.
	drainLinger = time.Second
)

// drainState tracks a real server that is being removed.
//
// A drain begins when it appears in the desired state, is quiesced once the kernel reports weight 0, and then ends: see
// nextDrains. Compute omits the server of a drain that has ended, and endDrains deletes the record only after the server
// has left the table. A record with another start time is a new drain.
type drainState struct {
	since    time.Time // identifies the drain
	deadline time.Time // by the clock of this process
	quiesced time.Time // when it was first seen at weight 0; zero before
	ended    bool
}

// nextDrains advances the drains with a new reading of the kernel's table. A drain completes when its last connection
// closes or at its deadline, unless waiting is useless or harmful.
func (s states) nextDrains(desired spec.Desired, health func(spec.ServerKey) spec.Health, r reading) spec.Servers[drainState] {
	next := spec.Servers[drainState]{}
	for key, d := range desired.Drains.All() {
		if !d.Removes() {
			continue
		}

		drain, known := s.drains.Get(key)
		if !known || !drain.since.Equal(d.Since) {
			drain = drainState{since: d.Since, deadline: deadline(d, r.at)}
		}

		v, served := desired.VirtualServers[key.VirtualServer]
		destination, inTable := r.table[KeyOf(v)].Destinations[key.Address]
		if inTable && destination.Weight == 0 && drain.quiesced.IsZero() {
			drain.quiesced = r.at
		}

		switch {
		case !served, !inTable:
			// There is nothing to drain, as after a reboot.
			drain.ended = true

		case !v.CanDrain():
			// Weight 0 would not keep new clients away from the server.
			drain.ended = true

		case !r.at.Before(drain.deadline):
			drain.ended = true

		case v.KeepsClientsOn(*d.Server) && health(key) == spec.Unhealthy:
			// UDP flows and persistent clients would keep reaching a server that has failed.
			drain.ended = true

		case !drain.quiesced.IsZero():
			// The count means nothing before the weight is 0, because new connections could still arrive.
			connections := r.stats[KeyOf(v)].Destinations[key.Address].Connections
			lingered := connections.Inactive == 0 || r.at.Sub(drain.quiesced) >= drainLinger
			drain.ended = r.flows.left(v, key, connections) == 0 && lingered
		}

		next.Put(key, drain)
	}

	return next
}

// deadline converts a drain's deadline to this process's monotonic clock. The stored deadline is wall time, and a backward
// clock step must not extend the drain.
func deadline(d spec.Drain, now time.Time) time.Time {
	return now.Add(min(d.Deadline().Sub(now), d.Timeout.Std()))
}

// flowCounter is Config.Flows.
type flowCounter func(spec.ServerKey) (n uint64, known bool)

// left returns how many connections a drain waits for. The kernel counts UDP flows as inactive, together with closed TCP
// connections, and a firewall mark may cover both.
func (flows flowCounter) left(v spec.VirtualServer, key spec.ServerKey, c ipvs.Connections) uint64 {
	active, inactive := uint64(c.Active), uint64(c.Inactive)
	if v.FirewallMark != 0 && inactive > 0 {
		if n, known := flows(key); known {
			inactive = min(inactive, n)
		}
		return active + inactive
	}

	if v.Protocol == spec.UDP {
		return active + inactive
	}
	return active
}

// maxProbeTemplates is more than directors leave on a server. A higher count has real clients, so it needs no scan of the table.
const maxProbeTemplates = 8

// withoutProbes returns how many of a server's persistence templates belong to clients. That of a witness never expires.
func (b *Balancer) withoutProbes(key spec.ServerKey, templates uint64) uint64 {
	if templates > maxProbeTemplates {
		return templates
	}
	return templates - min(templates, b.probeTemplates(key))
}

// drainingServices returns the services with real servers that are being removed.
func drainingServices(desired spec.Desired) []ipvs.ServiceKey {
	var services []ipvs.ServiceKey
	for name := range desired.Drains {
		if v, served := desired.VirtualServers[name]; served && len(desired.Removing(name)) > 0 {
			services = append(services, KeyOf(v))
		}
	}

	slices.SortFunc(services, ipvs.ServiceKey.Compare)
	return services
}

// draining returns the virtual servers with real servers that are being removed, or were in the last pass.
func (b *Balancer) draining(desired spec.Desired) scope {
	names := slices.Collect(maps.Keys(b.observed.states.drains))
	for name := range desired.Drains {
		if len(desired.Removing(name)) > 0 {
			names = append(names, name)
		}
	}
	return named(names...)
}

// drainEnded reports whether the table that was just read back completes a drain.
func (b *Balancer) drainEnded(desired spec.Desired) bool {
	before := b.observed.states
	if len(before.drains) == 0 {
		return false
	}

	now := reading{table: b.observed.table, stats: b.observed.stats, at: time.Now(), flows: b.flows}
	for key, drain := range before.nextDrains(desired, b.health, now).All() {
		if was, _ := before.drains.Get(key); drain.ended && !was.ended {
			return true
		}
	}
	return false
}

// endDrains removes completed drains whose server has left the table, both from disk and from the desired state.
func (b *Balancer) endDrains(desired spec.Desired, table ipvs.Table) error {
	ended := map[spec.ServerKey]spec.Drain{}
	for key, drain := range b.observed.states.drains.All() {
		v := desired.VirtualServers[key.VirtualServer]
		if _, inTable := table[KeyOf(v)].Destinations[key.Address]; drain.ended && !inTable {
			ended[key], _ = desired.Drains.Get(key)
		}
	}
	if len(ended) == 0 {
		return nil
	}

	if err := b.drains.End(ended); err != nil {
		return err
	}

	b.forgetDrains(ended)
	return nil
}

// forgetDrains removes drains from the desired state. That may have changed during the pass, so it keeps a drain that has
// been restarted since.
func (b *Balancer) forgetDrains(ended map[spec.ServerKey]spec.Drain) {
	b.mu.Lock()
	defer b.mu.Unlock()

	left := *b.desired
	left.Drains = left.Drains.Clone()
	for key, gone := range ended {
		if d, _ := left.Drains.Get(key); d.Removes() && gone.Since.Equal(d.Since) {
			left.Drains.Delete(key)
		}
	}
	b.desired = &left
}

// nextStep returns when a drain, a slow start or a former endpoint needs a pass, or zero if none does. After a failure it
// is not sooner than drainPoll, because the failing write may be that of a completed drain.
func (b *Balancer) nextStep(now time.Time, failed bool) time.Time {
	needed := false
	wait := drainPoll

	if len(b.observed.states.slowStarts) > 0 {
		needed = true
		wait = slowStartStep
	}
	for _, drain := range b.observed.states.drains.All() {
		if !drain.ended {
			needed = true
			wait = min(wait, max(0, drain.deadline.Sub(now)))
		}
	}
	if expiry, retires := b.retiring.next(); retires {
		needed = true
		wait = min(wait, max(0, expiry.Sub(now)))
	}

	if !needed {
		return time.Time{}
	}
	if failed {
		wait = max(wait, drainPoll)
	}
	return now.Add(wait)
}
