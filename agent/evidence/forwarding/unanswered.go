package forwarding

import (
	"context"
	"net/netip"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Unanswered sends the real servers of one virtual server a SYN the way IPVS would, with nat from some clients. It returns the
// problems of those that fail. Unlike Unforwardable, it completes no handshake, because MariaDB blocks a host that abandons many.
func (d Director) Unanswered(ctx context.Context, clients []netip.Addr) map[netip.AddrPort]spec.Warning {
	planned := d.plannedProbes(func(netip.AddrPort) []netip.Addr { return clients })

	var prober vipprobe.Prober
	defer prober.Close()

	var probes sync.WaitGroup
	for i := range planned {
		probes.Go(func() {
			if a := &planned[i]; a.probe(ctx, &prober) == nil && (a.Refused || !a.Answered) {
				a.knock(ctx, &prober)
			}
		})
	}
	probes.Wait()

	problems := map[netip.AddrPort]spec.Warning{}
	for _, a := range planned {
		if w, found := d.forwardingProblem(a); found {
			problems[a.Key.Address] = w
		}
	}
	return problems
}
