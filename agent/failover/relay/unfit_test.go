package relay

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestUnfitBackupTakesOnlyVacantVIPs(t *testing.T) {
	t.Parallel()
	for name, f := range map[string]faults{
		"broken API":    {apiErr: errBroken},
		"no credential": {apiErr: peers.ErrNoAccess},
		"hanging API":   {delay: time.Hour},
		"lossy network": {apiErr: errBroken, lossyARP: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onPair(t, func(t *testing.T, d1, d2 *director) {
				d2.instance.TrackScripts = map[string]spec.Track{"proxy": {Weight: -253, ReplacesFault: true}}
				d2.apply(t)
				d2.faults.Store(&f)
				d1.setVersion(t, spec.VRRPv2)

				if wantHolder(t, 5*time.Minute, d1); d2.status().BecameActive > 0 {
					t.Fatal("it has taken the VIPs of a working director")
				}

				dead := f
				dead.cut = "eth0"
				d2.faults.Store(&dead)
				if time.Sleep(6 * time.Second); d2.status().State != spec.InstanceActive {
					t.Error("it leaves the VIPs vacant")
				}
			})
		})
	}
}
