package relay

import (
	"context"
	"net/netip"
	"net/url"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A switch port may pass ARP but no IP, while the API has its own network. The relay would then keep the VIPs on a director that
// no client reaches. But a firewall may drop any probe for good, and that must not cause a split brain. So adverts are withheld
// only while a probe fails that used to work.

// relearnAfter is the least time between two attempts to learn whether a partner responds.
const relearnAfter = 5 * time.Second

// Handshakes probes the partners over TCP.
type Handshakes interface {
	// Endpoint returns a VIP and a port that clients of an instance use. Without one, the instance is not probed.
	Endpoint(instance string) (_ netip.AddrPort, found bool)
	Probe(ctx context.Context, iface string, to netip.AddrPort) spec.HandshakeOutcome
}

// ipPaths has what is known about the addresses of one partner.
type ipPaths struct {
	learning sync.WaitGroup

	mu  sync.Mutex
	all map[ipPath]baseline
}

// ipPath leads to the source of a partner's adverts. Unlike a VIP, that can be probed in either role.
type ipPath struct {
	iface  string
	source netip.Addr
}

type baseline struct {
	tried time.Time
	// port is that of a probe that has worked, or 0.
	port uint16
	// router has responded on that port too, if it is valid. Its silence shows that the failure is this director's own.
	router netip.Addr
}

func isResponse(o spec.HandshakeOutcome) bool {
	return o == spec.HandshakeAnswered || o == spec.HandshakeRefused
}

// learnPath finds out in the background whether a partner responds to probes. It follows the reads that a start or a change of
// roles causes, so a stable pair sends none.
func (p *poller) learnPath(ctx context.Context, instance string, here, there spec.ElectionState) {
	path := ipPath{here.Interface, there.Source}
	if !path.source.IsValid() || p.isAPIAddress(path.source) {
		return
	}

	p.paths.mu.Lock()
	defer p.paths.mu.Unlock()

	known := p.paths.all[path]
	if time.Since(known.tried) < relearnAfter {
		return
	}
	endpoint, found := p.Handshakes.Endpoint(instance)
	if !found {
		p.lacksEndpoint.Store(true)
		return
	}
	known.tried = time.Now()
	p.paths.all[path] = known

	// While one director follows the other, only a filter of the probe itself explains its failure.
	networkWorks := follows(here, there) || follows(there, here)

	p.paths.learning.Go(func() {
		outcome := p.Handshakes.Probe(ctx, path.iface, netip.AddrPortFrom(path.source, endpoint.Port()))
		router := p.respondingRouter(ctx, path.iface, endpoint.Port())

		p.paths.mu.Lock()
		defer p.paths.mu.Unlock()
		if isResponse(outcome) {
			p.paths.all[path] = baseline{known.tried, endpoint.Port(), router}
		} else if networkWorks && router == known.router {
			p.paths.all[path] = baseline{tried: known.tried}
		}
	})
}

// respondingRouter returns a router that responds to TCP, or the zero address.
func (p *poller) respondingRouter(ctx context.Context, iface string, port uint16) netip.Addr {
	routers, _ := p.Neighbors.Routers(iface) // without them, there is no control
	if len(routers) > 0 && isResponse(p.Handshakes.Probe(ctx, iface, netip.AddrPortFrom(routers[0], port))) {
		return routers[0]
	}
	return netip.Addr{}
}

// follows reports whether a backup has accepted a holder's relayed adverts for longer than an election takes.
func follows(backup, holder spec.ElectionState) bool {
	return holder.State == spec.InstanceActive && backup.State != spec.InstanceActive && backup.AdvertsBlocked
}

// isAPIAddress reports whether each response of the partner's API already proves that IP reaches an address.
func (p *poller) isAPIAddress(address netip.Addr) bool {
	endpoint, err := url.Parse(p.Partners.Known()[p.partner])
	return err == nil && endpoint.Hostname() == address.String()
}

// passesIP reports whether a path works, or is not known to have worked.
func (p *poller) passesIP(ctx context.Context, h *holding) bool {
	p.paths.mu.Lock()
	known := p.paths.all[h.path]
	p.paths.mu.Unlock()
	if known.port == 0 {
		return true
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	passes := make(chan bool, 3)
	go func() {
		// A backup that has lost IP itself would take the clients from a working holder.
		hasControl := known.router.IsValid() && !h.contested
		passes <- hasControl && p.Handshakes.Probe(ctx, h.path.iface, netip.AddrPortFrom(known.router, known.port)) == spec.HandshakeSilent
	}()
	go func() {
		passes <- p.Handshakes.Probe(ctx, h.path.iface, netip.AddrPortFrom(h.path.source, known.port)) != spec.HandshakeSilent
	}()
	go func() {
		// A new firewall may admit only the VIP.
		for instance := range h.instances {
			if vip, found := p.Handshakes.Endpoint(instance); found {
				passes <- isResponse(p.Handshakes.Probe(ctx, "", vip))
				return
			}
		}
		passes <- false
	}()

	for range cap(passes) {
		if <-passes {
			return true
		}
	}
	return false
}
