package forwarding

import (
	"context"
	"fmt"
	"net/netip"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Unanswered sends the real servers of one virtual server a SYN the way IPVS would, with nat from some clients. It returns the
// problems of those that fail. Unlike Unforwardable, it completes no handshake, because MariaDB blocks a host that abandons many.
// It needs Desired and the interfaces in Status.Facts.
func Unanswered(ctx context.Context, d *Director, clients []netip.Addr) map[netip.AddrPort]spec.Warning {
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
			problems[a.key.Address] = w
		}
	}
	return problems
}

// knock is dial without a complete handshake.
func (a *serverProbe) knock(ctx context.Context, prober *vipprobe.Prober) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	// A server that cannot be probed does not count as alive.
	result, _ := prober.Send(ctx, vipprobe.Request{Server: a.Server, To: netip.AddrPortFrom(a.Server, a.To.Port()), Virtual: a.Virtual})
	a.alive, a.listens = result.Answered, result.Answered && !result.Refused
}

// forwardingProblem also covers what doctor leaves to the health checks: a closed port, and a server that is down.
func (d *Director) forwardingProblem(a serverProbe) (_ spec.Warning, found bool) {
	w := spec.Warning{Object: spec.KindRealServer.Named(a.key.String())}
	hasOnePort := d.Desired.VirtualServers[a.key.VirtualServer].Port != 0

	// Behind a masquerade, the refusal of a probe from a client's address does not return.
	refusesDirector := a.method == spec.NAT && a.alive && hasOnePort
	isClosed := (a.Refused || refusesDirector) && !a.listens

	switch {
	case a.unreachable:
		w.Reason, w.Message = spec.ReasonServerSilent, "the server, or the router to it, does not respond to ARP or NDP"
		w.Fix = "start the server or correct its address, and give the virtual server a health check"
	case !a.sent, a.Answered && !a.Refused, a.Refused && !hasOnePort:
		return spec.Warning{}, false
	case isClosed:
		w.Reason, w.Message = spec.ReasonServerRefuses, fmt.Sprintf("the server refuses connections to port %d", a.To.Port())
		w.Fix = "start the service or correct the port, and have a health check test that port"
	case a.method == spec.NAT:
		return routeProblem(a)
	case !a.alive && !a.Router.IsValid():
		w.Reason = spec.ReasonServerSilent
		w.Message = fmt.Sprintf("the server responds neither on the VIP %s nor on its own address", a.To.Addr())
		w.Fix = fmt.Sprintf("check that it has the VIP, and that its firewall allows port %d", a.To.Port())
	default:
		return d.vipProblem(a)
	}
	return w, true
}
