package defaultroute

import (
	"net/netip"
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

func noVIPs() []netip.Addr { return nil }

func reads(route spec.DefaultRoute) func([]netip.Addr, spec.DefaultRoutes) (spec.DefaultRoutes, error) {
	return func([]netip.Addr, spec.DefaultRoutes) (spec.DefaultRoutes, error) {
		return spec.DefaultRoutes{spec.IPv6: route}, nil
	}
}

func TestOnlyALastingLossOfCarrierCounts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		works := spec.DefaultRoute{State: spec.DefaultRoutePresent, Interface: "eth1"}
		unplugged := spec.DefaultRoute{State: spec.DefaultRouteAbsent, Interface: "eth1", NoCarrier: true}
		lost := spec.DefaultRoute{State: spec.DefaultRouteLost, Interface: "eth1", NoCarrier: true}
		tracker := &Tracker{Ledger: &ledger{}, VIPs: noVIPs, Changed: func() {}}

		for i, step := range []struct{ kernel, want spec.DefaultRoute }{
			{unplugged, works}, {unplugged, works}, {unplugged, lost}, // from the start
			{works, works}, {unplugged, works}, {unplugged, works}, {works, works}, // a flap
			{unplugged, works}, {unplugged, works}, {unplugged, lost},
		} {
			tracker.Read = reads(step.kernel)
			tracker.Observe()
			if got := tracker.Routes()[spec.IPv6]; got != step.want {
				t.Errorf("step %d: %+v, want %+v", i, got, step.want)
			}
			time.Sleep(3 * time.Second)
		}
	})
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
				tracker = &Tracker{Boot: step.startsInBoot, Ledger: &stored, VIPs: noVIPs, Changed: func() {}}
			}
			tracker.Read = reads(spec.DefaultRoute{State: step.kernel})
			tracker.Observe()
			if got := tracker.Routes()[spec.IPv6].State; got != step.want {
				t.Errorf("step %d: %s, want %s", i, got, step.want)
			}
			time.Sleep(lostAfter)
		}
	})
}
