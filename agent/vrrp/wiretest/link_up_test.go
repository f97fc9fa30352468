package wiretest

import (
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// A switch port that has just come up forwards nothing for a while. A router behind it receives no adverts, but must not
// become active for that reason.
func TestWire_WaitsUntilTheSwitchForwards(t *testing.T) {
	t.Parallel()
	for name, family := range map[string]func(*spec.VRRPInstance){"IPv4": inIPv4, "IPv6": inIPv6} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			active, backup := pairOf(t, lab.Start(t), family)
			if err := backup.host.Cut(); err != nil {
				t.Fatal(err)
			}
			lab.Eventually(t, "the backup has no carrier", func() bool { return backup.is(spec.InstanceFault) })
			if err := backup.host.PlugIn(); err != nil {
				t.Fatal(err)
			}
			lab.Eventually(t, "it waits", func() bool { return strings.Contains(backup.status().Reason, "receives no traffic from other hosts") })
			time.Sleep(6 * interval) // after which it would be active
			if err := backup.host.Restore(); err != nil {
				t.Fatal(err)
			}
			lab.Eventually(t, "it is a backup", func() bool { return backup.status().State == spec.InstanceBackup })
			if s := backup.status(); s.BecameActive != 0 {
				t.Errorf("it was active beside another one: %+v", s)
			}
			if s := active.status(); s.State != spec.InstanceActive || s.BecameActive != 1 {
				t.Errorf("the other one left its role: %+v", s)
			}
		})
	}
}

func TestWire_IsActiveOnASilentNetwork(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
	d.set(web(instance(150)))
	lab.Eventually(t, "it is active", func() bool { return d.is(spec.InstanceActive) })
	if err := d.host.Cut(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "it has no carrier", func() bool { return d.is(spec.InstanceFault) })
	if err := d.host.Restore(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "it waits", func() bool { return strings.Contains(d.status().Reason, "receives no traffic from other hosts") })
	n.Host(t, "client", "192.0.2.1/24") // its duplicate address detection provides a frame
	lab.Eventually(t, "a client was heard", func() bool { return d.is(spec.InstanceActive) })
}
