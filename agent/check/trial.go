package check

import (
	"context"
	"errors"
	"iter"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// trialLifetime is how long a passed trial counts as the first result of a check that is then stored.
const trialLifetime = 10 * time.Second

// TryServers yields the health that the real servers of a virtual server would have in a state that is not in effect.
// Servers whose check is unchanged come first, with their present health; the others get one round. Stopping early
// cancels the remaining rounds. No failure affects the table.
func (c *Checker) TryServers(ctx context.Context, d spec.Desired, name string) iter.Seq2[netip.AddrPort, spec.TrialResult] {
	return c.tryServers(ctx, d, name, false)
}

// RetryServers is TryServers with a new round for unchanged checks, too.
func (c *Checker) RetryServers(ctx context.Context, d spec.Desired, name string) iter.Seq2[netip.AddrPort, spec.TrialResult] {
	return c.tryServers(ctx, d, name, true)
}

// TryScript runs one round of a check script in a state that is not in effect, and returns why it fails.
func (c *Checker) TryScript(ctx context.Context, d spec.Desired, name string) error {
	for _, r := range c.tryPlans(ctx, []*plan{newPlanner(d).script(name)}) {
		return r.err
	}
	return ctx.Err()
}

func (c *Checker) tryServers(ctx context.Context, d spec.Desired, name string, fresh bool) iter.Seq2[netip.AddrPort, spec.TrialResult] {
	return func(yield func(netip.AddrPort, spec.TrialResult) bool) {
		known, unknown := c.planTrial(d, name, fresh)
		for address, r := range known {
			if !yield(address, r) {
				return
			}
		}
		service, passed := d.VirtualServers[name], map[*plan]result{}
		defer c.keepTrial(passed)
		for p, r := range c.tryPlans(ctx, unknown) {
			if r.err == nil && !fresh && !service.Fences(d.RealServers[name][p.server.Address]) {
				passed[p] = r
			}
			if !yield(p.server.Address, spec.TrialResult{Err: r.err, Inconclusive: r.local || r.inconclusive != nil, Probed: true, Weight: r.weight}) {
				return
			}
		}
	}
}

// planTrial splits servers into those whose health is known and those that need a round.
func (c *Checker) planTrial(d spec.Desired, name string, fresh bool) (known map[netip.AddrPort]spec.TrialResult, unknown []*plan) {
	c.recordPresence(d, []string{name})
	c.updatePresence()
	c.mu.Lock()
	defer c.mu.Unlock()
	known = map[netip.AddrPort]spec.TrialResult{}
	service, planner, inactive := d.VirtualServers[name], newPlanner(d), c.inactiveAddresses[c.configured[name].address]
	for address, server := range d.RealServers[name] {
		p, t := planner.server(spec.ServerKey{VirtualServer: name, Address: address}, &service, server, nil), c.servers[name][address]
		unchanged := t.runsAs(p) && (!fresh && t.counter.settled || t.missingScript != "")
		switch {
		case p == nil, p.activeAddress.IsValid() && inactive: // the active director decides about the latter
			known[address] = spec.TrialResult{}
		case unchanged && t.health() == spec.Healthy:
			known[address] = spec.TrialResult{Weight: t.weight}
		case unchanged && t.health() == spec.Unhealthy:
			known[address] = spec.TrialResult{Err: errors.New(t.explain())}
		default:
			unknown = append(unknown, p)
		}
	}
	slices.SortFunc(unknown, func(a, b *plan) int { return a.server.Compare(b.server) })
	return known, unknown
}

// runsAs reports whether a target has the same rounds as a plan. Either may be nil.
func (t *target) runsAs(p *plan) bool {
	return t != nil && t.want != nil && p != nil && t.want.key() == p.key()
}

// tryPlans runs one round of each plan, at the pace of first rounds, and yields the results as they arrive.
func (c *Checker) tryPlans(ctx context.Context, plans []*plan) iter.Seq2[*plan, result] {
	type finished struct {
		plan   *plan
		result result
	}
	return func(yield func(*plan, result) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		results, step := make(chan finished, len(plans)), time.NewTicker(firstStep)
		defer step.Stop()
		for started, ended, room := 0, 0, firstBurst; ended < len(plans); {
			for ; started < len(plans) && started-ended < room; started++ {
				p := plans[started]
				go func() { results <- finished{p, c.tryPlan(ctx, p)} }()
			}
			if started == len(plans) {
				step.Stop()
			}
			select {
			case <-ctx.Done():
				return
			case <-step.C:
				room = max(room, min(room+1, c.limit/4)) // regular rounds need descriptors too
			case f := <-results:
				if ended++; !yield(f.plan, f.result) {
					return
				}
			}
		}
	}
}

func (c *Checker) tryPlan(ctx context.Context, p *plan) result {
	ctx, cancel := withTimeout(ctx, p.round.timeout)
	defer cancel()
	began := time.Now()
	err := p.probe(ctx, c.prober, nil)
	return newResult(time.Now(), time.Since(began), err)
}

// keepTrial counts passed rounds as first results, so that new servers enter the table in the same pass in which the
// old ones leave it.
func (c *Checker) keepTrial(passed map[*plan]result) {
	if len(passed) == 0 {
		return
	}
	c.mu.Lock()
	if c.tried == nil {
		c.tried = map[probeKey]result{}
	}
	var changes healthChanges
	for p, r := range passed {
		c.tried[p.key()] = r
		if t, _ := c.servers.Get(p.server); t.runsAs(p) && c.useTrial(t) {
			changes.add(t.id)
		}
	}
	c.mu.Unlock()
	changes.notify(c)
	time.AfterFunc(trialLifetime, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		maps.DeleteFunc(c.tried, func(_ probeKey, r result) bool { return time.Since(r.at) >= trialLifetime })
	})
}

// useTrial gives a target that has no verdict from its present check the result of a trial, and reports whether its
// health changed. The caller holds the lock.
func (c *Checker) useTrial(t *target) bool {
	r, tried := c.tried[t.want.key()]
	if !tried || t.counter.settled {
		return false
	}
	t.setWeight(r)
	return t.record(r)
}
