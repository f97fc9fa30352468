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

// serverProbe is a real server's response to a SYN that reaches it as a client's does, by the forwarding method of IPVS.
type serverProbe struct {
	vipprobe.Request
	vipprobe.Result
	key    spec.ServerKey
	method spec.ForwardingMethod
	// translated means that the only client is the source NAT address.
	translated bool
	// clients are the sources of the SYNs with NAT, where the route back depends on the client.
	clients []netip.Addr
	// alive means that the server responds on its own address, and listens that it accepts connections there.
	alive, listens bool
	// sent means that the SYN was sent, and unreachable that its next hop could not be resolved.
	sent, unreachable bool
}

// probeServers sends a SYN to each real server that can be probed and responds on its own address.
func (d *Director) probeServers(ctx context.Context) ([]serverProbe, error) {
	clients := sync.OnceValue(func() map[netip.AddrPort][]netip.Addr {
		return natClients(d.ownAddresses(), d.partnerAddresses(ctx), d.ownsConntrack)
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
			if all[i].alive {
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
func (d *Director) plannedProbes(clientsOf func(service netip.AddrPort) []netip.Addr) (all []serverProbe) {
	own := d.ownAddresses()
	virtual := d.Desired.InstanceVIPs()

	for key, v := range d.Desired.RealServers.All() {
		service := d.Desired.VirtualServers[key.VirtualServer]
		status, known := d.Status.VirtualServers[key.VirtualServer].RealServers[key.Address.String()]
		method := v.Method(&service)
		_, local := own[key.Address.Addr()]
		failsForOtherReason := known && !status.Healthy && service.VIPPath(v) == (spec.VIPPath{})
		if service.FirewallMark != 0 || local || failsForOtherReason {
			continue
		}

		port := cmp.Or(uint16(service.Port), key.Address.Port(), anyPort)
		a := serverProbe{
			key:    key,
			method: method,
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

	slices.SortFunc(all, func(a, b serverProbe) int { return a.key.Compare(b.key) })
	return all
}

// withoutDuplicates keeps one probe for each server and destination. Services over TCP and UDP may share an address and a
// port, and their server would reject a second SYN for one connection.
func withoutDuplicates(all []serverProbe) []serverProbe {
	type target struct {
		server netip.Addr
		at     netip.AddrPort
	}

	seen := map[target]bool{}
	return slices.DeleteFunc(all, func(a serverProbe) bool {
		t := target{a.key.Address.Addr(), a.To}
		duplicate := seen[t]
		seen[t] = true
		return duplicate
	})
}

// dial checks whether the server responds on its own address.
func (a *serverProbe) dial(ctx context.Context) {
	dialer := net.Dialer{Timeout: dialTimeout}
	conn, err := dialer.DialContext(ctx, "tcp", netip.AddrPortFrom(a.Server, a.To.Port()).String())
	if err == nil {
		_ = conn.Close()
	}
	a.listens = err == nil
	a.alive = err == nil || errors.Is(err, syscall.ECONNREFUSED)
}

// probe sends the SYN, with NAT from one client after another, until the server responds.
func (a *serverProbe) probe(ctx context.Context, prober *vipprobe.Prober) (err error) {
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
	return fmt.Errorf("probe real server %s at %s: %w", a.key, a.To, err)
}
