package httpapi

import (
	"net/netip"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxGroup bounds the body of a PUT of a group: ten thousand servers are about 1 MB.
const maxGroup = 32 << 20

// registerObjects adds the routes of every kind. It cannot loop over spec.ObjectKinds, because huma derives the
// OpenAPI schemas from type arguments.
func registerObjects(h huma.API, a *api) {
	registerNamed[instancePut](h, a, vipKind(spec.VRRPInstanceKind, spec.VRRPInstance.VIPs))
	registerNamed[namePut](h, a, virtualServerKind())
	registerNamed[namePut](h, a, plainKind(spec.CheckScriptKind))
	registerNamed[anycastPut](h, a, anycastAddressKind())
	registerNamed[namePut](h, a, plainKind(spec.BGPPeerKind))
	registerKind[ServerPath, serverPut, serverDelete](h, a, realServerKind())
	registerKind[NamePath, namePut, nameDelete](h, a, realServerGroupKind(a.config.Discover))
	registerKind[SettingsPath, settingsPut, settingsDelete](h, a, plainKind(spec.IPVSSettingsKind))
}

// plainKind is a kind whose writes affect only the object itself.
func plainKind[Spec, State any](kind *spec.Descriptor[Spec, State]) objectKind[Spec, State] {
	return objectKind[Spec, State]{Descriptor: kind}
}

func virtualServerKind() objectKind[spec.VirtualServer, spec.VirtualServerStatus] {
	k := plainKind(spec.VirtualServerKind)
	k.prepare = renameService
	k.fit = fitService
	k.deleteChanges = deleteService
	k.remains = remainsOfService
	return k
}

// fitService checks a virtual server against the other objects.
func fitService(d spec.Desired, name string, v spec.VirtualServer, r request) spec.Fit {
	fit := d.FitVirtualServer(name, v)

	// A verified update may conflict with real servers that the same plan changes or removes, because it is staged
	// until all servers fit.
	isVerifiedUpdate := r.verify && !r.isCreate()
	if fit.Conflicts != nil && isVerifiedUpdate {
		fit.Conflicts = staging.Unplanned(fit.Conflicts, d, name, r.resource, v)
	}
	return fit
}

func anycastAddressKind() objectKind[spec.AnycastAddress, spec.AnycastAddressState] {
	k := vipKind(spec.AnycastAddressKind, func(v spec.AnycastAddress) []netip.Addr { return v.Addresses })
	k.fit = func(d spec.Desired, name string, v spec.AnycastAddress, r request) spec.Fit {
		return d.Sharing(r.sharedVIPs).FitAnycastAddress(name, d.WithLocalPeers(name, v, r.elsewhere))
	}
	return k
}

func realServerKind() objectKind[spec.RealServer, spec.RealServerStatus] {
	return objectKind[spec.RealServer, spec.RealServerStatus]{
		Descriptor:    spec.RealServerKind,
		prepare:       ungroup,
		putChanges:    putServer,
		deleteChanges: deleteServer,
		draining:      drainingServer,
	}
}

// ungroup dissolves the group that owns a real server, if the request or its plan specifies that. Otherwise the PUT
// conflicts with the group.
func ungroup(d spec.Desired, key string, _ spec.RealServer, r request) (spec.Desired, []spec.Change) {
	parsed, _ := spec.ParseServerKey(key) // ValidateKey has accepted it
	planned := hasGroup(d, parsed.VirtualServer) && r.resource.MayUngroup(d, parsed.VirtualServer)
	if !r.ungroup && !planned {
		return d, nil
	}

	// In a planned switch, each remaining server belongs to the group's resource until its own create arrives.
	return d.DissolveGroup(parsed.VirtualServer, planned)
}

func putServer(d spec.Desired, key string, v spec.RealServer) []spec.Change {
	parsed, _ := spec.ParseServerKey(key) // ValidateKey has accepted it
	return d.PutServer(parsed, v)
}

// drainingServer returns a real server that was deleted and is still draining.
func drainingServer(d spec.Desired, key string) (spec.RealServer, bool) {
	parsed, err := spec.ParseServerKey(key)
	drain, _ := d.Drains.Get(parsed)
	if err != nil || !drain.Removes() {
		return spec.RealServer{}, false
	}
	return *drain.Server, true
}

func realServerGroupKind(discover Discover) objectKind[spec.RealServerGroup, spec.RealServerGroupStatus] {
	return objectKind[spec.RealServerGroup, spec.RealServerGroupStatus]{
		Descriptor: spec.RealServerGroupKind,
		isComplete: hasGroup,
		maxBody:    maxGroup,
		putChanges: func(d spec.Desired, key string, v spec.RealServerGroup) []spec.Change {
			return d.PutGroup(key, v, time.Now())
		},
		lookUp:        discover.lookUp,
		deleteChanges: deleteGroup,
		remains:       remainsOfGroup,
		draining: func(d spec.Desired, key string) (spec.RealServerGroup, bool) {
			return spec.RealServerGroup{Servers: map[string]spec.RealServer{}}, len(d.Removing(key)) > 0
		},
	}
}

func hasGroup(d spec.Desired, service string) bool {
	_, ok := d.Groups[service]
	return ok
}
