package system

import (
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestLocalClientsAreSurveyedLessOftenIfThatIsSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vip, other := netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("192.0.2.101")
		var surveys, changes atomic.Int32
		c := &LocalClients{Changed: func() { changes.Add(1) }, Survey: func() ([]netip.Addr, error) {
			surveys.Add(1)
			time.Sleep(10 * time.Millisecond)
			return []netip.Addr{vip}, nil
		}}

		for range 30 {
			c.UseAny(nil)
			time.Sleep(time.Second)
		}
		if !c.UseAny([]netip.Addr{other, vip}) || c.UseAny([]netip.Addr{other}) {
			t.Error("the clients are not on the VIP alone")
		}
		if surveys.Load() != 2 || changes.Load() != 1 {
			t.Errorf("there were %d surveys and %d changes", surveys.Load(), changes.Load())
		}
	})
}
