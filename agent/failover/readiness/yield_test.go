package readiness

import (
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyAWorkingDatabaseWaitsForItsLagBeforeAYield(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		holder          profile
		database, waits bool
	}{
		"it is outdated":     {profile{"stale"}, true, true},
		"it has no database": {profile{"stale"}, false, false},
		"it needs a rescue":  {profile{"stale", "stopped"}, true, false},
		"it stays":           {nil, true, false},
	} {
		cluster := clusterOf([]int{150, 100}, c.holder, nil)
		if c.database {
			for _, s := range cluster {
				ofDatabase(spec.RoleWritable, spec.ReplicaRunning)(s)
			}
		}

		got := factsOf(cluster, "d1").unhurried(map[spec.Subject]time.Duration{web: 0})
		if slices.Contains(got, "web") != c.waits {
			t.Errorf("%s: the lag is measured for %v", name, got)
		}
	}
}
