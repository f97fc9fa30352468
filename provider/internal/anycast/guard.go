package anycast

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

// announcePoll is the polling interval while waiting for an announcement.
const announcePoll = 200 * time.Millisecond

// affectedAddresses names the anycast addresses that a change of an object may withdraw on a director.
type affectedAddresses func(s *spec.Snapshot, key string) []string

// announced returns the affected addresses that a director announces.
func (affected affectedAddresses) announced(ctx context.Context, d *cluster.Director, key string) ([]string, error) {
	s, err := d.FreshSnapshot(ctx)
	if err != nil {
		return nil, err
	}

	notAnnounced := func(name string) bool { return !s.AnycastAddresses[name].Status.State.Serves() }
	return slices.DeleteFunc(affected(s, key), notAnnounced), nil
}

// oneAtATime is the plan for changes that the directors do not verify: every step is guarded. Directors that announce
// nothing go first, since the others may depend on them.
func oneAtATime[Spec any](ctx context.Context, c rollout.Change[Spec], affected affectedAddresses) (plan rollout.Plan) {
	names := cluster.InParallel(ctx, c.Keep, func(ctx context.Context, d *cluster.Director) ([]string, error) {
		return affected.announced(ctx, d, c.ID.Key)
	}).Values()

	silentFirst := func(d *cluster.Director) int { return min(len(names[d.Name]), 1) }
	for _, d := range sortedBy(c.Keep, silentFirst) {
		plan.Steps = append(plan.Steps, guardedStep(c, d, affected))
	}
	plan.Steps = append(plan.Steps, c.DropStep())
	return plan
}

// guardedStep changes one director if others announce its addresses, and waits until it announces them again.
func guardedStep[Spec any](c rollout.Change[Spec], target *cluster.Director, affected affectedAddresses) rollout.Step {
	others := slices.DeleteFunc(slices.Clone(c.Keep), func(d *cluster.Director) bool { return d == target })

	// Before records the addresses that the director announces, and After waits for the same ones.
	var names []string
	return rollout.Step{
		Directors: []*cluster.Director{target},
		Before: func(ctx context.Context, d *cluster.Director) (err error) {
			names, err = affected.announced(ctx, d, c.ID.Key)
			for _, name := range names {
				if err := awaitAnnounced(ctx, c.Cluster.AnnounceTimeout, name, others...); err != nil {
					return fmt.Errorf("director %s is the last one that announces anycast address %q, and the change would "+
						"take it off the network (%w). Apply again when another director announces it", d.Name, name, err)
				}
			}
			return err
		},
		After: func(ctx context.Context, d *cluster.Director) error {
			for _, name := range names {
				if err := awaitAnnounced(ctx, c.Cluster.AnnounceTimeout, name, d); err != nil {
					return fmt.Errorf("director %s was changed and no longer announces anycast address %q: the remaining "+
						"directors are unchanged (%w). Correct or revert the change, and apply again", d.Name, name, err)
				}
			}
			return nil
		},
	}
}

// awaitAnnounced waits until one of the directors announces an anycast address, and otherwise returns their reasons.
// It does not wait if none of them has the address.
func awaitAnnounced(ctx context.Context, timeout time.Duration, name string, directors ...*cluster.Director) error {
	var reasons []string
	announcement := wait.For{
		What:      "anycast address " + name + " to be advertised",
		Directors: cluster.Names(directors), Limit: timeout, Poll: announcePoll,
	}

	err := announcement.Until(ctx, func() (bool, error) {
		reasons = nil
		for _, d := range directors {
			switch object, err := d.Client.AnycastAddresses().Get(ctx, name); {
			case client.IsStatus(err, http.StatusNotFound):
			case err != nil:
				reasons = append(reasons, err.Error())
			case object.Status.State.Serves():
				return true, nil
			default:
				reasons = append(reasons, d.Name+": "+object.Status.Summary())
			}
		}
		return reasons == nil, nil
	})
	if err != nil {
		return fmt.Errorf("%w: %s", err, strings.Join(reasons, "; "))
	}
	return nil
}
