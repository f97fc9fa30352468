package lifecycle

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

// A change that moves a VIP between writable databases waits as long as a failover does.
const replicationWait, replicationPoll = 15 * time.Second, 500 * time.Millisecond

// heldDatabase is a writable database that has the clients of an instance.
type heldDatabase struct{ director, instance, script string }

// awaitReplication returns the databases that do not catch up with what those on some holders have written so far. It omits
// those whose position cannot be read. timeout is set if there are any.
func awaitReplication(ctx context.Context, c *cluster.Cluster, now serving.Cluster, holders []string) (lag rules.Lag, timeout error) {
	held := heldDatabases(now, holders)
	if len(held) == 0 {
		return nil, nil
	}

	reachable, _ := c.Find(slices.Collect(maps.Keys(now)))
	read := func() map[string]*spec.Status {
		return cluster.InParallel(ctx, reachable, func(ctx context.Context, d *cluster.Director) (*spec.Status, error) {
			return d.Client.Status(ctx)
		}).Values()
	}

	var first map[string]*spec.Status
	catchUp := wait.For{What: "replicas to catch up with the databases", Directors: holders, Limit: replicationWait, Poll: replicationPoll}

	timeout = catchUp.Until(ctx, func() (bool, error) {
		current := read()
		if first == nil {
			first = current
		}
		lag = lagBehind(held, first, current)
		return len(lag) == 0, nil
	})
	return lag, timeout
}

func heldDatabases(now serving.Cluster, directors []string) (held []heldDatabase) {
	for _, director := range directors {
		s := now[director]
		if s == nil {
			continue
		}

		for instance, v := range s.VRRPInstances {
			if v.Status.State != spec.InstanceActive {
				continue
			}
			for _, script := range serving.WritableTrackers(s, v.Spec) {
				held = append(held, heldDatabase{director, instance, script})
			}
		}
	}
	return held
}

// lagBehind compares the latest positions with the holders' first ones, because their later writes never end.
func lagBehind(held []heldDatabase, first, latest map[string]*spec.Status) rules.Lag {
	lag := rules.Lag{}
	for _, db := range held {
		if first[db.director] == nil {
			continue
		}

		written := first[db.director].CheckScripts[db.script].Progress
		for director, status := range latest {
			trails, _ := status.CheckScripts[db.script].Progress.Trails(written)
			if !trails || director == db.director {
				continue
			}

			if lag[db.instance] == nil {
				lag[db.instance] = map[string]string{}
			}
			lag[db.instance][director] = "its database has not applied the earlier writes yet"
		}
	}
	return lag
}
