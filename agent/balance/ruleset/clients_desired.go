package ruleset

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// retirePause is the time between two checks of whether IPVS still has a former endpoint.
const retirePause = time.Second

// filterID identifies a filter by the key of its IPVS service, so that a rename changes no rule.
type filterID struct {
	family spec.Family
	// chain is also the part before the hyphen in the names of the filter's other chains and sets.
	chain string
}

func filterIDOf(v *spec.VirtualServer) filterID {
	if mark := v.Mark(); mark != 0 {
		return filterID{v.AddressFamily(), fmt.Sprintf("mark_%d", mark)}
	}
	return filterID{v.AddressFamily(), fmt.Sprintf("%s_%s_%d", v.Protocol, strings.ReplaceAll(v.Address.String(), ":", "."), v.Port)}
}

// filter is the restriction of one IPVS service. It is immutable.
type filter struct {
	filterID
	name    string
	service spec.VirtualServer
	// fallback has the ports that IPVS gives to the service because no other one has them.
	fallback []spec.PortRange
	// directors has the real servers if they are directors, which probe each other on the VIP.
	directors []netip.Addr
}

func newFilter(state spec.Desired, name string, v spec.VirtualServer) *filter {
	f := &filter{filterID: filterIDOf(&v), name: name, service: v, fallback: fallbackPorts(state, &v)}
	if v.Follow != "" {
		for server := range state.RealServers[name] {
			f.directors = append(f.directors, server.Addr())
		}
	}
	return f
}

// hasFallback follows ip_vs_service_find: port 0 gets all unclaimed ports, and a persistent FTP service the data ports.
func hasFallback(v *spec.VirtualServer) bool {
	const ftp = 21
	persistentFTP := v.Port == ftp && v.Protocol == spec.TCP && v.Persistence != nil
	getsOtherPorts := v.Port == 0 || persistentFTP
	return getsOtherPorts && v.Mark() == 0
}

func fallbackPorts(state spec.Desired, v *spec.VirtualServer) (ports []spec.PortRange) {
	const ftpData, unprivileged = 20, 1024
	if !hasFallback(v) {
		return nil
	}
	if v.Port == 0 {
		return unclaimedPorts(state, v)
	}

	for _, r := range unclaimedPorts(state, v) {
		if r.Contains(ftpData) {
			ports = append(ports, spec.PortRange{First: ftpData, Last: ftpData})
		}
		if r.Last >= unprivileged {
			ports = append(ports, spec.PortRange{First: max(r.First, unprivileged), Last: r.Last})
		}
	}
	return ports
}

// filters has the desired filters.
//
// A filter in byID is either in use (byService) or retired. It retires when its service is deleted or moves to another
// endpoint, and expires once IPVS no longer has that endpoint. A service that takes over the endpoint replaces the filter
// immediately. Reconciler.mu guards all fields.
type filters struct {
	byID      map[filterID]*filter
	byService map[string]filterID
	// retired has the time at which a service left a filter's endpoint. IPVS forwards that endpoint for a little longer.
	retired   map[filterID]time.Time
	witnesses []netip.Addr
}

func newFilters() *filters {
	return &filters{byID: map[filterID]*filter{}, byService: map[string]filterID{}, retired: map[filterID]time.Time{}}
}

// update recomputes the filters of the named services, or of all if there are no names.
func (all *filters) update(state spec.Desired, names ...string) {
	names = slices.Clone(names)
	if len(names) == 0 {
		names = slices.AppendSeq(slices.Collect(maps.Keys(state.VirtualServers)), maps.Keys(all.byService))
	}

	// Fallback ports depend on the other services of an address, so any change can affect them.
	for _, f := range all.byID {
		if hasFallback(&f.service) {
			names = append(names, f.name)
		}
	}

	// Retire all filters before any is restored, because one service may take over the endpoint of another.
	for _, name := range names {
		if id, had := all.byService[name]; had {
			all.retired[id] = time.Now()
			delete(all.byService, name)
		}
	}

	for _, name := range names {
		v, exists := state.VirtualServers[name]
		affectsFilters := v.Clients != nil || len(all.retired) > 0
		if !exists || !affectsFilters {
			continue
		}

		id := filterIDOf(&v)
		delete(all.retired, id)
		delete(all.byID, id)
		if v.Clients != nil {
			all.byID[id] = newFilter(state, name, v)
			all.byService[name] = id
		}
	}

	// IPVS may still forward a former endpoint, so it gets the newest restriction of its service.
	for id := range all.retired {
		f := all.byID[id]
		all.byID[id] = newFilter(state, f.name, f.service.RestrictedLike(state.VirtualServers[f.name]))
	}
}

// expire removes the filters of former endpoints that have left the IPVS table.
func (all *filters) expire(balanced func(spec.VirtualServer) bool) {
	for id, since := range all.retired {
		if time.Since(since) < retirePause {
			continue
		}

		if !balanced(all.byID[id].service) {
			delete(all.retired, id)
			delete(all.byID, id)
		}
	}
}

// policy is what the client table of one family enforces. Without filters there is no table.
type policy struct {
	// filters is keyed by chain.
	filters map[string]*filter
	probers []netip.Addr
}

func (all *filters) policyOf(family spec.Family) policy {
	p := policy{filters: map[string]*filter{}, probers: slices.Clone(all.witnesses)}
	for id, f := range all.byID {
		if id.family == family {
			p.filters[id.chain] = f
			p.probers = append(p.probers, f.directors...)
		}
	}

	p.probers = slices.DeleteFunc(p.probers, func(a netip.Addr) bool { return spec.FamilyOf(a) != family })
	return p
}
