package provider

import (
	"context"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// rolloutStrategy decides how a change reaches the directors. Each kind of object has one.
type rolloutStrategy[Spec any] func(context.Context, rolloutChange[Spec]) rolloutPlan

// rolloutChange is the update of one object.
type rolloutChange[Spec any] struct {
	cluster *cluster
	id      objectID
	// keep are the directors that have the object afterward.
	keep []*director
	// drop are the directors that lose it.
	drop []*director
	// skipped has the specs that stay on unreachable directors.
	skipped map[string]Spec
	// current reads the specs that the directors have now, by name.
	current func(context.Context) map[string]Spec
	// want returns the spec that a director gets.
	want func(director string) Spec
}

// trafficTest reports whether the traffic of an object goes through a director.
type trafficTest func(s *spec.Snapshot, key string) bool

// allAtOnce changes all directors in parallel.
func allAtOnce[Spec any](_ context.Context, c rolloutChange[Spec]) rolloutPlan {
	return c.inBatches(c.keep)
}

// backupsFirst changes the directors that carry the traffic last, so that a bad change fails where it costs nothing.
// If all carry it, as with anycast, one goes first and the rest follow together, because connections break while their
// tables differ.
func backupsFirst[Spec any](carries trafficTest) rolloutStrategy[Spec] {
	return func(ctx context.Context, c rolloutChange[Spec]) rolloutPlan {
		idle, active := c.byTraffic(ctx, carries)
		if len(idle) == 0 && len(active) > 1 {
			idle, active = active[:1], active[1:]
		}
		return c.inBatches(activeLast(idle, active)...)
	}
}

// activeLast returns batches in which the active directors come last. If none is known to be active, any may be, so
// each gets its own batch.
func activeLast(idle, active []*director) [][]*director {
	if len(active) == 0 {
		return slices.Collect(slices.Chunk(idle, 1))
	}
	return [][]*director{idle, active}
}

// byTraffic splits the directors that keep the object. After a failover since the last snapshot, the result is a worse
// order but still a safe one.
func (c rolloutChange[Spec]) byTraffic(ctx context.Context, carries trafficTest) (idle, active []*director) {
	carrying := inParallel(ctx, c.keep, func(ctx context.Context, d *director) (bool, error) {
		s, err := d.freshSnapshot(ctx)
		return err == nil && (carries(s, c.id.key) || carries(s, d.keyOf(c.id))), err
	}).values()
	for _, d := range c.keep {
		if carrying[d.name] {
			active = append(active, d)
		} else {
			idle = append(idle, d)
		}
	}
	return idle, active
}

// inBatches returns a plan that writes batch by batch, then deletes the object where it is no longer wanted.
func (c rolloutChange[Spec]) inBatches(batches ...[]*director) (plan rolloutPlan) {
	for _, batch := range batches {
		plan.steps = append(plan.steps, rolloutStep{directors: batch})
	}
	plan.steps = append(plan.steps, c.dropStep())
	return plan
}

// dropStep returns the step that deletes the object where it is no longer wanted.
func (c rolloutChange[Spec]) dropStep() rolloutStep {
	return rolloutStep{directors: c.drop, deletes: true}
}
