package witness

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// handshakeRate bounds the handshakes per second that a director makes for each partner, and for all other callers
// together. Periodic rounds need 40 at most.
const handshakeRate = 2000

// queryCost is how many handshakes a UDP query counts as. It reaches the program, and has a packet socket of its own.
const queryCost = 10

// Prober is the witness's own side: it connects to VIPs that another director holds.
type Prober struct {
	Enabled func() bool
	// States returns the stored and the running state.
	States func() (stored, running spec.Desired)
	// Carrier returns why an interface is not up.
	Carrier func(iface string) error
	// Disconnected is the method of reach.Watcher.
	Disconnected func(ctx context.Context, iface string, vip netip.Addr) (disconnected, certain bool)
	// Addresses returns the host's own addresses.
	Addresses  func() []netip.Addr
	Handshakes func(ctx context.Context, to netip.AddrPort, count int, virtual map[netip.Addr]bool) spec.Handshakes
	// Visit is that of vipprobe.Prober. It is nil on a host without packet sockets, which can only make Handshakes: it sends no
	// UDP query, and no probe to a VIP that it has itself.
	Visit func(context.Context, vipprobe.Visit) spec.Handshakes
	// Instance returns the status of a VRRP instance.
	Instance func(name string) spec.VRRPInstanceStatus
	// Election is that of vrrp.Engine.
	Election func(context.Context) (spec.Election, error)
	// Remember is that of Witness.
	Remember func(spec.WitnessRequest, spec.WitnessReport)

	rate quota.Rate
}

// Probe serves a request. It sends packets only to the VIPs of this director's VRRP instances, and to their active
// routers.
func (p *Prober) Probe(ctx context.Context, r spec.WitnessRequest) spec.WitnessReport {
	stored, running := p.States()
	homes, virtual := virtualAddresses(stored, running)
	probe := visitor{Prober: p, request: r, running: running, homes: homes, virtual: virtual}
	probe.election = sync.OnceValues(func() (spec.Election, error) { return p.Election(ctx) })
	services := running.IndexServices()
	own := sync.OnceValue(p.Addresses) // only a service with real servers needs them
	isOwn := func(server netip.AddrPort) bool { return slices.Contains(own(), server.Addr()) }

	enabled := p.Enabled()
	admitted := enabled && p.await(ctx, costOf(r))

	results := make([]spec.Handshakes, len(r.Endpoints))
	carriers := map[string]error{}
	var probes sync.WaitGroup
	for i, endpoint := range r.Endpoints {
		iface := homes[endpoint.Addr()].iface
		if _, known := carriers[iface]; !known && iface != "" {
			carriers[iface] = p.Carrier(iface)
		}

		service, _ := services.Find(socket{endpoint, r.UDP}.protocol(), endpoint)
		switch {
		case !enabled:
			results[i] = spec.Unusable("its agent.hcl has witness = false")
		case !admitted:
			results[i] = spec.Unusable("it gets too many requests")
		case iface == "":
			results[i] = spec.Unusable("none of its VRRP instances has the address")
		case carriers[iface] != nil:
			results[i] = spec.Unusable(carriers[iface].Error())
		case slices.ContainsFunc(slices.Collect(maps.Keys(running.RealServers[service])), isOwn):
			results[i] = spec.Unusable("it is a real server of the service")
		default:
			probes.Go(func() { results[i] = probe.vip(ctx, endpoint) })
		}
	}
	probes.Wait()

	controls := probe.startControls(ctx, results)
	p.discountSilence(ctx, r.Endpoints, homes, results)
	for i, control := range controls() {
		if control.Outcome == spec.HandshakeSilent && probe.receivesNothing(r.Endpoints[i], results[i]) {
			results[i].Isolated = true
		}
		if r.Control {
			results[i].Control, results[i].ControlPort = control.Outcome, control.Client.Port()
		}
	}

	report := spec.WitnessReport{UDP: r.UDP, Results: make(map[netip.AddrPort]spec.Handshakes, len(results))}
	for i, endpoint := range r.Endpoints {
		report.Results[endpoint] = results[i]
	}
	report.Adverts = p.advertsReceived(r.Endpoints, homes)
	p.Remember(r, report)
	return report
}

// advertsReceived returns the counters of the endpoints' instances. Only a backup expects adverts.
func (p *Prober) advertsReceived(endpoints []netip.AddrPort, homes map[netip.Addr]home) map[string]uint64 {
	received := map[string]uint64{}
	for _, endpoint := range endpoints {
		name := homes[endpoint.Addr()].instance
		if status := p.Instance(name); status.State == spec.InstanceBackup {
			received[name] = status.AdvertsReceived
		}
	}
	return received
}

// discountSilence makes the missing responses unusable that this director's own link explains, and marks those that it may
// explain. It tests each network once.
func (p *Prober) discountSilence(ctx context.Context, endpoints []netip.AddrPort, homes map[netip.Addr]home, results []spec.Handshakes) {
	type network struct {
		iface  string
		family spec.Family
	}

	silent := map[network][]int{}
	for i, endpoint := range endpoints {
		if results[i].Outcome == spec.HandshakeSilent {
			on := network{homes[endpoint.Addr()].iface, spec.FamilyOf(endpoint.Addr())}
			silent[on] = append(silent[on], i)
		}
	}

	var tests sync.WaitGroup
	for on, indexes := range silent {
		tests.Go(func() {
			disconnected, certain := p.Disconnected(ctx, on.iface, endpoints[indexes[0]].Addr())
			if !disconnected {
				return
			}

			for _, i := range indexes {
				if certain {
					results[i] = spec.Unusable("it does not reach its own router on " + on.iface)
				} else {
					results[i].Isolated = true
				}
			}
		})
	}
	tests.Wait()
}

// home is where a VIP belongs.
type home struct{ instance, iface string }

// virtualAddresses returns the VIPs of the VRRP instances, with their homes and as a set. A later state takes precedence.
func virtualAddresses(states ...spec.Desired) (map[netip.Addr]home, map[netip.Addr]bool) {
	homes := map[netip.Addr]home{}
	virtual := map[netip.Addr]bool{}
	for _, d := range states {
		for name, instance := range d.VRRPInstances {
			for iface, prefixes := range instance.AddressesOn() {
				for _, vip := range prefixes {
					homes[vip.Addr()] = home{name, iface}
					virtual[vip.Addr()] = true
				}
			}
		}
	}

	return homes, virtual
}

// costOf returns a request's share of handshakeRate.
func costOf(r spec.WitnessRequest) int {
	if r.UDP {
		return len(r.Endpoints) * queryCost
	}
	return len(r.Endpoints) * r.Handshakes
}

// await waits until the caller's rate allows some handshakes. It returns false if the caller would give up first.
func (p *Prober) await(ctx context.Context, handshakes int) bool {
	wait, ok := p.rate.Reserve(quota.AccountOf(ctx), handshakes, handshakeRate, requestTimeout)
	if !ok {
		return false
	}
	return wait == 0 || goroutine.Sleep(ctx, wait)
}
