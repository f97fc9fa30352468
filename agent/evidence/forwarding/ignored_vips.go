package forwarding

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// quickKnockTimeout is short, because an apply waits for it, and its servers need not exist yet.
const quickKnockTimeout = 400 * time.Millisecond

// IgnoredVIPs returns the problem of each real server that responds promptly on its own address, but does not serve its VIP.
// Desired must have only a few servers, none of which uses nat.
// Like Unanswered, it completes no handshake.
func (d Director) IgnoredVIPs(ctx context.Context) (all spec.Warnings) {
	var prober vipprobe.Prober
	defer prober.Close()

	probes := withoutDuplicates(d.plannedProbes(func(netip.AddrPort) []netip.Addr { return nil }))
	var running sync.WaitGroup
	for i := range probes {
		running.Go(func() {
			knocking, cancel := context.WithTimeout(ctx, quickKnockTimeout)
			defer cancel()

			if probes[i].knock(knocking, &prober); probes[i].Alive {
				_ = probes[i].probe(ctx, &prober) // a probe that was not sent finds no problem
			}
		})
	}
	running.Wait()

	for _, a := range probes {
		// A refused TCP connection shows only that the server has the VIP, unless the service uses TCP.
		a.listens = a.listens && d.Desired.VirtualServers[a.Key.VirtualServer].Protocol == spec.TCP

		if problem, found := d.vipProblem(a); found {
			all = append(all, problem)
		}
	}
	return all
}
