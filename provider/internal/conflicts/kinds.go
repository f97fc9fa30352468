package conflicts

import (
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// VirtualServer has the rules for virtual servers.
var VirtualServer = Rules[spec.VirtualServer]{
	onAdd: func(p view, o Object[spec.VirtualServer]) spec.FieldErrors {
		return slices.Concat(
			endpointConflicts(p, o),
			serviceSyncConflicts(p, o),
			lookalike(p, o, func(d spec.Desired) map[string]spec.VirtualServer { return d.VirtualServers }),
			o.refersTo(p, "/follow", spec.KindVRRPInstance, o.Spec("").Follow),
		)
	},
	afterAdd: checkFollow,
	deferred: concernsOwnedServer,
}

// RealServer has the rules for single real servers.
var RealServer = Rules[spec.RealServer]{
	onAdd: func(p view, o Object[spec.RealServer]) spec.FieldErrors {
		return append(serverSyncConflicts(p, o), addServers(p, o)...)
	},
	fit: func(p view, o Object[spec.RealServer]) (spec.FieldErrors, bool) {
		key, err := spec.ParseServerKey(o.ID.Key)
		if err != nil {
			return nil, false // its address is not known yet
		}
		return p.fit(key.VirtualServer, o.Directors, func(v spec.VirtualServer) spec.FieldErrors {
			return v.Admit(key.Address, o.Spec(""))
		})
	},
	warn: func(p view, s *spec.Snapshot, o Object[spec.RealServer]) spec.Warnings {
		service, address, _ := strings.Cut(o.ID.Key, "/")
		return p.loopWarnings(s, service, "/address", map[string]spec.RealServer{address: o.Spec("")})
	},
}

// RealServerGroup has the rules for groups of real servers.
var RealServerGroup = Rules[spec.RealServerGroup]{
	onAdd: addServers[spec.RealServerGroup],
	fit: func(p view, o Object[spec.RealServerGroup]) (spec.FieldErrors, bool) {
		return p.fit(o.ID.Key, o.Directors, func(v spec.VirtualServer) spec.FieldErrors {
			planned := spec.Desired{VirtualServers: map[string]spec.VirtualServer{o.ID.Key: v}}
			return planned.FitRealServerGroup(o.ID.Key, o.Spec("")).Conflicts
		})
	},
	warn: func(p view, s *spec.Snapshot, o Object[spec.RealServerGroup]) spec.Warnings {
		return p.loopWarnings(s, o.ID.Key, "/servers", o.Spec("").Servers)
	},
}

// IPVSSettings has the rules for the IPVS settings.
var IPVSSettings = Rules[spec.IPVSSettings]{
	onAdd: func(p view, o Object[spec.IPVSSettings]) spec.FieldErrors {
		errs := settingsSyncConflicts(p, o)
		if v := o.Spec("").ConnectionSync; v != nil {
			errs = append(errs, o.refersTo(p, "/connection_sync", spec.KindVRRPInstance, v.Follow)...)
		}
		return errs
	},
}

// VRRPInstance has the rules for VRRP instances.
var VRRPInstance = Rules[spec.VRRPInstance]{
	onAdd: func(p view, o Object[spec.VRRPInstance]) spec.FieldErrors {
		tracked := slices.Sorted(maps.Keys(o.Spec("").TrackVirtualServers))
		return append(instanceConflicts(p, o), o.refersTo(p, "/track_virtual_servers", spec.KindVirtualServer, tracked...)...)
	},
	afterAdd: checkRouterIDSwap,
	onRemove: removeInstance,
	warn:     plannedHookWarnings,
}

// AnycastAddress has the rules for anycast addresses.
var AnycastAddress = Rules[spec.AnycastAddress]{
	onAdd: func(p view, o Object[spec.AnycastAddress]) spec.FieldErrors {
		v := o.Spec("")
		return append(o.refersTo(p, "/peers", spec.KindBGPPeer, v.Peers...),
			o.refersTo(p, "/track_virtual_servers", spec.KindVirtualServer, v.TrackVirtualServers...)...)
	},
}

// BGPPeer has the rules for BGP peers.
var BGPPeer = Rules[spec.BGPPeer]{
	onAdd: routerIDConflicts,
}

// CheckScript has the rules for check scripts.
var CheckScript = Rules[spec.CheckScript]{
	onAdd: func(p view, o Object[spec.CheckScript]) spec.FieldErrors {
		return lookalike(p, o, func(d spec.Desired) map[string]spec.CheckScript { return d.CheckScripts })
	},
}
