package manual

import (
	"log/slog"
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestRecordsFollowTheEngine(t *testing.T) {
	t.Parallel()
	instance := func(id int, group string) spec.VRRPInstance {
		vips := []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24")}
		return spec.VRRPInstance{Interface: "eth0", VirtualRouterID: id, SyncGroup: group, VirtualAddresses: vips}
	}
	instances := map[string]spec.VRRPInstance{"inside": instance(1, "g"), "outside": instance(2, "g"), "web": instance(3, "")}
	failedOver := map[string]bool{"inside": true, "outside": true, "web": true}

	f := &Failovers{
		Ledger:       store.LedgerOf[Record](store.InMemory(), "failovers"),
		Instances:    func() map[string]spec.VRRPInstance { return instances },
		IsFailedOver: func(name string) bool { return failedOver[name] },
		Log:          slog.New(slog.DiscardHandler),
	}
	want := func(when string, outside, web bool) {
		t.Helper()
		if f.Has(instance(2, "g")) != outside || f.Has(instance(3, "")) != web {
			t.Errorf("%s: want a record of outside: %t, of web: %t", when, outside, web)
		}
	}

	f.Begun("inside")
	want("after the group's failover", true, false)

	failedOver = map[string]bool{"web": true}
	f.TakeOver()
	want("after an upgrade", false, true)

	f.SetInstances(map[string]spec.VRRPInstance{"renamed": instance(3, "")})
	want("after a rename", false, true)

	f.SetInstances(nil)
	want("after a delete", false, false)
}
