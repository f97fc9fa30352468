package check

import (
	"context"
	"errors"
	"iter"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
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
		return r.Err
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

		service := d.VirtualServers[name]
		passed := map[*plan]result{}
		defer c.keepTrial(passed)

		for p, r := range c.tryPlans(ctx, unknown) {
			// A fenced server must be known to be healthy, and may be demoted between the trial and the write.
			reusable := r.Err == nil && !fresh
			if reusable && !service.Fences(d.RealServers[name][p.server.Address]) {
				passed[p] = r
			}

			outcome := spec.TrialResult{Err: r.Err, Inconclusive: !r.conclusive(), Probed: true, Weight: r.Weight}
			if !yield(p.server.Address, outcome) {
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

	service := d.VirtualServers[name]
	planner := newPlanner(d)
	inactive := c.inactiveAddresses[c.configured[name].service.address]

	known = map[netip.AddrPort]spec.TrialResult{}
	for address, server := range d.RealServers[name] {
		p := planner.server(spec.ServerKey{VirtualServer: name, Address: address}, &service, server, nil)
		t := c.servers[name][address]
		healthApplies := t.healthAppliesTo(p, fresh)

		switch {
		case p == nil:
			known[address] = spec.TrialResult{}
		case p.activeAddress.IsValid() && inactive:
			// The check runs only on the active director, which decides.
			known[address] = spec.TrialResult{}
		case healthApplies && t.health() == spec.Healthy:
			known[address] = spec.TrialResult{Weight: t.weight}
		case healthApplies && t.health() == spec.Unhealthy:
			known[address] = spec.TrialResult{Err: errors.New(t.explain())}
		default:
			unknown = append(unknown, p)
		}
	}

	slices.SortFunc(unknown, func(a, b *plan) int { return a.server.Compare(b.server) })
	return known, unknown
}

// healthAppliesTo reports whether a trial of a plan can use the target's present health instead of a round. Either may be nil.
func (t *target) healthAppliesTo(p *plan, fresh bool) bool {
	if !t.runsAs(p) {
		return false
	}

	// A deleted script cannot run again, and its last result still counts.
	if t.missingScript != "" {
		return true
	}
	return t.counter.settled && !fresh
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

		results := make(chan finished, len(plans))
		step := time.NewTicker(firstStep)
		defer step.Stop()

		var started, ended int
		room := firstBurst
		for ended < len(plans) {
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
				// Regular rounds need descriptors too, so a trial grows to only a part of the limit.
				if room < c.limit/4 {
					room++
				}
			case f := <-results:
				ended++
				if !yield(f.plan, f.result) {
					return
				}
			}
		}
	}
}

func (c *Checker) tryPlan(ctx context.Context, p *plan) result {
	ctx, cancel := probe.WithTimeout(ctx, p.round.timeout)
	defer cancel()

	began := time.Now()
	found := p.probe(ctx, c.prober, &probe.Notes{}, nil)
	found.Findings = probe.Findings{} // no later round continues from them
	return result{at: time.Now(), took: time.Since(began), Result: found}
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

		t, _ := c.servers.Get(p.server)
		if !t.runsAs(p) {
			continue
		}
		changed := c.useTrial(t)
		if changed {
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

// useTrial gives the result of a trial to a target whose present check has not decided its health, and reports whether
// that changed. The caller holds the lock.
func (c *Checker) useTrial(t *target) bool {
	r, tried := c.tried[t.want.key()]
	if !tried || t.counter.settled {
		return false
	}

	t.setWeight(r)
	return t.record(r)
}
