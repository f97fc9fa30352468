package spec

import (
	"maps"
	"slices"
	"strings"
)

// Rename returns the changes that rename an existing object without taking it out of service. It keeps its owner, and
// objects that refer to it are updated.
func (k *KindInfo) Rename(d Desired, before, after string) []Change {
	value, _ := k.storage.get(&d, before)
	changes := []Change{{Kind: k.Kind, Key: before}, {Kind: k.Kind, Key: after, Value: value}}
	if k.renameDependents != nil {
		changes = append(changes, k.renameDependents(d, before, after)...)
	}
	return slices.Concat(
		changes,
		d.ForgetCreations(changes),
		d.renameOwned(k.Kind, before, after),
		d.renameInStages(k.Kind, before, after),
	)
}

// renameServiceDependents moves the real servers and drains of a renamed virtual server, and updates its trackers.
func (d Desired) renameServiceDependents(service, name string) []Change {
	changes := d.renameTracked(service, name)
	move := func(kind Kind, before, after string, value any) {
		changes = append(changes, Change{Kind: kind, Key: before}, Change{Kind: kind, Key: after, Value: value})
	}

	if mark, grouped := d.Groups[service]; grouped {
		move(KindRealServerGroup, service, name, mark)
	}
	for address, server := range d.RealServers[service] {
		before := ServerKey{service, address}.String()
		after := ServerKey{name, address}.String()
		move(KindRealServer, before, after, server)
		changes = append(changes, d.renamePlanNotes(KindRealServer, before, after)...)
	}
	for address, drain := range d.Drains[service] {
		move(KindDrain, ServerKey{service, address}.String(), ServerKey{name, address}.String(), drain)
	}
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

// renameFollowed updates the virtual servers and the connection sync that follow a renamed VRRP instance.
func (d Desired) renameFollowed(instance, name string) (changes []Change) {
	for _, service := range d.Followers(instance) {
		v := d.VirtualServers[service]
		v.Follow = name
		changes = append(changes, Change{Kind: KindVirtualServer, Key: service, Value: v})
	}

	settings := d.IPVSSettings
	if settings != nil && settings.ConnectionSync != nil && settings.ConnectionSync.Follow == instance {
		sync := *settings.ConnectionSync
		sync.Follow = name
		v := *settings
		v.ConnectionSync = &sync
		changes = append(changes, Change{Kind: KindIPVSSettings, Key: IPVSSettingsKey, Value: v})
	}
	return changes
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

// renameTracked returns the changes of VRRP instances and anycast addresses that track a renamed virtual server.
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

// RenamedFrom returns an object's former name, or "" if it has none or the name has been reused.
func (d Desired) RenamedFrom(kind Kind, name string) string {
	former := d.Ownerships.Get(kind, name).Formerly
	if former == "" {
		return ""
	}
	if exists, _ := d.Has(kind, former); exists {
		return ""
	}
	return former
}

// FitName reports why an object cannot be renamed.
func (k *KindInfo) FitName(d Desired, before, after string) (errs FieldErrors) {
	others := map[string]bool{}
	for _, name := range k.storage.keys(&d) {
		others[name] = true
	}
	delete(others, before)

	if others[after] {
		errs.add("/name", "%s %q already exists: rename that one first, or use another name", k.Kind, after)
	}
	taken(&errs, k.Kind.String(), others, after)
	return errs
}

// Replaced returns the virtual server that a new one would replace: the same IPVS service under a different name.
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
	if kind != KindRealServer && kind != KindRealServerGroup {
		return key
	}
	service, rest, isServer := strings.Cut(key, "/")
	if _, exists := d.VirtualServers[service]; exists {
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
