package model

import (
	"context"
	"math"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// changeRoles runs a fault of the databases. Afterward there is one writable database again, which may be another one.
func (r *runner) changeRoles(ctx context.Context, f edit.Fault) error {
	databases, err := r.site.Databases()
	if err != nil {
		return err
	}

	target := f.Target - 1
	if target == r.primary {
		target = (target + 1) % len(r.directors)
	}
	former, replica := r.directors[r.primary], r.directors[target]

	switch f.Kind {
	case edit.RestartsEmpty:
		databases.RestartEmpty(replica.name)
		time.Sleep(f.Lasts)
		databases.Demote(replica.name)
		return nil

	case edit.Switchover:
		databases.Demote(former.name)
		time.Sleep(f.Lasts)
		databases.Promote(replica.name)

	case edit.Promote:
		databases.Promote(replica.name)
		time.Sleep(f.Lasts)

	case edit.BootsWritable:
		former.down.Store(true)
		if err := former.Crash(); err != nil {
			return err
		}
		databases.Promote(replica.name)

		time.Sleep(bootTime)
		err = former.boot(ctx)
		time.Sleep(f.Lasts)
	}

	databases.Demote(former.name)
	r.primary = target
	return err
}

// bootTime is how long a former primary stays off.
const bootTime = 15 * time.Second

// hasReplica reports whether a director's database is a replica between the steps.
func (r *runner) hasReplica(d *node) bool {
	return r.topology.HasDatabases() && d != r.directors[r.primary]
}

// replicaEpisodes describes each database that is a replica throughout the step as a service that is down.
func (r *runner) replicaEpisodes() (all []episode) {
	const forever = math.MaxInt64 / 4 // leaves room for sums

	for i, d := range r.directors {
		if r.hasReplica(d) && !r.step.Has(edit.RoleChanges...) {
			all = append(all, episode{edit.Fault{Kind: edit.ProxyDies, Target: i + 1}, period{-forever, forever}})
		}
	}
	return all
}
