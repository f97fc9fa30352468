package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/container"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// housekeepingCycle is a period in which each of the agent's periodic jobs runs. With a single instance they are much of the
// cost, and a median of shorter periods would hide them.
const housekeepingCycle = time.Minute

// maxMissedChecks allows for a check at each end of the period, which may or may not count.
const maxMissedChecks = 2

// vipCost is what a pair with one VIP used in a period. Each array has the active director first.
type vipCost struct {
	used        [2]bench.Usage
	systemd     [2]time.Duration
	http, https [2]int // checks that HAProxy received
	transitions int
	// announcements is not a running total.
	announcements int
}

// measureVIP compares the cost of one VIP, without checks and with those of the tutorial. The four pairs run
// concurrently, so that other load on the host affects both programs.
func measureVIP(ctx context.Context, s settings, dir string, r *bench.Report) error {
	if _, err := container.Image(ctx); err != nil { // building it would disturb the pair without checks
		return err
	}

	plain := virtualRouters{count: 1, interval: time.Second, protection: noChecks}
	protected := virtualRouters{count: 1, interval: time.Second, protection: proxyChecks}

	var plainCosts, protectedCosts [2]vipCost
	all, ctx := errgroup.WithContext(ctx)
	all.Go(func() (err error) {
		plainCosts, err = compareVIP(ctx, s, dir, plain)
		return err
	})
	all.Go(func() (err error) {
		protectedCosts, err = compareVIP(ctx, s, dir, protected)
		return err
	})
	if err := all.Wait(); err != nil {
		return err
	}

	addVIPCosts(r, plain, s.vip, plainCosts)
	addVIPCosts(r, protected, s.vip, protectedCosts)
	return nil
}

// compareVIP returns the agents' cost and keepalived's.
func compareVIP(ctx context.Context, s settings, dir string, v virtualRouters) (costs [2]vipCost, err error) {
	err = comparePairs(ctx, s, dir, v, func(ours, theirs *pair) error {
		both, ctx := errgroup.WithContext(ctx)
		for i, p := range []*pair{ours, theirs} {
			both.Go(func() (err error) {
				costs[i], err = p.costOfVIP(ctx, v, s.vip)
				return err
			})
		}
		return both.Wait()
	})
	return costs, err
}

func (p *pair) costOfVIP(ctx context.Context, v virtualRouters, period time.Duration) (cost vipCost, err error) {
	for _, d := range p.Directors {
		if err := d.Host.AddDefaultRoute(router()); err != nil {
			return cost, err
		}
	}
	if v.protection == proxyChecks {
		if err := p.bootProxyHosts(ctx); err != nil {
			return cost, err
		}
	}

	if err := p.startInTurn(ctx, v); err != nil {
		return cost, err
	}
	defer func() { err = errors.Join(err, p.preferred.stop(), p.other.stop()) }()

	if err := p.settle(ctx); err != nil {
		return cost, err
	}

	before, errBefore := p.costSoFar(ctx)
	if err := errors.Join(errBefore, sleep(ctx, period)); err != nil {
		return cost, err
	}
	after, errAfter := p.costSoFar(ctx)
	cost = after.since(before)

	cost.announcements, err = p.announcements.take()
	return cost, errors.Join(errAfter, err, p.verifyChecksPass(ctx))
}

func (p *pair) costSoFar(ctx context.Context) (c vipCost, err error) {
	c.used = [2]bench.Usage{bench.UsageOf(p.preferred.group()), bench.UsageOf(p.other.group())}
	c.transitions = p.wire.transitionCount()
	if c.used[0].Memory == 0 || c.used[1].Memory == 0 {
		return c, fmt.Errorf("%s does not run on both directors", p.name)
	}

	for role, h := range p.proxyHosts {
		c.systemd[role] = h.systemdTime()
		if c.http[role], c.https[role], err = h.checks(ctx); err != nil {
			return c, err
		}
	}
	return c, nil
}

// since subtracts the counters, and keeps the later memory.
func (c vipCost) since(before vipCost) vipCost {
	for role := range c.used {
		c.used[role].Time -= before.used[role].Time
		c.used[role].Children -= before.used[role].Children
		c.systemd[role] -= before.systemd[role]
		c.http[role] -= before.http[role]
		c.https[role] -= before.https[role]
	}
	c.transitions -= before.transitions
	return c
}

// verifyChecksPass detects a check that fails on both directors. It would cause no transition, but has a different cost.
func (p *pair) verifyChecksPass(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()

	a, err := p.wire.next(ctx, from(bench.Address1()))
	if err == nil && a.priority != preferredPriority {
		return fmt.Errorf("a check of %s fails: its priority is %d instead of %d", p.name, a.priority, preferredPriority)
	}
	return err
}

func addVIPCosts(r *bench.Report, v virtualRouters, period time.Duration, costs [2]vipCost) {
	workload := "VIP without checks"
	if v.protection == proxyChecks {
		workload = "protected VIP"
	}
	both := func(value func(vipCost) float64) []bench.Values {
		return []bench.Values{bench.Ours(value(costs[0])), bench.Peer("keepalived", value(costs[1]))}
	}

	for role, name := range []string{"active", "backup"} {
		cpu := both(func(c vipCost) float64 {
			return (c.used[role].Time + c.used[role].Children).Seconds() / period.Seconds()
		})
		memory := both(func(c vipCost) float64 { return float64(c.used[role].Memory) })
		files := both(func(c vipCost) float64 { return float64(c.used[role].Files) })
		transitions := both(func(c vipCost) float64 { return float64(c.transitions) })
		announcements := both(func(c vipCost) float64 { return float64(c.announcements) })

		what := workload + ", " + name
		r.Add(what+": CPU", bench.Core, bench.Bound{Regression: bench.TimeRegression}, cpu...)
		if v.protection == proxyChecks {
			systemd := both(func(c vipCost) float64 { return c.systemd[role].Seconds() / period.Seconds() })
			r.Add("  additional CPU of systemd and D-Bus", bench.Core, bench.Bound{}, systemd...)
		}
		r.Add(what+": memory", bench.Bytes, bench.Bound{Regression: bench.MemoryRegression}, memory...)
		r.Add("  file-backed memory", bench.Bytes, bench.Bound{}, files...)
		r.AddControl("  unwanted transitions", bench.Number, 1, transitions...)
		r.AddControl("  gratuitous ARP", bench.Number, 1, announcements...)

		if v.protection == proxyChecks {
			due := float64(period / checkInterval)
			miscounted := both(func(c vipCost) float64 {
				return max(math.Abs(due-float64(c.http[role])), math.Abs(due-float64(c.https[role])))
			})
			r.AddControl("  missed or extra checks", bench.Number, maxMissedChecks+1, miscounted...)
		}
	}
}
