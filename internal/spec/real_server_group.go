package spec

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// RealServerGroup has all real servers of a virtual server, by address:port. They are only added, changed and removed
// as a group.
type RealServerGroup struct {
	Servers map[string]RealServer `json:"servers" required:"false" doc:"the real servers by address:port; servers that are not listed are removed"`
	// With Discovery, the servers that a director finds are not part of the spec, so they are never drift.
	Discovery *Discovery `json:"discovery,omitzero" required:"false" doc:"instead of servers: the director finds them in DNS or a file"`
}

// Owned marks a virtual server whose real servers are a group.
type Owned struct {
	Discovery *Discovery `json:"discovery,omitzero"`
}

// Validate reports all errors in the servers' keys and fields.
func (v *RealServerGroup) Validate() FieldErrors {
	var errs FieldErrors
	if v.Discovery != nil {
		errs = v.Discovery.Validate().Under("/discovery")
		if len(v.Servers) > 0 {
			errs.add("/servers", "a group with discovery cannot also list servers: remove one of the two")
		}
		return errs
	}

	for _, name := range slices.Sorted(maps.Keys(v.Servers)) {
		at := pointer("/servers", name)
		address, err := ParseServerAddress(name)
		if err != nil {
			errs.add(at, "%s", err)
			continue
		}
		server := v.Servers[name]
		errs = append(errs, server.Validate(address).ofServer(at)...)
	}
	return errs
}

// ofServer moves errors about a real server to its place in a group. Errors about address and port point to its key.
func (e FieldErrors) ofServer(at string) FieldErrors {
	moved := e.Under(at)
	for i := range moved {
		switch e[i].Pointer {
		case "/address", "/port":
			moved[i].Pointer = at
		}
	}
	return moved
}

// Group returns the spec of a service's real servers, and whether they are a group.
func (d Desired) Group(service string) (group RealServerGroup, owned bool) {
	if rule := d.Groups[service].Discovery; rule != nil {
		return RealServerGroup{Servers: map[string]RealServer{}, Discovery: rule}, true
	}
	return d.storedGroup(service)
}

// storedGroup is Group, but includes discovered servers.
func (d Desired) storedGroup(service string) (group RealServerGroup, owned bool) {
	marker, owned := d.Groups[service]
	group = RealServerGroup{Servers: map[string]RealServer{}, Discovery: marker.Discovery}
	for address, server := range d.RealServers[service] {
		group.Servers[address.String()] = server
	}
	return group, owned
}

// FitRealServerGroup reports how a valid group would fit the other objects.
func (d Desired) FitRealServerGroup(service string, v RealServerGroup) Fit {
	var fit Fit
	parent, ok := d.VirtualServers[service]
	if !ok {
		refer(&fit, "/virtual_server", "virtual server", d.VirtualServers, service)
		return fit
	}

	fit.Conflicts = parent.admitDiscovery(v.Discovery)
	for _, name := range slices.Sorted(maps.Keys(v.Servers)) {
		address, err := ParseServerAddress(name)
		if err != nil {
			continue // Validate reports it.
		}
		one := d.fitServer(ServerKey{VirtualServer: service, Address: address}, v.Servers[name])
		at := pointer("/servers", name)
		fit.Conflicts = append(fit.Conflicts, one.Conflicts.ofServer(at)...)
		fit.Unresolved = append(fit.Unresolved, one.Unresolved.ofServer(at)...)
	}
	return fit
}

// ownedByGroup returns an error if the servers of a service can only be changed as a group.
func (d Desired) ownedByGroup(service string) FieldErrors {
	if _, owned := d.Groups[service]; !owned {
		return nil
	}
	return FieldErrors{{Pointer: "/virtual_server", Detail: fmt.Sprintf(
		"the real servers of virtual server %q are one group (lvs_real_server_group, PUT …/real-servers), which owns all of them: "+
			"change the group, or delete it first", service)}}
}

// DissolveGroup returns the changes that make single real servers of a group, and the desired state after them. The
// servers themselves stay as they are. With inherit, the group's resource owns each server until
// another resource creates it. Otherwise the servers have no owner.
func (d Desired) DissolveGroup(service string, inherit bool) (Desired, []Change) {
	if _, owned := d.Groups[service]; !owned {
		return d, nil
	}

	changes := append([]Change{{Kind: KindRealServerGroup, Key: service}}, d.disownServers(service)...)
	changes = append(changes, d.ForgetOwnerships(changes)...)
	if group := d.Ownerships.Get(KindRealServerGroup, service); inherit {
		for _, key := range d.ServersOf(service) {
			changes = append(changes, Change{Kind: KindOwnership, Key: OwnershipKey(KindRealServer, key.String()), Value: Ownership{
				Owner: group.Owner, Released: group.Released,
			}})
		}
	}

	after, err := d.With(changes...)
	if err != nil {
		return d, nil // the keys come from existing objects
	}
	return after, changes
}

// disownServers returns the changes that delete the ownerships of a service's real servers.
func (d Desired) disownServers(service string) (changes []Change) {
	scope := OwnershipKey(KindRealServer, service)
	for address := range d.Ownerships[scope] {
		changes = append(changes, Change{Kind: KindOwnership, Key: scope + "/" + address})
	}
	return changes
}

// PutGroup returns the changes that make a valid group the only real servers of a service. Servers that it omits
// drain, so with discovery the caller fills in the servers that it has found.
func (d Desired) PutGroup(service string, v RealServerGroup, now time.Time) []Change {
	var changes []Change
	before, owned := d.storedGroup(service)
	if !owned || !Equal(before.Discovery, v.Discovery) {
		changes = append(d.disownServers(service), Change{Kind: KindRealServerGroup, Key: service, Value: Owned{v.Discovery}})
	}

	for name, server := range before.Servers {
		if _, stays := v.Servers[name]; !stays {
			changes = append(changes, d.leaveGroup(service, name, server, nil, now)...)
		}
	}

	for name, server := range v.Servers {
		// The comparison with == saves encoding most of the unchanged servers.
		if was, exists := before.Servers[name]; exists {
			if was == server || Equal(was, server) {
				continue
			}
		}
		if address, err := ParseServerAddress(name); err == nil {
			changes = append(changes, d.PutServer(ServerKey{VirtualServer: service, Address: address}, server)...)
		}
	}
	return changes
}

// RemoveGroup returns the changes that remove all real servers of a service. If timeout is nil, each server has its
// own.
func (d Desired) RemoveGroup(service string, timeout *Duration, now time.Time) []Change {
	var changes []Change
	group, owned := d.storedGroup(service)
	if owned {
		changes = append(changes, Change{Kind: KindRealServerGroup, Key: service})
	}
	for name, server := range group.Servers {
		changes = append(changes, d.leaveGroup(service, name, server, timeout, now)...)
	}

	for _, key := range d.Removing(service) {
		if timeout != nil && *timeout == 0 {
			changes = append(changes, d.RemoveServer(key, 0, now)...)
		}
	}
	return changes
}

func (d Desired) leaveGroup(service, name string, server RealServer, timeout *Duration, now time.Time) []Change {
	address, err := ParseServerAddress(name)
	if err != nil {
		return nil // This cannot happen, because the name is that of a stored server.
	}

	v := d.VirtualServers[service]
	if timeout == nil {
		timeout = v.Resolve(server).DrainTimeout
	}
	return d.RemoveServer(ServerKey{VirtualServer: service, Address: address}, *timeout, now)
}

// RealServerGroupStatus is the status of all real servers of a service, including those that are being removed.
type RealServerGroupStatus struct {
	RealServers map[string]RealServerStatus `json:"real_servers"`
}

// Leaving describes what the removal of the group waits for. It is "" if the group has no servers, or some that are not removed.
func (s RealServerGroupStatus) Leaving() string {
	var left uint64
	for _, server := range s.RealServers {
		if server.Leaving() == "" {
			return ""
		}
		left += server.ConnectionsLeft
	}
	if len(s.RealServers) == 0 {
		return ""
	}
	return Count(left, "connection") + " left to " + Count(len(s.RealServers), "server")
}

func (v *RealServerGroup) secrets() (all []secretField) {
	for name, server := range v.Servers {
		all = append(all, under(pointer("/servers", name), server.secrets())...)
	}
	return all
}
