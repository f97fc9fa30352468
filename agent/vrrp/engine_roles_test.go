package vrrp_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// roles records an engine's calls of Config.Roles.
type roles struct {
	mu       sync.Mutex
	reported []string
}

// noteRoles is vrrp.Config.Roles. It records whether the virtual address is present at that moment.
func (d *director) noteRoles(active map[string]bool) {
	d.roles.mu.Lock()
	defer d.roles.mu.Unlock()
	for name, is := range active {
		d.roles.reported = append(d.roles.reported, fmt.Sprintf("%s active=%t address=%t", name, is, d.hasVIP()))
	}
}

func (d *director) hasReported(want ...string) func() bool {
	return func() bool {
		d.roles.mu.Lock()
		defer d.roles.mu.Unlock()
		return slices.Equal(d.roles.reported, want)
	}
}

// Services that follow an instance have to be in place while clients are sent here.
func TestEngine_RolesAreReportedBeforeAddingAndAfterRemovingAddresses(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const backup, active = "web active=false address=false", "web active=true address=false"
		network := vrrp.NewMemoryNetwork()
		d1 := start(t, network, "192.0.2.11/24", &link.MemoryLedger{})
		d1.set(web(steady(150)))
		eventually(t, "d1 is active", d1.is(spec.InstanceActive))
		eventually(t, "d1 has told of it", d1.hasReported(backup, active))
		d2 := start(t, network, "192.0.2.12/24", &link.MemoryLedger{})
		d2.set(web(steady(100)))
		eventually(t, "d2 has told that it is a backup", d2.hasReported(backup))
		eventually(t, "d2 knows the active router", func() bool { return d2.status().ActiveRouter == "192.0.2.11" })

		if err := d1.engine.Failover(t.Context(), "web"); err != nil {
			t.Fatal(err)
		}
		eventually(t, "d1 has told that it is a backup again", d1.hasReported(backup, active, backup))
		eventually(t, "d2 has told that it is active", d2.hasReported(backup, active))
		d2.stop()
		if !d2.hasReported(backup, active, backup)() {
			t.Errorf("d2 told %q, and ended", d2.roles.reported)
		}
	})
}
