package reach

import (
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// asGateways gives both directors an excluded address on eth1.
func asGateways(trackers map[string]spec.Track) func(*pair) {
	return func(p *pair) {
		for _, d := range []*director{p.a, p.b} {
			d.watcher.SetInstances(map[string]spec.VRRPInstance{"web": {
				Interface: "eth0", VirtualAddresses: []netip.Prefix{vip}, YieldOn: []string{spec.YieldOnNetwork}, TrackInterfaces: trackers,
				IsGateway:         true,
				ExcludedAddresses: []spec.ExcludedAddress{{Address: netip.MustParsePrefix("10.0.0.1/24"), Interface: "eth1"}},
			}})
		}
	}
}

func TestGatewayWithoutItsInnerLinkIsCutOff(t *testing.T) {
	onPair(t, asGateways(nil), func(t *testing.T, p *pair) {
		p.a.downLink = "eth1"
		p.pass(5 * time.Second)
		if n := p.a.network(); n.Reason != spec.ReasonCutOff || !n.IsReachedBy("b") {
			t.Fatalf("%+v", n)
		}

		p.a.downLink = ""
		p.pass(idleInterval)
		wantReason(t, p.a, "")
	})

	startsWithout := func(p *pair) { asGateways(nil)(p); p.b.downLink = "eth1" }
	onPair(t, startsWithout, func(t *testing.T, p *pair) { wantReason(t, p.b, spec.ReasonCutOff) })
}

func TestOtherLinksThatAreDownMoveNothing(t *testing.T) {
	both := func(p *pair) { p.a.downLink, p.b.downLink = "eth1", "eth1" }

	for name, tt := range map[string]struct {
		prepare, event func(*pair)
		reason         string
	}{
		"it fails everywhere": {asGateways(nil), both, spec.ReasonRouterDown},
		"it was never up":     {func(p *pair) { asGateways(nil)(p); both(p) }, both, ""},
		"a tracker decides":   {asGateways(map[string]spec.Track{"eth1": {Weight: -5}}), func(p *pair) { p.a.downLink = "eth1" }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			onPair(t, tt.prepare, func(t *testing.T, p *pair) {
				tt.event(p)
				p.pass(5 * time.Minute)

				wantReason(t, p.a, tt.reason)
				if p.a.moved || p.b.moved {
					t.Errorf("a moved: %t, b moved: %t", p.a.moved, p.b.moved)
				}
			})
		})
	}
}
