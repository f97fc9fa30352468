package balance

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Place is the weight by which mh hashes clients to a server whose configured weight is 0. The kernel uses the last
// weight above 0, and a reboot must not change it: clients of the other servers would move too.
type Place struct {
	Service ipvs.ServiceKey `json:"service"`
	Server  netip.AddrPort  `json:"server"`
	Weight  uint32          `json:"weight"`
}

// Places keeps places on disk.
type Places interface {
	Entries() ([]Place, error)
	// Set replaces all entries.
	Set(...Place) error
}

// places has the weights of the servers of mh services, with the last nonzero weight instead of 0.
type places struct {
	disk Places

	mu      sync.Mutex
	weights map[ipvs.ServiceKey]map[netip.AddrPort]uint32
	zero    []Place
}

// concern reports whether a change of some virtual servers may change a place.
func (p *places) concern(d spec.Desired, changed []string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	usesMH := func(name string) bool { return placement(d.VirtualServers[name]) != nil }
	return len(p.zero) > 0 || slices.ContainsFunc(changed, usesMH)
}

// update takes a new desired state. It writes to the disk only if a server has changed to or from weight 0.
func (p *places) update(d spec.Desired) (err error) {
	p.mu.Lock()
	if p.weights == nil {
		err = p.load()
	}

	before := p.weights
	stored := p.zero
	p.weights = map[ipvs.ServiceKey]map[netip.AddrPort]uint32{}
	p.zero = nil
	for name, v := range d.VirtualServers {
		if placement(v) != nil {
			p.add(KeyOf(v), d.RealServers[name], d.Drains[name], before[KeyOf(v)])
		}
	}
	zero := p.zero
	p.mu.Unlock()

	if !maps.Equal(placeSet(zero), placeSet(stored)) {
		return p.disk.Set(zero...)
	}
	return err
}

func placeSet(all []Place) map[Place]bool {
	set := map[Place]bool{}
	for _, p := range all {
		set[p] = true
	}
	return set
}

func (p *places) load() (err error) {
	p.weights = map[ipvs.ServiceKey]map[netip.AddrPort]uint32{}
	p.zero, err = p.disk.Entries()
	for _, e := range p.zero {
		if p.weights[e.Service] == nil {
			p.weights[e.Service] = map[netip.AddrPort]uint32{}
		}
		p.weights[e.Service][e.Server] = e.Weight
	}
	return err
}

// add records one service. A server whose earlier weight is unknown, as after a reinstall, gets the highest of the others.
func (p *places) add(key ipvs.ServiceKey, servers map[netip.AddrPort]spec.RealServer, drains map[netip.AddrPort]spec.Drain,
	before map[netip.AddrPort]uint32,
) {
	weights := make(map[netip.AddrPort]uint32, len(servers))
	for address, drain := range drains {
		if drain.Removes() {
			weights[address] = uint32(drain.Server.Weight)
		}
	}
	for address, server := range servers {
		weights[address] = uint32(server.Weight)
	}

	highest := slices.Max(slices.AppendSeq([]uint32{1}, maps.Values(weights)))
	for address, weight := range weights {
		if weight != 0 {
			continue
		}
		weights[address] = cmp.Or(before[address], highest)
		p.zero = append(p.zero, Place{Service: key, Server: address, Weight: weights[address]})
	}

	p.weights[key] = weights
}

// fill gives the servers of weight 0 their places in a desired table.
func (p *places) fill(table ipvs.Table) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for key, service := range table {
		if service.Placement == nil {
			continue
		}
		for address, weight := range service.Placement.Weights {
			if weight == 0 {
				service.Placement.Weights[address] = p.weights[key][address]
			}
		}
	}
}
