package probe

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

func TestOnlyThePoolerOfAPrimaryMayQueueTheCheck(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		logsIn bool
		role   spec.DatabaseRole
		want   string
	}{
		"exhausted pool":  {true, spec.RolePrimary, "full"},
		"frozen pooler":   {false, spec.RolePrimary, "fails"},
		"one of a number": {true, spec.RoleWritable, "fails"},
	} {
		synctest.Test(t, func(t *testing.T) {
			check := ServerCheck{Server: key(one), PostgreSQL: &spec.DatabaseCheck{User: "lvs", Role: c.role}}
			if got := outcomeOf(t, Network{Dial: probetest.SilentPooler(c.logsIn).Dial}, check); got != c.want {
				t.Errorf("%s: %s, want %s", name, got, c.want)
			}
			time.Sleep(time.Minute) // the driver closes in the background
		})
	}
}
