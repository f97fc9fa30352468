package anycast

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

// peerRollout changes one director at a time, starting with those that have the least to lose. A step that restarts
// sessions excludes such steps of all other resources.
func peerRollout(ctx context.Context, c rollout.Change[spec.BGPPeer]) (plan rollout.Plan) {
	now := currentView(ctx, c.Cluster)
	if !c.Cluster.Verify || !now.hasAll(c.Keep) {
		return oneAtATime(ctx, c, announcedTo)
	}

	resets := func(d *cluster.Director, s *spec.Snapshot) []string {
		return sessionsReset(s, d.KeyOf(c.ID), c.Want(d.Name))
	}
	interrupted := func(d *cluster.Director, s *spec.Snapshot) []route { return routesVia(s, resets(d, s)) }
	leastAtStake := func(d *cluster.Director) int { return stake(interrupted(d, now[d.Name])) }

	for _, d := range sortedBy(c.Keep, leastAtStake) {
		step := rollout.Step{Directors: []*cluster.Director{d}}
		if len(resets(d, now[d.Name])) > 0 {
			guarded := guardedStep(c, d, announcedTo)
			step.Lock = &c.Cluster.FailoverLock
			step.After = guarded.After
			step.Before = func(ctx context.Context, d *cluster.Director) error {
				// Routes that stay uncovered do not fail the step, because peerImpact has warned of them in the plan.
				_, _ = awaitCover(ctx, c.Cluster, step.Directors, interrupted)
				return guarded.Before(ctx, d)
			}
		}
		plan.Steps = append(plan.Steps, step)
	}

	plan.Steps = append(plan.Steps, dropStep(c, routesOnlyVia))
	return plan
}

// peerCreation writes a new peer to all directors in parallel, unless its router ID restarts their other sessions.
func peerCreation(ctx context.Context, c rollout.Change[spec.BGPPeer]) rollout.Plan {
	setsRouterID := func(d *cluster.Director) bool { return c.Want(d.Name).RouterID.IsValid() }
	if c.Cluster.Verify && slices.ContainsFunc(c.Keep, setsRouterID) {
		return peerRollout(ctx, c)
	}
	return rollout.InParallel(ctx, c)
}

// addressRollout changes one director at a time. A director verifies an address without touching its routes, so those
// that advertise it go first: only they can detect a mistake.
func addressRollout(ctx context.Context, c rollout.Change[spec.AnycastAddress]) (plan rollout.Plan) {
	now := currentView(ctx, c.Cluster)
	if !c.Cluster.Verify || !now.hasAll(c.Keep) {
		return oneAtATime(ctx, c, func(s *spec.Snapshot, key string) []string {
			// A renumbered address is not guarded: it cannot return before Terraform has moved its virtual servers.
			if current := s.AnycastAddresses[key].Spec; len(current.Renumbered(c.Want(""))) > 0 {
				return nil
			}
			return []string{key}
		})
	}

	mostAtStake := func(d *cluster.Director) int { return -stake(routesOf(now[d.Name], d.KeyOf(c.ID))) }
	for _, d := range sortedBy(c.Keep, mostAtStake) {
		plan.Steps = append(plan.Steps, rollout.Step{Directors: []*cluster.Director{d}})
	}

	drop := dropStep(c, func(s *spec.Snapshot, key string) []route { return routesToCover(s, key, c.Want("")) })
	// Terraform may remove the director's virtual servers next, so wait until the routers have converged.
	drop.After = func(ctx context.Context, d *cluster.Director) error {
		return awaitWithdrawal(ctx, now[d.Name], d.KeyOf(c.ID))
	}
	plan.Steps = append(plan.Steps, drop)
	return plan
}

// routesToCover returns the routes that the remaining directors must announce before a director loses an anycast address.
func routesToCover(s *spec.Snapshot, key string, want spec.AnycastAddress) []route {
	routes := routesOf(s, key)
	current := s.AnycastAddresses[key].Spec
	if len(routes) == 0 || len(current.Renumbered(want)) == 0 {
		return routes
	}

	// The remaining directors already have the new addresses.
	var renumbered []route
	for _, vip := range want.Addresses {
		renumbered = append(renumbered, route{vip: vip, lastResort: routes[0].lastResort})
	}
	return renumbered
}

// awaitWithdrawal waits for withdraw_delay if a director had routes for an anycast address. before is its snapshot from
// before the delete, or nil if it was unreachable.
func awaitWithdrawal(ctx context.Context, before *spec.Snapshot, key string) error {
	if before == nil {
		return nil
	}

	address := before.AnycastAddresses[key]
	hadRoutes := address.Status.State.Serves() && address.Spec.AdvertiseBy != spec.AdvertiseByNobody
	withdrawal := wait.For{
		What:      "the withdraw_delay of anycast address " + key,
		Directors: []string{before.Name}, Limit: address.Spec.WithdrawDelay.Std(),
	}
	if hadRoutes && !withdrawal.Sleep(ctx) {
		return ctx.Err()
	}
	return nil
}

// dropStep removes the object from the directors that lose it, provided that others cover the routes that go with it.
func dropStep[Spec any](c rollout.Change[Spec], lost func(s *spec.Snapshot, key string) []route) rollout.Step {
	step := c.DropStep()
	if len(c.Drop) == 0 {
		return step
	}

	step.Lock = &c.Cluster.FailoverLock
	step.Before = func(ctx context.Context, _ *cluster.Director) error {
		uncovered, timeout := awaitCover(ctx, c.Cluster, c.Drop, func(d *cluster.Director, s *spec.Snapshot) []route {
			return slices.DeleteFunc(lost(s, d.KeyOf(c.ID)), func(r route) bool { return r.lastResort })
		})
		if len(uncovered) == 0 {
			return nil
		}

		problem := "no remaining director advertises " + uncovered[0].vip.String()
		if timeout != nil {
			problem += " (" + timeout.Error() + ")"
		}
		return fmt.Errorf("%s: add or repair the other directors in one apply and remove this one in the next, or set "+
			"verify_changes = false", problem)
	}
	return step
}

// awaitCover returns the routes of the leaving directors that no other director covers. It first waits for directors
// that are about to announce them, and returns the error of that wait too.
func awaitCover(
	ctx context.Context, c *cluster.Cluster, leaving []*cluster.Director, lost func(*cluster.Director, *spec.Snapshot) []route,
) (uncovered []route, timeout error) {
	cover := wait.For{
		What:      "the routes of " + strings.Join(cluster.Names(leaving), ", ") + " to be advertised",
		Directors: sets.Difference(c.DirectorNames(), cluster.Names(leaving)), Limit: c.AnnounceTimeout, Poll: announcePoll,
	}

	timeout = cover.Until(ctx, func() (bool, error) {
		now := currentView(ctx, c)
		others := now.without(leaving...)

		uncovered = nil
		for _, d := range leaving {
			if s := now[d.Name]; s != nil {
				uncovered = append(uncovered, others.uncovered(lost(d, s))...)
			}
		}
		return !slices.ContainsFunc(uncovered, others.expects), nil
	})
	return uncovered, timeout
}

// stake ranks the traffic on routes: 0 without routes, 1 if all are last resorts, and otherwise 2.
func stake(routes []route) int {
	if slices.ContainsFunc(routes, func(r route) bool { return !r.lastResort }) {
		return 2
	}
	return min(len(routes), 1)
}

// sortedBy returns the directors in ascending order of rank. Those of equal rank keep their order.
func sortedBy(directors []*cluster.Director, rank func(*cluster.Director) int) []*cluster.Director {
	return slices.SortedStableFunc(slices.Values(directors), func(a, b *cluster.Director) int { return rank(a) - rank(b) })
}
