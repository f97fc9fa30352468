package anycast

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
)

// announcePoll is how often a director is asked whether it announces an address.
const announcePoll = 200 * time.Millisecond

// oneAtATime is the strategy for changes that briefly withdraw addresses; interrupts names them. It never changes the
// last director that announces one. Directors that announce none go first, since the others may depend on them.
func oneAtATime[Spec any](interrupts func(s *spec.Snapshot, key string) []string) rollout.Strategy[Spec] {
	return func(ctx context.Context, c rollout.Change[Spec]) (plan rollout.Plan) {
		announced := func(ctx context.Context, d *cluster.Director) ([]string, error) {
			s, err := d.FreshSnapshot(ctx)
			if err != nil {
				return nil, err
			}
			return slices.DeleteFunc(interrupts(s, c.ID.Key), func(name string) bool {
				return !s.AnycastAddresses[name].Status.State.Serves()
			}), nil
		}
		names := cluster.InParallel(ctx, c.Keep, announced).Values()
		order := slices.SortedStableFunc(slices.Values(c.Keep), func(a, b *cluster.Director) int {
			return min(len(names[a.Name]), 1) - min(len(names[b.Name]), 1)
		})
		for i, d := range order {
			plan.Steps = append(plan.Steps, guardedStep(d, slices.Concat(order[:i], order[i+1:]), announced, c.Cluster.AnnouncePatience))
		}
		plan.Steps = append(plan.Steps, c.DropStep())
		return plan
	}
}

// guardedStep changes one director if others announce its addresses, and waits until it announces them again.
func guardedStep(target *cluster.Director, others []*cluster.Director, announced func(context.Context, *cluster.Director) ([]string, error),
	patience time.Duration,
) rollout.Step {
	var names []string
	return rollout.Step{
		Directors: []*cluster.Director{target},
		Before: func(ctx context.Context, d *cluster.Director) (err error) {
			names, err = announced(ctx, d)
			for _, name := range names {
				if len(others) > 0 && !awaitAnnounced(ctx, patience, name, others...) {
					return fmt.Errorf("director %s is the last one that announces anycast address %q, and the change would "+
						"take it off the network: see on the others why they do not", d.Name, name)
				}
			}
			return err
		},
		After: func(ctx context.Context, d *cluster.Director) error {
			for _, name := range names {
				if !awaitAnnounced(ctx, patience, name, d) {
					return fmt.Errorf("director %s has the change, and does not announce anycast address %q any more: the "+
						"directors after it stay as they are", d.Name, name)
				}
			}
			return nil
		},
	}
}

// awaitAnnounced reports whether one of the directors announces an anycast address in time.
func awaitAnnounced(ctx context.Context, patience time.Duration, name string, directors ...*cluster.Director) bool {
	for deadline := time.Now().Add(patience); ; {
		for _, d := range directors {
			if object, err := d.Client.AnycastAddresses().Get(ctx, name); err == nil && object.Status.State.Serves() {
				return true
			}
		}
		if time.Now().After(deadline) {
			return false
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(announcePoll):
		}
	}
}
