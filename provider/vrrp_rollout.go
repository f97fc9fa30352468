package provider

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// holdMargin is added to a hold, because the directors also need time to apply the change.
	holdMargin = 30 * time.Second
	// electionMargin is added to the length of an election, for busy hosts.
	electionMargin = 5 * time.Second
	// electionPoll is how often a director is asked whether it is active.
	electionPoll = 200 * time.Millisecond
)

// planRollout changes the backups first. It holds them if they would stop hearing the active director.
func planRollout(ctx context.Context, c rolloutChange[spec.VRRPInstance]) rolloutPlan {
	before, after := c.current(ctx), map[string]spec.VRRPInstance{}
	for _, d := range c.keep {
		after[d.name] = c.want(d.name)
	}

	idle, active := c.byTraffic(ctx, carriesInstance)
	plan := c.inBatches(activeLast(idle, active)...)
	if len(c.keep)+len(c.drop) > 1 && causesSplitBrain(before, after) {
		plan = planWithHold(c, idle, active)
	}
	if causesSplitBrain(c.skipped, after) {
		plan.warnings.AddWarning("Two Directors May Be Active",
			fmt.Sprintf("%s was left out, and no longer hears the others, nor they it. If it is alive, it is active "+
				"beside them until it has the change, too.", joinNames(slices.Sorted(maps.Keys(c.skipped)))))
	}
	return plan
}

// planWithHold plans a change that separates the active director from its backups until all have it. The backups get
// it first, with a hold that prevents a split brain. The hold ends once the active director has the change and is
// active again. If the provider dies, the hold expires on the directors.
func planWithHold(c rolloutChange[spec.VRRPInstance], idle, active []*director) rolloutPlan {
	batches := activeLast(idle, active)
	backups, last := slices.Concat(batches[:len(batches)-1]...), batches[len(batches)-1]
	const lowestPriority = 1
	v := c.want(last[0].name)
	election := spec.ActiveDownInterval(v.Version, lowestPriority, v.AdvertisementInterval.Std())

	return rolloutPlan{uninterruptible: true, steps: []rolloutStep{
		{directors: backups, hold: 2*election + holdMargin},
		c.dropStep(),
		{directors: last, after: func(ctx context.Context, d *director) error {
			if slices.Contains(active, d) {
				awaitActive(ctx, d, c.id.key, election+electionMargin)
			}
			return nil // if it is not active by now, the backups have to take part
		}},
		{directors: backups},
	}}
}

// awaitActive waits until a director is active in an instance, fails to answer, or the limit is reached.
func awaitActive(ctx context.Context, d *director, name string, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		object, err := d.client.VRRPInstances().Get(ctx, name)
		if err != nil || object.Status.State == spec.InstanceActive {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(electionPoll):
		}
	}
}

// causesSplitBrain reports whether a director with its new spec and another one with its old spec would not hear each
// other. An instance that moves to another interface leaves its network, so it counts as well.
func causesSplitBrain(before, after map[string]spec.VRRPInstance) bool {
	for name, is := range before {
		for other, willBe := range after {
			switch {
			case name != other && (!is.Hears(&willBe) || !willBe.Hears(&is)),
				name == other && is.Interface != willBe.Interface:
				return true
			}
		}
	}
	return false
}
