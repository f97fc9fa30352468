package connsync

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

func TestCurrentFindsAServerThatWasAddedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads, exists := 0, false
		lookup := current(func() Servers {
			reads++
			known := exists
			return func(byte, netip.AddrPort, netip.AddrPort) (Destination, bool) { return Destination{}, known }
		})
		finds := func() bool {
			_, found := lookup(0, netip.AddrPort{}, netip.AddrPort{})
			return found
		}
		if exists = true; finds() || reads != 1 {
			t.Errorf("an immediate miss led to %d reads, want 1", reads)
		}
		for range 2 {
			if time.Sleep(time.Second); !finds() || reads != 2 {
				t.Errorf("the server was not found with 2 reads, but there were %d", reads)
			}
		}
	})
}
