package defaultroute

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type ledger []Record

func (l *ledger) Entries() ([]Record, error) { return *l, nil }

func (l *ledger) Set(all ...Record) error {
	*l = all
	return nil
}

func TestALossOutlastsARestartButNoReboot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const present, absent, lost = spec.DefaultRoutePresent, spec.DefaultRouteAbsent, spec.DefaultRouteLost
		var stored ledger
		var tracker *Tracker

		for i, step := range []struct {
			startsInBoot string
			kernel, want spec.DefaultRouteState
		}{
			{"first", absent, absent}, {"", present, present},
			{"", absent, present}, {"", present, present}, // a short gap
			{"", absent, present}, {"", absent, lost},
			{"first", absent, present}, {"", absent, lost},
			{"second", absent, absent}, {"", absent, absent},
		} {
			if step.startsInBoot != "" {
				tracker = &Tracker{Boot: step.startsInBoot, Ledger: &stored, Changed: func() {}}
			}
			tracker.Read = func() (spec.DefaultRoutes, error) { return spec.DefaultRoutes{spec.IPv6: {State: step.kernel}}, nil }
			tracker.Observe()
			if got := tracker.Routes()[spec.IPv6].State; got != step.want {
				t.Errorf("step %d: %s, want %s", i, got, step.want)
			}
			time.Sleep(lostAfter)
		}
	})
}
