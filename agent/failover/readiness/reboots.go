package readiness

import (
	"context"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has what a rebooting host needs to know about its partners. docs/decisions/drain.md has the design.

// FindOtherMember reports whether a director that responds has an instance too, and whether any director does not respond.
func (g *Gate) FindOtherMember(ctx context.Context, instance string) (found, someUnreadable bool) {
	f := g.facts(ctx)
	members := f.rank(spec.KindVRRPInstance.Named(instance)).Candidates()
	return len(members) > 0, len(f.others.Unreachable()) > 0
}

// HasSuccessor reports whether a shutdown could drain an instance to a director that responds.
func (g *Gate) HasSuccessor(ctx context.Context, instance string) bool {
	hasSuccessor := func(f facts) bool { return f.request(instance, rules.Shutdown).isDue() }
	return hasSuccessor(g.until(hasSuccessor).facts(ctx))
}

// RebootReview is what the partners need from this director while its reboot waits.
type RebootReview struct {
	// AwaitedBy is a director whose own reboot waits for this one to return, or "".
	AwaitedBy string
	// Rescues has the instances whose failing holder does not yield, so that this director has to preempt it.
	Rescues []string
}

// ReviewReboot reads the partners of a rebooting director.
func (g *Gate) ReviewReboot(ctx context.Context) RebootReview { return g.facts(ctx).reviewReboot() }

func (f facts) reviewReboot() (review RebootReview) {
	for name, own := range f.own.VRRPInstances {
		holders := f.activeElsewhere(name)
		for _, holder := range holders {
			// If each holds VIPs that the other one should take, their names decide which goes first.
			goesFirst := own.Status.Reboot != spec.RebootServing || f.own.Name <= holder.Director.Name
			if holder.Status.Reboot == spec.RebootServing && goesFirst {
				review.AwaitedBy = holder.Director.Name
			}
		}

		if own.Status.Failover && slices.ContainsFunc(holders, failsWithoutYielding) {
			review.Rescues = append(review.Rescues, name)
		}
	}
	return review
}

func failsWithoutYielding(holder rules.Member) bool {
	fails := holder.HasStopped() || holder.MayBeOverloaded()
	return fails && !holder.SeeksSuccessor()
}
