package connsync

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ftpPort is that of the service to which the kernel attributes FTP's data connections.
const ftpPort = 21

// serverKey is a real server of a service in the kernel's table.
type serverKey struct {
	service ipvs.ServiceKey
	address netip.AddrPort
}

// services knows which services derived sync covers, and which servers the kernel's table has.
//
// A server leaves inTable before it leaves the kernel, and enters it afterward. So a caller that holds mu for reading may feed the
// records of the servers in it. The lock of a session is taken before mu.
type services struct {
	mu      sync.RWMutex
	desired spec.Desired
	// instances returns the VRRP instances of each VIP in desired.
	instances func() map[netip.Addr][]string
	// names has the virtual server of each key, and keys is its inverse.
	names map[ipvs.ServiceKey]string
	keys  map[string]ipvs.ServiceKey
	// covered is a subset of names. otherFamily has the virtual servers with a server that excludes any sync daemon.
	covered     map[ipvs.ServiceKey]bool
	otherFamily map[string]netip.Addr

	inTable map[ipvs.ServiceKey]map[netip.AddrPort]ipvs.Destination
	// expired has the services that have left the table with their connections.
	expired map[ipvs.ServiceKey]bool
	active  map[string]bool
}

func newServices() *services {
	return &services{
		names:       map[ipvs.ServiceKey]string{},
		keys:        map[string]ipvs.ServiceKey{},
		covered:     map[ipvs.ServiceKey]bool{},
		otherFamily: map[string]netip.Addr{},
		inTable:     map[ipvs.ServiceKey]map[netip.AddrPort]ipvs.Destination{},
		expired:     map[ipvs.ServiceKey]bool{},
		active:      map[string]bool{},
	}
}

// set follows some virtual servers, or all without names. It returns the servers in the table that were not covered before.
func (s *services) set(d spec.Desired, changed ...string) (gained []serverKey) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if len(changed) == 0 {
		changed = slices.AppendSeq(slices.Collect(maps.Keys(s.keys)), maps.Keys(d.VirtualServers))
		slices.Sort(changed)
		changed = slices.Compact(changed)
	}
	return s.update(d, changed)
}

// setInstances is set for the virtual servers whose coverage differs with other VRRP instances.
func (s *services) setInstances(d spec.Desired) (gained []serverKey) {
	s.mu.Lock()
	defer s.mu.Unlock()

	var changed []string
	derivesSync := d.DerivesSync()
	for name, v := range d.VirtualServers {
		if derivesSync(v) != s.covered[s.keys[name]] {
			changed = append(changed, name)
		}
	}
	return s.update(d, changed)
}

// update implements set. The caller must hold mu.
func (s *services) update(d spec.Desired, changed []string) (gained []serverKey) {
	s.desired = d
	s.instances = sync.OnceValue(func() map[netip.Addr][]string { return instancesByVIP(d) })

	// A rename passes a key from one name to another, so all former entries go first.
	wasCovered := map[ipvs.ServiceKey]bool{}
	for _, name := range changed {
		if key, known := s.keys[name]; known && s.names[key] == name {
			wasCovered[key] = s.covered[key]
			delete(s.names, key)
			delete(s.covered, key)
		}
		delete(s.keys, name)
		delete(s.otherFamily, name)
	}

	derivesSync := d.DerivesSync()
	for _, name := range changed {
		v, exists := d.VirtualServers[name]
		if !exists {
			continue
		}

		key := balance.KeyOf(v)
		s.keys[name], s.names[key] = key, name
		if server, found := d.ServerOfOtherFamily(name); found {
			s.otherFamily[name] = server
		}
		if !derivesSync(v) {
			continue
		}

		s.covered[key] = true
		if !wasCovered[key] {
			gained = appendServers(gained, key, s.inTable[key], nil)
		}
	}
	return gained
}

// appendServers appends the servers that are in now and not in before.
func appendServers(to []serverKey, service ipvs.ServiceKey, now, before map[netip.AddrPort]ipvs.Destination) []serverKey {
	for address := range now {
		if _, was := before[address]; !was {
			to = append(to, serverKey{service, address})
		}
	}
	return to
}

// need reports whether some service is covered, and why the configuration excludes sync anyway.
func (s *services) need() (needed bool, obstacle string) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	if len(s.otherFamily) > 0 {
		name := slices.Min(slices.Collect(maps.Keys(s.otherFamily)))
		obstacle = fmt.Sprintf("server %s has another address family than virtual server %q, which the kernel's sync does not support",
			s.otherFamily[name], name)
	}
	return len(s.covered) > 0, obstacle
}

// setRoles reports whether a backup has become active.
func (s *services) setRoles(active map[string]bool) (tookOver bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for name, is := range active {
		was, known := s.active[name]
		tookOver = tookOver || known && !was && is
		s.active[name] = is
	}
	return tookOver
}

// forwardedServers returns the servers in the table to which this director forwards the clients of covered services.
func (s *services) forwardedServers() map[spec.ServerKey]serverKey {
	s.mu.RLock()
	defer s.mu.RUnlock()

	all := map[spec.ServerKey]serverKey{}
	for service := range s.covered {
		if !s.forwards(service) {
			continue
		}
		for address := range s.inTable[service] {
			all[spec.ServerKey{VirtualServer: s.names[service], Address: address}] = serverKey{service, address}
		}
	}
	return all
}

// remove takes the servers that a write deletes out of the table. It returns those whose clients this director forwards, and
// whether a service with source NAT leaves.
func (s *services) remove(ops []ipvs.Op, expires bool) (forwarded []serverKey, losesTranslations bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	isOwnCopy := map[ipvs.ServiceKey]bool{} // the maps are the balancer's
	for _, op := range ops {
		switch op.Action {
		case ipvs.DeleteService:
			delete(s.inTable, op.Service)
			if _, mayReturn := s.names[op.Service]; mayReturn && expires {
				s.expired[op.Service] = true
			}
			losesTranslations = losesTranslations || s.translates(op.Service)
		case ipvs.DeleteDestination:
			if !isOwnCopy[op.Service] {
				isOwnCopy[op.Service] = true
				s.inTable[op.Service] = maps.Clone(s.inTable[op.Service])
			}
			delete(s.inTable[op.Service], op.Server)
			if s.forwards(op.Service) {
				forwarded = append(forwarded, serverKey{op.Service, op.Server})
			}
		}
	}
	return forwarded, losesTranslations
}

// observe records what the kernel has of some services. It returns the servers that have entered one of ours: those that have
// joined their service or have returned with an expired one, and the others that have come with their service.
func (s *services) observe(keys []ipvs.ServiceKey, table ipvs.Table) (joined, withService []serverKey) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, key := range keys {
		before, existed := s.inTable[key]
		service, exists := table[key]
		if !exists {
			delete(s.inTable, key)
			continue
		}

		s.inTable[key] = service.Destinations
		switch _, isOurs := s.names[key]; {
		case isOurs && (existed || s.expired[key]):
			joined = appendServers(joined, key, service.Destinations, before)
		case isOurs:
			withService = appendServers(withService, key, service.Destinations, nil)
		}
		delete(s.expired, key)
	}
	return joined, withService
}

// forwards reports whether this director is active for a service. The caller must hold mu.
func (s *services) forwards(key ipvs.ServiceKey) bool {
	return s.allInstances(key, func(name string) bool { return s.active[name] })
}

// standbyTest returns a test for the records of services for which this director is known to be a backup. It judges each service once.
func (s *services) standbyTest() func(record) bool {
	isBackup := func(instance string) bool {
		isActive, hasStarted := s.active[instance]
		return hasStarted && !isActive
	}

	known := map[ipvs.ServiceKey]bool{}
	return func(r record) bool {
		s.mu.RLock()
		defer s.mu.RUnlock()

		key, found := s.serviceOf(r)
		if _, isKnown := known[key]; !isKnown {
			known[key] = found && s.allInstances(key, isBackup)
		}
		return known[key]
	}
}

// allInstances reports whether a service is on VRRP instances, and all of them pass a test. The caller must hold mu.
func (s *services) allInstances(key ipvs.ServiceKey, passes func(instance string) bool) bool {
	v, exists := s.desired.VirtualServers[s.names[key]]
	if !exists {
		return false
	}

	names := s.instances()[v.Address]
	if _, follows := s.desired.VRRPInstances[v.Follow]; follows {
		names = append(slices.Clip(names), v.Follow)
	}

	// A firewall mark may match the VIPs of any instance, so another director may forward some of its clients.
	if v.FirewallMark != 0 && v.Follow == "" {
		names = slices.Collect(maps.Keys(s.desired.VRRPInstances))
	}
	return len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return !passes(name) })
}

func instancesByVIP(d spec.Desired) map[netip.Addr][]string {
	all := map[netip.Addr][]string{}
	for name, v := range d.VRRPInstances {
		for _, vip := range v.VIPs() {
			all[vip] = append(all[vip], name)
		}
	}
	return all
}

// translates reports whether a service has source NAT. The caller must hold mu.
func (s *services) translates(key ipvs.ServiceKey) bool {
	return s.desired.VirtualServers[s.names[key]].SourceNAT != nil
}

// anyTranslated reports whether one of some servers gets its clients through source NAT.
func (s *services) anyTranslated(servers map[serverKey]bool) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()

	for server := range servers {
		if s.translates(server.service) {
			return true
		}
	}
	return false
}

// serviceOf finds the service of a record in the order of the kernel's ip_vs_service_find. The caller must hold mu.
func (s *services) serviceOf(r record) (_ ipvs.ServiceKey, found bool) {
	virtual := r.endpoint(virtualEndpoint)
	onPort := func(port uint16) ipvs.ServiceKey {
		return ipvs.AddressKey(ipvs.Protocol(r.protocol()), netip.AddrPortFrom(virtual.Addr(), port))
	}

	if byMark := ipvs.MarkKey(r.uint32At(markAt), r.family()); byMark.FirewallMark != 0 && s.has(byMark) {
		return byMark, true
	}

	if key := onPort(virtual.Port()); s.has(key) {
		return key, true
	}
	if key := onPort(ftpPort); mayBelongToFTP(virtual.Port()) && s.has(key) {
		return key, true
	}
	return onPort(0), s.has(onPort(0))
}

// mayBelongToFTP is true for the ports of data connections, and for port 0, which an FTP service's templates have.
func mayBelongToFTP(port uint16) bool {
	const dataPort, firstUnprivileged = 20, 1024
	return port == 0 || port == dataPort || port >= firstUnprivileged
}

// has includes the services of other programs. The caller must hold mu.
func (s *services) has(key ipvs.ServiceKey) bool {
	if _, inTable := s.inTable[key]; inTable {
		return true
	}
	_, isOurs := s.names[key]
	return isOurs
}

// goesTo reports whether the server of a record is in a set that mark has filled. The caller must hold mu.
func (s *services) goesTo(r record, servers map[serverKey]bool) bool {
	service, found := s.serviceOf(r)
	server := r.endpoint(serverEndpoint)
	return found && (servers[serverKey{service, server}] || servers[serverKey{service, onAnyPort(server)}])
}

// mark adds servers to a set.
func mark(set map[serverKey]bool, servers ...serverKey) {
	for _, server := range servers {
		set[server] = true
		if hasManyPorts(server.service) {
			set[serverKey{server.service, onAnyPort(server.address)}] = true
		}
	}
}

func onAnyPort(server netip.AddrPort) netip.AddrPort { return netip.AddrPortFrom(server.Addr(), 0) }

// hasManyPorts is true for a firewall mark, port 0 and FTP. Their connections and templates need not have the port of their server.
func hasManyPorts(service ipvs.ServiceKey) bool {
	return service.Address.Port() == 0 || service.Address.Port() == ftpPort
}

// filter decides about the records of one message, while services.mu is held. Consecutive records often have the same service, so
// it remembers the last one.
type filter struct {
	services *services

	last      record
	service   ipvs.ServiceKey
	isCovered bool
	inTable   map[netip.AddrPort]ipvs.Destination
}

// covers reports whether a record belongs to a covered service.
func (f *filter) covers(r record) bool {
	if f.last == nil || !r.hasServiceOf(f.last) {
		var found bool
		f.service, found = f.services.serviceOf(r)
		f.isCovered, f.inTable = found && f.services.covered[f.service], f.services.inTable[f.service]
		f.last = r
	}
	return f.isCovered
}

// mayFeed reports whether derived sync may give a record to the kernel. A connection whose server is not in the table would stay
// unbound: with a tunnel it drops every packet, and otherwise it forwards them even to a fenced server.
func (f *filter) mayFeed(r record) bool {
	if !f.covers(r) {
		return false
	}

	server := r.endpoint(serverEndpoint)
	if _, isBound := f.inTable[server]; isBound {
		return true
	}
	if _, takesAllPorts := f.inTable[onAnyPort(server)]; takesAllPorts {
		return true
	}
	return hasManyPorts(f.service) && f.mayStayUnbound(server.Addr())
}

// mayStayUnbound reports whether a host is a server on another port, and an unbound connection to it works and does no harm.
func (f *filter) mayStayUnbound(host netip.Addr) bool {
	name := f.services.names[f.service]
	service := f.services.desired.VirtualServers[name]

	for address, destination := range f.inTable {
		if address.Addr() == host {
			return destination.Forwarding != ipvs.Tunnel && !service.Fences(f.services.desired.RealServers[name][address])
		}
	}
	return false
}

// SyncedPart returns a state with only the virtual servers whose connections are synced.
func SyncedPart(d spec.Desired) spec.Desired {
	isSynced := syncTest(d)
	d.VirtualServers = maps.Clone(d.VirtualServers)
	maps.DeleteFunc(d.VirtualServers, func(_ string, v spec.VirtualServer) bool { return !isSynced(v) })
	return d
}

func syncTest(d spec.Desired) func(spec.VirtualServer) bool {
	if d.IPVSSettings != nil && d.IPVSSettings.ConnectionSync != nil {
		return func(spec.VirtualServer) bool { return true }
	}
	return d.DerivesSync()
}
