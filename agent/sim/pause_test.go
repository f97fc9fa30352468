package sim

import (
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// connectEvery opens connections until the returned function is called, which uses all of them.
func (c *cluster) connectEvery(interval time.Duration) (expectIntact func()) {
	var clients sync.WaitGroup
	done := make(chan struct{})

	clients.Go(func() {
		for port := uint16(40000); ; port++ {
			clients.Go(func() {
				opened, err := c.Connect(port, netip.AddrPortFrom(clusterVIP, 80))
				if err != nil {
					if !isDropped(err) { // the simulated client gives up sooner than a real one
						c.t.Errorf("the connection from port %d failed: %v", port, err)
					}
					return
				}

				// A client speaks at once, and again at the end.
				if open := opened.(*connection); c.use("new", open) {
					<-done
					c.use("newer", open)
				}
			})

			select {
			case <-done:
				return
			case <-time.After(interval):
			}
		}
	})

	return func() {
		close(done)
		clients.Wait()
	}
}

func TestPausedDirectorBreaksNoConnection(t *testing.T) {
	// With adverts every 500 ms, a takeover needs a pause of 1.3 to 1.8 s.
	const ms = time.Millisecond
	lengths := []time.Duration{1000 * ms, 1400 * ms, 1450 * ms, 1500 * ms, 1550 * ms, 1600 * ms, 1800 * ms, 2000 * ms, 2500 * ms, 4000 * ms, 30000 * ms}

	for name, additions := range map[string][]addition{
		"pair": nil, "multicast": {settings(multicastSync)}, "persistence": {persistent}, "trio": {thirdMember},
	} {
		for _, length := range lengths {
			t.Run(fmt.Sprint(name, "/", length), func(t *testing.T) {
				if additions != nil || length != 1800*ms {
					testmark.Long(t)
				}

				withSynced(t, additions, func(c *cluster) {
					defer c.startClients(clusterVIP, 30000).expectIntact()
					defer c.connectEvery(100 * ms)()

					c.d1.pause(length)
					time.Sleep(time.Second)
					moved := c.holder() == "d2"
					if mustMove, mustStay := length >= 1800*ms, length < 1300*ms; moved && mustStay || !moved && mustMove {
						t.Errorf("%s is active after the pause", c.holder())
					}

					c.awaitHolder(c.d1)
					time.Sleep(time.Second)
					if reason := c.status(c.d1).VRRPInstances["web"].Terms[0].Reason; moved != strings.Contains(reason, "was silent for") {
						t.Errorf("the VIP has moved: %t, and the reason is %q", moved, reason)
					}
				})
			})
		}
	}
}

func TestWokenDirectorWaitsForTheStreamsToReopen(t *testing.T) {
	for name, fault := range map[string]edit.FaultKind{"its own": edit.CannotRead, "the successor's": edit.Unreadable} {
		t.Run(name, func(t *testing.T) {
			withSynced(t, nil, func(c *cluster) {
				defer c.connectEvery(500 * time.Millisecond)()

				c.must(c.d1.SetFault(fault, true))
				c.d1.pause(6 * time.Second)
				time.Sleep(7 * time.Second)
				c.expectHolder("d2")

				c.must(c.d1.SetFault(fault, false))
				c.awaitHolder(c.d1)
			})
		})
	}
}

func TestDirectorsThatPauseTogetherKeepTheVIP(t *testing.T) {
	withSynced(t, nil, func(c *cluster) {
		defer c.startClients(clusterVIP, 30000).expectIntact()

		var both sync.WaitGroup
		both.Go(func() { c.d1.pause(2500 * time.Millisecond) })
		both.Go(func() { c.d2.pause(2500 * time.Millisecond) })
		both.Wait()

		for range 1500 {
			if time.Sleep(10 * time.Millisecond); c.holder() == "none" {
				t.Fatal("no director has the VIP")
			}
		}
		c.expectHolder("d1")
	})
}
