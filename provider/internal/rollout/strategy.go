package rollout

import (
	"context"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// Strategy decides how a change reaches the directors. Each kind of object has one.
type Strategy[Spec any] func(context.Context, Change[Spec]) Plan

// Change is the update of one object.
type Change[Spec any] struct {
	Cluster *cluster.Cluster
	ID      cluster.ObjectID
	// Keep are the directors that have the object afterward.
	Keep []*cluster.Director
	// Drop are the directors that lose it.
	Drop []*cluster.Director
	// Skipped has the specs that stay on unreachable directors.
	Skipped map[string]Spec
	// Current reads the specs that the directors have now, by name.
	Current func(context.Context) map[string]Spec
	// Want returns the spec that a director gets.
	Want func(director string) Spec
	// Interim registers specs, by director, that steps can write before those of Want. It is nil for a create.
	Interim func(map[string]Spec) Interim
}

// InParallel changes all directors in parallel.
func InParallel[Spec any](_ context.Context, c Change[Spec]) Plan {
	return c.InBatches(c.Keep)
}

// BackupsFirst changes the directors that carry the traffic last, so that a bad change fails where it costs nothing.
// If all carry it, as with anycast, one goes first and the rest follow together, because connections break while their
// tables differ.
func BackupsFirst[Spec any](carries TrafficTest) Strategy[Spec] {
	return func(ctx context.Context, c Change[Spec]) Plan {
		idle, active := c.ByTraffic(ctx, carries)
		if len(idle) == 0 && len(active) > 1 {
			idle, active = active[:1], active[1:]
		}
		return c.InBatches(ActiveLast(idle, active)...)
	}
}

// ActiveLast returns batches in which the active directors come last. If none is known to be active, any may be, so
// each gets its own batch.
func ActiveLast(idle, active []*cluster.Director) [][]*cluster.Director {
	if len(active) == 0 {
		return slices.Collect(slices.Chunk(idle, 1))
	}
	return [][]*cluster.Director{idle, active}
}

// ByTraffic splits the directors that keep the object. After a failover since the last snapshot, the result is a worse
// order but still a safe one.
func (c Change[Spec]) ByTraffic(ctx context.Context, carries TrafficTest) (idle, active []*cluster.Director) {
	carrying := cluster.InParallel(ctx, c.Keep, func(ctx context.Context, d *cluster.Director) (bool, error) {
		s, err := d.FreshSnapshot(ctx)
		if err != nil {
			return false, err
		}

		// The director may still have the object under its name before a rename.
		return carries(s, c.ID.Key) || carries(s, d.KeyOf(c.ID)), nil
	}).Values()

	for _, d := range c.Keep {
		if carrying[d.Name] {
			active = append(active, d)
		} else {
			idle = append(idle, d)
		}
	}
	return idle, active
}

// InBatches returns a plan that writes batch by batch, then deletes the object where it is no longer wanted.
func (c Change[Spec]) InBatches(batches ...[]*cluster.Director) (plan Plan) {
	for _, batch := range batches {
		plan.Steps = append(plan.Steps, Step{Directors: batch})
	}
	plan.Steps = append(plan.Steps, c.DropStep())
	return plan
}

// DropStep returns the step that deletes the object where it is no longer wanted.
func (c Change[Spec]) DropStep() Step {
	return Step{Directors: c.Drop, Deletes: true}
}
