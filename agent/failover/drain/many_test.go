package drain

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// busyKernel has so many connections that listing them is slow.
type busyKernel struct {
	detour.Network
	prepared, listed, forwarding int
}

func (k *busyKernel) Prepare(string, detour.Forwarding) {
	time.Sleep(5 * time.Millisecond)
	k.prepared++
}

func (k *busyKernel) Forward(string, detour.Forwarding) error {
	k.forwarding++
	if k.forwarding > k.listed {
		time.Sleep(100 * time.Millisecond)
		k.listed = k.prepared
	}
	return nil
}

func TestATakeoverOfManyInstancesForwardsAllInTime(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		instances := map[string]spec.VRRPInstance{}
		var moves []Move
		for i := range 200 {
			v := c.web
			v.VirtualRouterID = i + 1
			v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix(fmt.Sprintf("192.0.2.%d/24", 20+i))}
			instances[fmt.Sprint("web", i)] = v
			moves = append(moves, Move{Router: idOf(v), Peer: c.a.source})
		}

		kernel := &busyKernel{}
		config := c.b.config
		config.Kernel = kernel
		successor := New(config)
		successor.SetInstances(instances)

		began := time.Now()
		successor.Acquiring(moves)
		if took := time.Since(began); kernel.forwarding != len(moves) || took > acquireTime(len(moves)) {
			c.Errorf("%d of %d instances forward after %s", kernel.forwarding, len(moves), took)
		}
	})
}

func TestTheSuccessorWaitsForASlowRelease(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		c.b.acquire(c.a.source)
		sleep(3 * settleTime)
		c.wantPath("ba")

		c.a.leave(c.b.source)
		sleep(3 * settleTime)
		c.wantPath("ba")
		c.a.want(spec.VIPDraining, 0, "")
	})
}

func TestTheFormerHolderWaitsForASlowTakeover(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		c.with(func() { c.holder = c.b })
		c.a.leave(c.b.source)
		sleep(2 * settleTime)

		c.b.acquire(c.a.source)
		sleep(comebackTime)
		c.wantPath("ba")
		c.a.want(spec.VIPDraining, 0, "")
	})
}
