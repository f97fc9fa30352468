package balance

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// observation holds the latest actual and desired table, or the part of them that concerns some virtual servers. A pass
// extracts a part, decides, writes, and merges the part back, so other virtual servers add no cost. The entries of a
// service are replaced, never modified.
type observation struct {
	version string // of IPVS; empty while the table could not be read
	reason  string // why the last reading failed, or empty
	table   ipvs.Table
	stats   ipvs.Stats
	at      time.Time // when the whole table was read

	desired ipvs.Table
	// names maps the desired services to virtual servers, and keys is its inverse.
	names map[ipvs.ServiceKey]string
	keys  map[string]ipvs.ServiceKey
	// standby has those that are not in desired because of their VRRP instance.
	standby standby
	// leftovers has the agent's own services that are in the table although no virtual server has them any more.
	leftovers ipvs.Table
	states    states
	// degraded has the reason that each failed virtual server could not be applied, by name.
	degraded map[string]string

	// scope has the virtual servers that a part covers. services are the services that they have now, and had before. Both
	// are empty in a full observation.
	scope    scope
	services []ipvs.ServiceKey
}

// part returns the part of the observation that covers the virtual servers in the scope. desired is the same part of the
// desired state. For all virtual servers it is a copy of the observation.
func (s *observation) part(of scope, desired spec.Desired) observation {
	if of.all {
		return s.clone()
	}

	p := observation{version: s.version, reason: s.reason, at: s.at, degraded: s.degraded, scope: of}
	names := of.sorted()
	for _, name := range names {
		// The service may belong to another virtual server by now.
		if key, known := s.keys[name]; known && s.names[key] == name {
			p.services = append(p.services, key)
		}
		if wanted, ok := desired.VirtualServers[name]; ok {
			p.services = append(p.services, KeyOf(wanted))
		}
	}
	slices.SortFunc(p.services, ipvs.ServiceKey.Compare)
	p.services = slices.Compact(p.services)

	p.table = pick(s.table, p.services)
	p.stats = pick(s.stats, p.services)
	p.desired = pick(s.desired, p.services)
	p.names = pick(s.names, p.services)
	p.standby = pick(s.standby, p.services)
	p.leftovers = pick(s.leftovers, p.services)
	p.keys = pick(s.keys, names)
	p.states = s.states.part(names)
	return p
}

// merge puts a part back into the observation that it was taken from. A full observation replaces it.
func (s *observation) merge(p observation) {
	if !p.isPart() {
		*s = p
		return
	}

	s.version, s.reason = p.version, p.reason
	s.degraded = p.degraded

	replace(s.table, p.table, p.services)
	replace(s.stats, p.stats, p.services)
	replace(s.desired, p.desired, p.services)
	replace(s.names, p.names, p.services)
	replace(s.standby, p.standby, p.services)
	replace(s.leftovers, p.leftovers, p.services)

	names := p.scope.sorted()
	replace(s.keys, p.keys, names)
	s.states.merge(p.states, names)
}

func (s *observation) isPart() bool { return s.scope.names != nil }

// of returns the part of a table that covers the same services as the observation.
func (s *observation) of(table ipvs.Table) ipvs.Table {
	if s.isPart() {
		return pick(table, s.services)
	}
	return table
}

// clone returns a copy that no pass writes to.
func (s *observation) clone() observation {
	c := *s
	c.table = maps.Clone(s.table)
	c.stats = maps.Clone(s.stats)
	c.desired = maps.Clone(s.desired)
	c.names = maps.Clone(s.names)
	c.keys = maps.Clone(s.keys)
	c.standby = maps.Clone(s.standby)
	c.leftovers = maps.Clone(s.leftovers)
	c.states = s.states.clone()
	return c
}

// unreadable records that the table could not be read.
func (s *observation) unreadable(err error) {
	s.version, s.reason = "", err.Error()
	s.setTable(nil, nil)
}

// setTable records a reading of the whole table that was taken just now.
func (s *observation) setTable(table ipvs.Table, stats ipvs.Stats) {
	s.table, s.stats = table, stats
	s.at = time.Now()
}

// withServices returns the observation with services that were read just now.
func (s observation) withServices(services []ipvs.ServiceKey, table ipvs.Table, stats ipvs.Stats) observation {
	s.table, s.stats = maps.Clone(s.table), maps.Clone(s.stats)
	replace(s.table, table, services)
	replace(s.stats, stats, services)
	return s
}

// withDesired returns the observation with another desired state, and the states and the table that follow from it.
func (s observation) withDesired(desired spec.Desired, states states, table ipvs.Table) observation {
	s.desired = table
	s.states = states

	s.names = make(map[ipvs.ServiceKey]string, len(desired.VirtualServers))
	s.keys = make(map[string]ipvs.ServiceKey, len(desired.VirtualServers))
	for name, v := range desired.VirtualServers {
		key := KeyOf(v)
		s.names[key], s.keys[name] = name, key
	}
	return s
}

func (s *observation) drift() []spec.Drift {
	if s.version == "" {
		return []spec.Drift{}
	}
	return append(differences(s.table, s.desired, s.names), strayDrift(s.standby.strays(s.table), nil, s.names)...)
}

// repaired reports whether drift disappeared through a repair, rather than because its service or real server is gone or no
// longer desired. Removing an unexpected real server counts as a repair.
func (s *observation) repaired(d spec.Drift) bool {
	key, known := s.keys[d.Name]
	service, inTable := s.table[key]
	desired, wanted := s.desired[key]

	// The only repair of a service on standby is its removal.
	if _, waits := s.standby[key]; known && waits {
		return !inTable && d.Server == "" && d.Field == fieldPresent
	}

	if !known || !inTable || !wanted {
		return false
	}
	if d.Server == "" {
		return true
	}

	server := netip.MustParseAddrPort(d.Server)
	_, has := service.Destinations[server]
	_, wants := desired.Destinations[server]
	if wants {
		return has
	}
	return !has && d.Field == fieldPresent
}

// replace replaces the entries of a map under these keys with those of another map. Keys that the other one does not have
// are deleted.
func replace[M ~map[K]V, K comparable, V any](m, by M, keys []K) {
	for _, key := range keys {
		if v, ok := by[key]; ok {
			m[key] = v
		} else {
			delete(m, key)
		}
	}
}

// pick returns the entries of a map under these keys.
func pick[M ~map[K]V, K comparable, V any](m M, keys []K) M {
	part := make(M, len(keys))
	replace(part, m, keys)
	return part
}

// share makes actual services that match their desired state use the same destination maps, which may be large.
func (s *observation) share() {
	for key, service := range s.table {
		if desired, wanted := s.desired[key]; wanted && desired.Equal(service) {
			service.Destinations = desired.Destinations
			s.table[key] = service
		}
	}
}

// setObserved publishes a pass's observation to readers. The caller must have called beginPass.
func (b *Balancer) setObserved(s observation) {
	s.share()
	b.overloads.observe(&s)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.observed.merge(s)
	b.noteOthers(s)
}
