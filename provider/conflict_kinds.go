package provider

import (
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// virtualServerRules has the rules for virtual servers.
var virtualServerRules = conflictRules[spec.VirtualServer]{
	onAdd: func(p *plannedObjects, o plannedObject[spec.VirtualServer]) spec.FieldErrors {
		v := o.spec("")
		return slices.Concat(
			p.services.add(o.id.key, plannedService{v, o.directors}),
			p.sync.addVirtualServer(o),
			p.names.add(o.id.kind, o.id.key, o.directors),
			p.addFollower(o.id.key, follower{v.Follow, o.directors}),
			o.refersTo(p, "/follow", spec.KindVRRPInstance, v.Follow),
		)
	},
	deferred: concernsOwnedServer,
}

// realServerRules has the rules for single real servers.
var realServerRules = conflictRules[spec.RealServer]{
	onAdd: func(p *plannedObjects, o plannedObject[spec.RealServer]) spec.FieldErrors {
		return append(p.sync.addRealServer(o), addServers(p, o)...)
	},
	fit: func(p *plannedObjects, o plannedObject[spec.RealServer]) (spec.FieldErrors, bool) {
		key, err := spec.ParseServerKey(o.id.key)
		if err != nil {
			return nil, false // its address is not known yet
		}
		return p.services.fit(key.VirtualServer, o.directors, func(v spec.VirtualServer) spec.FieldErrors {
			return v.Admit(key.Address, o.spec(""))
		})
	},
	warn: func(p *plannedObjects, s *spec.Snapshot, o plannedObject[spec.RealServer]) spec.FieldErrors {
		service, address, _ := strings.Cut(o.id.key, "/")
		return p.services.loopWarnings(s, service, "/address", map[string]spec.RealServer{address: o.spec("")})
	},
}

// realServerGroupRules has the rules for groups of real servers.
var realServerGroupRules = conflictRules[spec.RealServerGroup]{
	onAdd: addServers[spec.RealServerGroup],
	fit: func(p *plannedObjects, o plannedObject[spec.RealServerGroup]) (spec.FieldErrors, bool) {
		return p.services.fit(o.id.key, o.directors, func(v spec.VirtualServer) spec.FieldErrors {
			planned := spec.Desired{VirtualServers: map[string]spec.VirtualServer{o.id.key: v}}
			return planned.FitRealServerGroup(o.id.key, o.spec("")).Conflicts
		})
	},
	warn: func(p *plannedObjects, s *spec.Snapshot, o plannedObject[spec.RealServerGroup]) spec.FieldErrors {
		return p.services.loopWarnings(s, o.id.key, "/servers", o.spec("").Servers)
	},
}

// ipvsSettingsRules has the rules for the IPVS settings.
var ipvsSettingsRules = conflictRules[spec.IPVSSettings]{
	onAdd: func(p *plannedObjects, o plannedObject[spec.IPVSSettings]) spec.FieldErrors {
		errs := p.sync.addSettings(o)
		if v := o.spec("").ConnectionSync; v != nil {
			errs = append(errs, o.refersTo(p, "/connection_sync", spec.KindVRRPInstance, v.Follow)...)
		}
		return errs
	},
}

// vrrpInstanceRules has the rules for VRRP instances.
var vrrpInstanceRules = conflictRules[spec.VRRPInstance]{
	onAdd: func(p *plannedObjects, o plannedObject[spec.VRRPInstance]) spec.FieldErrors {
		p.follows.addInstance(o.id.key, o.directors)
		tracked := slices.Sorted(maps.Keys(o.spec("").TrackVirtualServers))
		return append(p.instances.add(o), o.refersTo(p, "/track_virtual_servers", spec.KindVirtualServer, tracked...)...)
	},
	onRemove: (*plannedObjects).removeInstance,
}

// anycastAddressRules has the rules for anycast addresses.
var anycastAddressRules = conflictRules[spec.AnycastAddress]{
	onAdd: func(p *plannedObjects, o plannedObject[spec.AnycastAddress]) spec.FieldErrors {
		v := o.spec("")
		return append(o.refersTo(p, "/peers", spec.KindBGPPeer, v.Peers...),
			o.refersTo(p, "/track_virtual_servers", spec.KindVirtualServer, v.TrackVirtualServers...)...)
	},
}

// checkScriptRules has the rules for check scripts.
var checkScriptRules = conflictRules[spec.CheckScript]{
	onAdd: func(p *plannedObjects, o plannedObject[spec.CheckScript]) spec.FieldErrors {
		return p.names.add(o.id.kind, o.id.key, o.directors)
	},
}
