package spec

import (
	"maps"
	"slices"
	"strings"
)

// Rename returns the changes that give a virtual server another name. It stays the same service for the kernel and for
// clients, and keeps its real servers, drains and owners. VRRP instances that track it go on doing so.
func (d Desired) Rename(service, name string) []Change {
	changes := d.renameTracked(service, name)
	move := func(kind Kind, before, after string, value any) {
		changes = append(changes, Change{Kind: kind, Key: before}, Change{Kind: kind, Key: after, Value: value})
	}
	move(KindVirtualServer, service, name, d.VirtualServers[service])
	if mark, grouped := d.Groups[service]; grouped {
		move(KindRealServerGroup, service, name, mark)
	}
	for address, server := range d.RealServers[service] {
		move(KindRealServer, ServerKey{service, address}.String(), ServerKey{name, address}.String(), server)
		changes = append(changes, d.renamePlanNotes(KindRealServer, ServerKey{service, address}.String(), ServerKey{name, address}.String())...)
	}
	for address, drain := range d.Drains[service] {
		move(KindDrain, ServerKey{service, address}.String(), ServerKey{name, address}.String(), drain)
	}
	changes = append(changes, d.ForgetCreations(changes)...)
	changes = append(changes, d.renameOwned(KindVirtualServer, service, name)...)
	changes = append(changes, d.renamePlanNotes(KindRealServerGroup, service, name)...)
	for _, kind := range []Kind{KindRealServerGroup, KindRealServer} {
		scope := OwnershipKey(kind, service)
		for rest, is := range d.Ownerships[scope] {
			if rest != "" {
				rest = "/" + rest
			}
			move(KindOwnership, scope+rest, OwnershipKey(kind, name)+rest, is)
		}
	}
	return changes
}

// RenameInstance returns the changes that give a VRRP instance another name. Virtual servers and connection sync that
// follow it go on doing so.
func (d Desired) RenameInstance(instance, name string) []Change {
	changes := []Change{{Kind: KindVRRPInstance, Key: instance},
		{Kind: KindVRRPInstance, Key: name, Value: d.VRRPInstances[instance]}}
	changes = append(changes, d.ForgetCreations(changes)...)
	for _, service := range d.Followers(instance) {
		v := d.VirtualServers[service]
		v.Follow = name
		changes = append(changes, Change{Kind: KindVirtualServer, Key: service, Value: v})
	}
	if settings := d.IPVSSettings; settings != nil && settings.ConnectionSync != nil &&
		settings.ConnectionSync.Follow == instance {
		v, sync := *settings, *settings.ConnectionSync
		sync.Follow, v.ConnectionSync = name, &sync
		changes = append(changes, Change{Kind: KindIPVSSettings, Key: IPVSSettingsKey, Value: v})
	}
	return append(changes, d.renameOwned(KindVRRPInstance, instance, name)...)
}

// RenameAnycastAddress returns the changes that give an anycast address another name.
func (d Desired) RenameAnycastAddress(address, name string) []Change {
	changes := []Change{{Kind: KindAnycastAddress, Key: address},
		{Kind: KindAnycastAddress, Key: name, Value: d.AnycastAddresses[address]}}
	changes = append(changes, d.ForgetCreations(changes)...)
	return append(changes, d.renameOwned(KindAnycastAddress, address, name)...)
}

// RenameBGPPeer returns the changes that give a BGP peer another name. Anycast addresses that are announced to it go on
// being so.
func (d Desired) RenameBGPPeer(peer, name string) []Change {
	changes := []Change{{Kind: KindBGPPeer, Key: peer}, {Kind: KindBGPPeer, Key: name, Value: d.BGPPeers[peer]}}
	changes = append(changes, d.ForgetCreations(changes)...)
	for _, address := range d.Advertisers(peer) {
		v := d.AnycastAddresses[address]
		v.Peers = slices.Clone(v.Peers)
		v.Peers[slices.Index(v.Peers, peer)] = name
		slices.Sort(v.Peers)
		changes = append(changes, Change{Kind: KindAnycastAddress, Key: address, Value: v})
	}
	return append(changes, d.renameOwned(KindBGPPeer, peer, name)...)
}

// renameOwned returns the changes that move the ownership and plan notes of an object, and record its former name.
func (d Desired) renameOwned(kind Kind, before, after string) []Change {
	is := d.Ownerships.Get(kind, before)
	is.Formerly = before
	changes := []Change{{Kind: KindOwnership, Key: OwnershipKey(kind, after), Value: is}}
	if _, owned := d.Ownerships[OwnershipKey(kind, before)][""]; owned {
		changes = append(changes, Change{Kind: KindOwnership, Key: OwnershipKey(kind, before)})
	}
	return append(changes, d.renamePlanNotes(kind, before, after)...)
}

// renameTracked returns the changes of VRRP instances and anycast addresses that track a virtual server which gets another name.
func (d Desired) renameTracked(service, name string) (changes []Change) {
	for _, instance := range slices.Sorted(maps.Keys(d.VRRPInstances)) {
		v := d.VRRPInstances[instance]
		track, tracks := v.TrackVirtualServers[service]
		if !tracks {
			continue
		}
		v.TrackVirtualServers = maps.Clone(v.TrackVirtualServers)
		delete(v.TrackVirtualServers, service)
		v.TrackVirtualServers[name] = track
		changes = append(changes, Change{Kind: KindVRRPInstance, Key: instance, Value: v})
	}
	for _, anycast := range slices.Sorted(maps.Keys(d.AnycastAddresses)) {
		v := d.AnycastAddresses[anycast]
		at := slices.Index(v.TrackVirtualServers, service)
		if at < 0 {
			continue
		}
		v.TrackVirtualServers = slices.Clone(v.TrackVirtualServers)
		v.TrackVirtualServers[at] = name
		slices.Sort(v.TrackVirtualServers)
		changes = append(changes, Change{Kind: KindAnycastAddress, Key: anycast, Value: v})
	}
	return changes
}

// RenamedFrom returns the name that an object had before, unless there is another one of that name by now; "" is none.
func (d Desired) RenamedFrom(kind Kind, name string) string {
	former := d.Ownerships.Get(kind, name).Formerly
	if there, _ := d.Has(kind, former); there {
		return ""
	}
	return former
}

// FitName reports why an object cannot get another name.
func (d Desired) FitName(kind Kind, before, after string) FieldErrors {
	var errs FieldErrors
	switch there, _ := d.Has(kind, after); {
	case there:
		errs.add("/name", "%s %q exists already: rename that one first, or use another name", kind, after)
	case kind == KindVRRPInstance:
		takenByOthers(&errs, kind, d.VRRPInstances, before, after)
	case kind == KindBGPPeer:
		takenByOthers(&errs, kind, d.BGPPeers, before, after)
	case kind == KindAnycastAddress:
		takenByOthers(&errs, kind, d.AnycastAddresses, before, after)
	default:
		takenByOthers(&errs, kind, d.VirtualServers, before, after)
	}
	return errs
}

func takenByOthers[V any](errs *FieldErrors, kind Kind, all map[string]V, before, after string) {
	others := maps.Clone(all)
	delete(others, before)
	taken(errs, kind.String(), others, after)
}

// Replaced returns the virtual server that a new one would replace: the same IPVS service under another name.
func (d Desired) Replaced(name string, v VirtualServer) (service string, ok bool) {
	if _, exists := d.VirtualServers[name]; exists {
		return "", false
	}
	endpoint := v.Endpoint()
	for service, other := range d.VirtualServers {
		if other.Endpoint() == endpoint {
			return service, true
		}
	}
	return "", false
}

// CurrentKey returns the key of a real server, or of a group, after its virtual server was renamed.
func (d Desired) CurrentKey(kind Kind, key string) string {
	service, rest, isServer := strings.Cut(key, "/")
	if _, exists := d.VirtualServers[service]; exists || kind != KindRealServer && kind != KindRealServerGroup {
		return key
	}
	for name := range d.VirtualServers {
		if d.Ownerships.Get(KindVirtualServer, name).Formerly != service {
			continue
		}
		if isServer {
			name += "/" + rest
		}
		return name
	}
	return key
}
