package overview

import (
	"cmp"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// RealServer is a real server across the directors. Its Health and its Traffic are separate facts: a healthy server may get no
// clients, and a failing one may get some.
type RealServer struct {
	Address string
	Backup  bool
	Health  Health
	Traffic Traffic

	// Weight is the one in the IPVS table. It and the counts are those of the directors that have the service's clients.
	Weight int
	// Open counts established connections, or the flows of a UDP service.
	Open  uint64
	Share Share
}

// RealServers returns the real servers of every virtual server, in the order of their addresses.
func RealServers(c spec.Cluster) map[string][]RealServer {
	vips := placesByAddress(locateVIPs(c))

	all := map[string][]RealServer{}
	for _, name := range spec.NamesIn(c, func(s *spec.Status) map[string]spec.VirtualServerStatus { return s.VirtualServers }) {
		_, p := locateService(c, name, vips)
		all[name] = poolOf(c, name, p.holders).servers()

		// A backup that sees only itself does not know where the clients go.
		if len(p.holders) == 0 {
			for i := range all[name] {
				all[name][i].Share = Share{}
			}
		}
	}
	return all
}

// pool is a virtual server on the directors that have it, those with its clients first. It is never empty.
type pool []poolMember

type poolMember struct {
	name     string
	director spec.ClusterDirector
	service  *spec.VirtualServerStatus
	// carries is set on every member while no director is known to have the clients.
	carries bool
}

func poolOf(c spec.Cluster, name string, holders []string) pool {
	var carriers, others pool
	for _, d := range byName(c.Directors) {
		service, has := d.Status.VirtualServers[name]
		m := poolMember{name: name, director: d, service: &service, carries: slices.Contains(holders, d.Name)}
		switch {
		case !has:
		case m.carries:
			carriers = append(carriers, m)
		default:
			others = append(others, m)
		}
	}

	for i := range others {
		others[i].carries = len(carriers) == 0
	}
	return append(carriers, others...)
}

// serverReport is what one director reports about a real server.
type serverReport struct {
	poolMember
	spec.RealServerStatus
}

func (p pool) servers() []RealServer {
	var addresses []string
	for _, m := range p {
		for address := range m.service.RealServers {
			addresses = append(addresses, address)
		}
	}
	slices.Sort(addresses)
	addresses = slices.Compact(addresses)

	all, rates := make([]RealServer, len(addresses)), make([]uint64, len(addresses))
	var reports []serverReport
	for i, address := range addresses {
		reports = reports[:0]
		for _, m := range p {
			if s, has := m.service.RealServers[address]; has {
				reports = append(reports, serverReport{m, s})
			}
		}

		all[i] = RealServer{Address: address, Health: healthOf(reports), Traffic: trafficOf(address, reports, len(p))}
		for _, r := range reports {
			all[i].Backup = all[i].Backup || r.Backup
			if !r.carries {
				continue
			}

			// Open connections are not added up, because connection sync copies them to the other directors.
			all[i].Weight, all[i].Open = max(all[i].Weight, r.Weight), max(all[i].Open, r.open())
			rates[i] += cmp.Or(r.ConnectionRate, r.Traffic.PerSecond.Connections)
		}
	}

	setShares(all, rates, p[0].service.Scheduler)
	return all
}

// open includes the inactive connections of UDP, which has no others.
func (r serverReport) open() uint64 {
	if r.service.Identity.Protocol == spec.UDP {
		return r.ActiveConnections + r.InactiveConnections
	}
	return r.ActiveConnections
}

func directorsOf(reports []serverReport, matches func(serverReport) bool) (names []string) {
	for _, r := range reports {
		if matches(r) {
			names = append(names, r.director.Name)
		}
	}
	slices.Sort(names)
	return names
}
