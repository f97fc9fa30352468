package balance

import (
	"log/slog"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func recommendedPool() spec.Desired {
	return poolOf("pp", func(v *spec.VirtualServer) { v.Recommended, v.DrainTimeout = true, spec.DefaultDrainTimeout })
}

func TestEveryPauseIsCountedButFewAreEvents(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		for _, results := range []string{"++", "+z", "++", "+z", "++", "+z"} {
			d.setEvidence(results)
			d.Set(recommendedPool())
			d.describePool(2)
		}

		status, _ := d.ServiceStatus("web")
		if got := status.RealServers[poolServer(1)]; !got.Healthy || got.Paused != "connection refused" || got.Pauses != 3 {
			t.Errorf("the server has %+v", got)
		}

		time.Sleep(2 * pauseEventGap)
		var reasons []string
		for _, e := range d.events.Since(time.Time{}, spec.EventServerPaused) {
			reasons = append(reasons, e.Reason)
		}
		want := []string{"2 times since the last event, the latest because: connection refused", "connection refused"} // the newest first
		if diff := cmp.Diff(want, reasons); diff != "" {
			t.Errorf("events (-want +got):\n%s", diff)
		}
	})
}

func TestGoneServerLeavesTheTableOnlyIfThatResetsItsClients(t *testing.T) {
	t.Parallel()
	server := netip.MustParseAddrPort(poolServer(1))

	for name, tt := range map[string]struct {
		health           spec.Health
		expires, isReset bool
	}{"unhealthy": {spec.Unhealthy, true, true}, "without the sysctl": {spec.Unhealthy, false, false}, "healthy again": {spec.Healthy, true, false}} {
		var verdict Verdict
		var reset []netip.AddrPort
		checks := &fakeChecks{results: map[string]spec.Health{poolServer(0): spec.Healthy, poolServer(1): spec.Healthy}}

		c := Standalone(ipvs.NewFake(), checks, &ledger{}, slog.New(slog.DiscardHandler))
		c.EndsConnections = func() bool { return tt.expires }
		c.Verdicts = func(string) map[netip.AddrPort]Verdict { return map[netip.AddrPort]Verdict{server: verdict} }
		c.PrepareReset = func(removals []ipvs.Op) func() { return func() { reset = append(reset, removals[0].Server) } }
		b := New(c)
		b.SetDesired(recommendedPool())

		for _, isGone := range []bool{false, true, false} {
			verdict.Gone = isGone
			if err := b.Sync(t.Context()); err != nil {
				t.Fatal(err)
			}
			checks.set(poolServer(1), tt.health)
		}

		if isReset := slices.Equal(reset, []netip.AddrPort{server}); isReset != tt.isReset {
			t.Errorf("%s: the clients of %s were reset", name, reset)
		}
		if _, isBack := b.observed.table[KeyOf(recommendedPool().VirtualServers["web"])].Destinations[server]; !isBack {
			t.Errorf("%s: the server has not returned to the table", name)
		}
	}
}
