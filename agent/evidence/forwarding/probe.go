package forwarding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	probeAttempts = 3
	probeTimeout  = 500 * time.Millisecond
	// dialTimeout survives a lost packet: the kernel repeats a SYN or an address resolution after 1 s.
	dialTimeout = 2500 * time.Millisecond
	maxDials    = 64
	maxProbes   = 512
	// anyPort is the port to probe for an all-ports service. A reset counts as a response.
	anyPort = 80
)

// Probe is a real server's response to a SYN that reaches it as a client's does, by the forwarding method of IPVS.
type Probe struct {
	vipprobe.Request
	vipprobe.Result
	Key    spec.ServerKey
	Method spec.ForwardingMethod
	// translated means that the only client is the source NAT address.
	translated bool
	// clients are the sources of the SYNs with NAT, where the route back depends on the client.
	clients []netip.Addr
	// Alive means that the server responds on its own address, and listens that it accepts connections there.
	Alive, listens bool
	// sent means that the SYN was sent, and unreachable that its next hop could not be resolved.
	sent, unreachable bool
}

// ProbeServers sends a SYN to each real server that can be probed and responds on its own address. With nat, it comes from
// recent clients. notClients returns the addresses of the other directors: their test connections are in the table too, and the
// route back to them shows nothing about that to the clients. It is called only if clients are needed.
func (d Director) ProbeServers(ctx context.Context, notClients func() []netip.Addr) ([]Probe, error) {
	clients := sync.OnceValue(func() map[netip.AddrPort][]netip.Addr {
		return d.natClients(notClients())
	})
	all := withoutDuplicates(d.plannedProbes(func(service netip.AddrPort) []netip.Addr { return clients()[service] }))

	var prober vipprobe.Prober
	defer prober.Close()

	var dials, probes errgroup.Group
	dials.SetLimit(maxDials)
	probes.SetLimit(maxProbes)
	for i := range all {
		dials.Go(func() error {
			all[i].dial(ctx)
			if all[i].Alive {
				probes.Go(func() error { return all[i].probe(ctx, &prober) })
			}
			return nil
		})
	}

	err := errors.Join(dials.Wait(), probes.Wait())
	return all, cmp.Or(ctx.Err(), err)
}

// plannedProbes returns sorted probes for the real servers that pass their checks, or may fail them for lack of the VIP. It
// skips NAT services without clients, and firewall marks, whose addresses are not known.
func (d Director) plannedProbes(clientsOf func(service netip.AddrPort) []netip.Addr) (all []Probe) {
	own := d.ownAddresses()
	virtual := d.Desired.InstanceVIPs()

	for key, v := range d.Desired.RealServers.All() {
		service := d.Desired.VirtualServers[key.VirtualServer]
		status, known := d.Health[key.VirtualServer].RealServers[key.Address.String()]
		method := v.Method(&service)
		_, local := own[key.Address.Addr()]
		failsForOtherReason := known && !status.Healthy && service.VIPPath(v) == (spec.VIPPath{})
		if service.FirewallMark != 0 || local || failsForOtherReason {
			continue
		}

		port := cmp.Or(uint16(service.Port), key.Address.Port(), anyPort)
		a := Probe{
			Key:    key,
			Method: method,
			Request: vipprobe.Request{
				Server:  key.Address.Addr(),
				To:      netip.AddrPortFrom(service.Address, port),
				Virtual: virtual,
			},
		}
		if method == spec.Tunnel {
			a.Tunnel = v.TunnelOptions(&service)
		}

		if method == spec.NAT {
			a.To = netip.AddrPortFrom(key.Address.Addr(), cmp.Or(key.Address.Port(), port))
			if source := service.SourceAddress(); !source.IsValid() {
				a.clients = clientsOf(netip.AddrPortFrom(service.Address, uint16(service.Port)))
			} else if _, hasSource := own[source]; hasSource {
				a.clients = []netip.Addr{source}
				a.translated = true
			}
			if len(a.clients) == 0 {
				continue
			}
		}
		all = append(all, a)
	}

	slices.SortFunc(all, func(a, b Probe) int { return a.Key.Compare(b.Key) })
	return all
}

// withoutDuplicates keeps one probe for each server and destination. Services over TCP and UDP may share an address and a
// port, and their server would reject a second SYN for one connection.
func withoutDuplicates(all []Probe) []Probe {
	type target struct {
		server netip.Addr
		at     netip.AddrPort
	}

	seen := map[target]bool{}
	return slices.DeleteFunc(all, func(a Probe) bool {
		t := target{a.Key.Address.Addr(), a.To}
		duplicate := seen[t]
		seen[t] = true
		return duplicate
	})
}

// dial checks whether the server responds on its own address.
func (a *Probe) dial(ctx context.Context) {
	dialer := net.Dialer{Timeout: dialTimeout}
	conn, err := dialer.DialContext(ctx, "tcp", netip.AddrPortFrom(a.Server, a.To.Port()).String())
	if err == nil {
		_ = conn.Close()
	}
	a.listens = err == nil
	a.Alive = err == nil || errors.Is(err, syscall.ECONNREFUSED)
}

// knock is dial without a complete handshake.
func (a *Probe) knock(ctx context.Context, prober *vipprobe.Prober) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	// A server that cannot be probed does not count as alive.
	result, _ := prober.Send(ctx, vipprobe.Request{Server: a.Server, To: netip.AddrPortFrom(a.Server, a.To.Port()), Virtual: a.Virtual})
	a.Alive, a.listens = result.Answered, result.Answered && !result.Refused
}

// probe sends the SYN, with NAT from one client after another, until the server responds.
func (a *Probe) probe(ctx context.Context, prober *vipprobe.Prober) (err error) {
	for attempt := 0; attempt < probeAttempts && err == nil && !a.Answered; attempt++ {
		if a.clients != nil {
			a.Client = a.clients[attempt%len(a.clients)]
		}
		waiting, cancel := context.WithTimeout(ctx, probeTimeout)
		a.Result, err = prober.Send(waiting, a.Request)
		cancel()
	}

	a.sent, a.unreachable = err == nil, errors.Is(err, syscall.EHOSTUNREACH)
	if a.sent || a.unreachable || errors.Is(err, vipprobe.ErrNoSource) {
		return nil
	}
	if errors.Is(err, syscall.EPERM) {
		err = fmt.Errorf("%w; probes require CAP_NET_RAW", err)
	}
	return fmt.Errorf("probe real server %s at %s: %w", a.Key, a.To, err)
}
