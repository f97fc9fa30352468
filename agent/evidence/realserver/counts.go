package realserver

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A server's active and inactive counts are current, unlike the kernel's other counters. A connection is active from its SYN on, so
// those that get no response pile up. So do those that a dr server refuses, because the director does not see the reset.

const (
	// A busy service is polled about once for each new connection, within these limits.
	minPoll, maxPoll = 100 * time.Millisecond, 500 * time.Millisecond
	// A large director is polled less often. A service costs as much to read as serviceCost servers.
	pollPerServer, surveyPerServer = 200 * time.Microsecond, 2 * time.Millisecond
	serviceCost                    = 10

	// A service is busy for busyFor after it has had busyRate new connections a second, or busyGrowth more entries at a survey than at
	// the one before. The kernel's rate takes seconds to rise, and the directors' own probes stay below both.
	busyRate, busyGrowth = 2, 3
	busyFor              = 10 * time.Second
	// clientsFor is how long a service has clients after its last packet.
	clientsFor = time.Minute
)

// Counts is the kernel's IPVS table.
type Counts interface {
	ReadServices(context.Context, ...ipvs.ServiceKey) (ipvs.Table, ipvs.Stats, error)
}

// traffic is what the counts show about a service.
type traffic struct {
	readAt time.Time
	// entries and packets are the totals at the last survey, and rate the new connections a second.
	entries, packets, rate uint64
	busyAt, packetAt       time.Time
	// finishes counts the readings in which any server has finished a connection.
	finishes int
}

func (t *traffic) isBusy() bool { return time.Since(t.busyAt) < busyFor }

func (t *traffic) hasClients() bool { return time.Since(t.packetAt) < clientsFor }

// pile has the connections that a server has begun since it last finished one.
type pile struct {
	// weight, counts and totals are those of the last reading.
	weight uint32
	counts ipvs.Connections
	totals totals
	// floor is the active count below the pile. since is when the pile began, or zero. finishes and before are the values then.
	floor    uint32
	since    time.Time
	finishes int
	before   totals
}

func (p *pile) size() uint32 { return p.counts.Active - p.floor }

func (p *pile) restart() { p.floor, p.since = p.counts.Active, time.Time{} }

// excess returns by how much a count exceeds another, or 0.
func excess(n, over uint32) uint32 { return n - min(n, over) }

// pollCounts surveys all services now and then, and polls the busy ones in between, until the context is done.
func (w *Watch) pollCounts(ctx context.Context) {
	var refusals refusalWatch
	defer refusals.stop()

	for ctx.Err() == nil {
		began := time.Now()
		w.track()

		all := w.heldServices()
		w.read(ctx, all, true)
		busy := w.busyAmong(all)
		refusals.follow(ctx, w, busy)

		interval := max(roundInterval, (time.Duration(all.size) * surveyPerServer).Truncate(roundInterval))
		nextSurvey, poll := nextTick(began, interval), busy.interval()
		for next := time.Now().Add(poll); len(busy.services) > 0 && next.Before(nextSurvey) && ctx.Err() == nil; next = time.Now().Add(poll) {
			sleepUntil(ctx, next)
			w.read(ctx, busy, false)
		}

		w.awaitServices(ctx)
		sleepUntil(ctx, nextSurvey)
	}
}

// reading is a set of services that are read together.
type reading struct {
	services []*service
	keys     []ipvs.ServiceKey
	// size is its cost in servers, and rate the highest number of new connections a second.
	size int
	rate uint64
}

func (r *reading) add(s *service) {
	r.services, r.keys = append(r.services, s), append(r.keys, balance.KeyOf(s.spec))
	r.size, r.rate = r.size+serviceCost+len(s.servers), max(r.rate, s.traffic.rate)
}

func (r *reading) interval() time.Duration {
	perConnection := min(time.Second/time.Duration(max(1, r.rate)), maxPoll)
	return max(minPoll, perConnection, time.Duration(r.size)*pollPerServer)
}

// heldServices returns the recommended services whose clients come here. It forgets the counts of the others.
func (w *Watch) heldServices() (held reading) {
	specs := w.config.Held()

	w.mu.Lock()
	defer w.mu.Unlock()

	for name, v := range w.services {
		switch isHeld := hasKey(specs, name); {
		case isHeld && v.spec.Recommended:
			held.add(v)
		case !v.traffic.readAt.IsZero():
			v.traffic = traffic{}
			for _, s := range v.servers {
				s.pile, s.stall = pile{}, stall{}
			}
		}
	}
	return held
}

func (w *Watch) busyAmong(all reading) (busy reading) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, v := range all.services {
		if v.traffic.isBusy() && v.spec.Protocol == spec.TCP && len(v.servers) > 1 {
			busy.add(v)
		}
	}
	return busy
}

func (w *Watch) read(ctx context.Context, r reading, isSurvey bool) {
	if len(r.keys) == 0 {
		return
	}
	table, stats, err := w.config.Counts.ReadServices(ctx, r.keys...)
	if err != nil {
		return // the balancer reports it
	}

	for i, v := range r.services {
		if w.observe(ctx, v, table[r.keys[i]], stats[r.keys[i]], isSurvey) {
			w.publish(v)
		}
	}
}

// observe takes in the counts of a service, and reports whether a server has stalled or recovered.
func (w *Watch) observe(ctx context.Context, v *service, actual ipvs.Service, stats ipvs.ServiceStats, isSurvey bool) (changed bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if isSurvey {
		v.traffic.survey(stats)
	}
	v.count(actual, stats)
	if v.spec.Protocol != spec.TCP || len(v.servers) < 2 {
		return false
	}

	for _, s := range v.servers {
		switch {
		case s.pile.weight == 0:
		case s.pile.size() >= s.hints.pileLimit():
			w.hint(ctx, s, piledUp)
		case isSurvey && w.failedCheck(s):
			w.hint(ctx, s, failedCheck)
		}
	}
	return v.reviewStalls()
}

func (w *Watch) failedCheck(s *server) bool {
	check, _ := w.config.Checks.Facts(s.key())
	return check.Reason != "" && check.At.After(s.history.knocked)
}

func (t *traffic) survey(stats ipvs.ServiceStats) {
	var entries uint64
	for _, server := range stats.Destinations {
		entries += uint64(server.Connections.Active) + uint64(server.Connections.Inactive)
	}

	hasBaseline, packets := !t.readAt.IsZero(), stats.Traffic.Total.IncomingPackets
	t.rate = stats.Traffic.PerSecond.Connections
	if t.rate >= busyRate || hasBaseline && entries >= t.entries+busyGrowth {
		t.busyAt = time.Now()
	}
	if hasBaseline && (packets != t.packets || entries > t.entries) {
		t.packetAt = time.Now()
	}
	t.entries, t.packets = entries, packets
}

// count updates the piles.
func (v *service) count(actual ipvs.Service, stats ipvs.ServiceStats) {
	// A server that leaves or returns changes what the others get. Any other weight does not count, or a slow start would leave no time.
	isFirst, isReweighted := v.traffic.readAt.IsZero(), false
	for address, s := range v.servers {
		isReweighted = isReweighted || (actual.Destinations[address].Weight == 0) != (s.pile.weight == 0)
	}

	anyFinished := false
	for address, s := range v.servers {
		p, now := &s.pile, stats.Destinations[address].Connections
		finished := max(excess(now.Inactive, p.counts.Inactive), excess(p.counts.Active, now.Active))
		if finished > 0 {
			anyFinished = true
			s.stall.noteFinished(finished)
			s.hints.notePileEnd(p.size())
		}

		wasInService := p.weight > 0
		if !wasInService {
			p.restart()
		}
		p.weight, p.counts = actual.Destinations[address].Weight, now

		switch {
		case finished > 0, isFirst, isReweighted && wasInService:
			p.restart()
		case p.size() > 0 && p.since.IsZero():
			p.since, p.finishes, p.before = v.traffic.readAt, v.traffic.finishes, p.totals
		}
		p.totals = totals{server: stats.Destinations[address].Traffic.Total, service: stats.Traffic.Total}
	}

	if anyFinished {
		v.traffic.finishes++
	}
	v.traffic.readAt = time.Now()
}
