package bgp

import (
	"net/netip"
	"slices"
	"testing"
)

func replaceRoutes(kernel *[]netip.Addr, wanted []netip.Addr) (added []netip.Addr) {
	added = slices.DeleteFunc(slices.Clone(wanted), func(a netip.Addr) bool { return slices.Contains(*kernel, a) })
	*kernel = wanted
	return added
}

func TestOnlyARouteThatAnotherProgramRemovedIsReported(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		b.again()
		if slices.Contains(b.happened, "drift_repaired") {
			t.Errorf("adding the route counts as a repair: %q", b.happened)
		}

		b.local, b.happened = nil, nil
		b.again()
		if !slices.Equal(b.happened, []string{"drift_repaired"}) || !slices.Contains(b.local, vip) {
			t.Errorf("the events are %q, and the routes %v", b.happened, b.local)
		}
	})
}
