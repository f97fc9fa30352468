package vrrp_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func withVirtualMAC(priority int) map[string]spec.VRRPInstance {
	v := steady(priority)
	v.VirtualMAC = true
	return web(v)
}

func TestEngine_TheFirstAdvertOfAPlannedMoveWaitsForTheVirtualMAC(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		partners          int
		silent            bool
		preparation, want time.Duration
	}{
		"pair":             {partners: 1, preparation: 100 * time.Millisecond, want: 100 * time.Millisecond},
		"slow successor":   {partners: 1, preparation: 2 * time.Second, want: 250 * time.Millisecond},
		"third director":   {partners: 2, preparation: 100 * time.Millisecond},
		"lost predecessor": {partners: 1, silent: true, preparation: 100 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			network, acquiring := vrrp.NewMemoryNetwork(), make(chan time.Time, 1)
			first := network.Host("d1")
			d1 := start(t, first, "192.0.2.11/24", &link.MemoryLedger{})
			d2 := start(t, network.Host("d2"), "192.0.2.12/24", &link.MemoryLedger{}, func(c *vrrp.Config) {
				c.PartnerCount = func() int { return test.partners }
				c.OnAcquiring = func([]vrrp.Move) {
					acquiring <- time.Now()
					time.Sleep(test.preparation)
				}
			})
			d1.set(withVirtualMAC(150))
			d2.set(withVirtualMAC(100))
			time.Sleep(time.Minute)

			if test.silent {
				first.Stall(10 * time.Second)
			} else {
				go d1.stop()
			}

			began := <-acquiring
			eventually(t, "d2 advertises", func() bool { return d2.status().AdvertsSent > 0 })
			if got := time.Since(began); (got - test.want).Abs() > 2*time.Millisecond {
				t.Errorf("%s: the first advert took %s, want %s", name, got, test.want)
			}

			time.Sleep(500 * time.Millisecond)
			if sent := d2.status().AdvertsSent; (sent > 1) == test.silent {
				t.Errorf("%s: %d adverts within the first interval, want repetitions only in a planned move", name, sent)
			}
			time.Sleep(time.Minute)
		})
	}
}

// switchedNetwork records which host has last sent from a virtual MAC, as a switch does.
type switchedNetwork struct {
	*vrrp.MemoryNetwork
	learned *atomic.Pointer[switchedNetwork]
	moves   *atomic.Int32
}

type switchedConn struct {
	vrrp.Conn
	host *switchedNetwork
}

func (n *switchedNetwork) OpenVirtual(l spec.VirtualLink, parent, index int, family spec.Family, on vrrp.Conn) (vrrp.Conn, error) {
	conn, err := n.MemoryNetwork.OpenVirtual(l, parent, index, family, on)
	return switchedConn{conn, n}, err
}

func (c switchedConn) Send(datagram []byte) error {
	if before := c.host.learned.Swap(c.host); before != nil && before != c.host {
		c.host.moves.Add(1)
	}
	return c.Conn.Send(datagram)
}

func TestEngine_APreemptionMovesTheVirtualMACOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var learned atomic.Pointer[switchedNetwork]
		var moves atomic.Int32
		network := vrrp.NewMemoryNetwork()

		for i, address := range []string{"192.0.2.11/24", "192.0.2.12/24"} {
			start(t, &switchedNetwork{network, &learned, &moves}, address, &link.MemoryLedger{}).set(withVirtualMAC(100 + i))
			time.Sleep(time.Minute)
		}
		if got := moves.Load(); got != 1 {
			t.Errorf("the virtual MAC has moved %d times, want once", got)
		}
	})
}
