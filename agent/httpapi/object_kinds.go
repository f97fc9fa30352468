package httpapi

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxGroup bounds the body of a PUT of a group: ten thousand servers are about 1 MB.
const maxGroup = 32 << 20

// namedKind is a kind whose objects have a name. Objects and states return them by that.
func namedKind[Spec, State any](
	kind spec.Kind, objects func(spec.Desired) map[string]Spec, validate func(*Spec) spec.FieldErrors,
	fit func(d spec.Desired, name string, v Spec) spec.Fit, states func(spec.Status) map[string]State,
) objectKind[Spec, State] {
	return objectKind[Spec, State]{
		specKind:    kind,
		validateKey: spec.ValidateName,
		find: func(d spec.Desired, name string) (Spec, bool) {
			v, ok := objects(d)[name]
			return v, ok
		},
		validate: func(_ string, v *Spec) spec.FieldErrors { return validate(v) },
		fit:      fit,
		status:   func(s spec.Status, name string) State { return states(s)[name] },
	}
}

func vrrpInstanceKind() objectKind[spec.VRRPInstance, spec.VRRPInstanceStatus] {
	k := namedKind(spec.KindVRRPInstance, func(d spec.Desired) map[string]spec.VRRPInstance { return d.VRRPInstances },
		(*spec.VRRPInstance).Validate, spec.Desired.FitVRRPInstance, func(s spec.Status) map[string]spec.VRRPInstanceStatus { return s.VRRPInstances })
	k.deleteChanges = deleteInstance
	return k
}

func virtualServerKind() objectKind[spec.VirtualServer, spec.VirtualServerStatus] {
	k := namedKind(spec.KindVirtualServer, func(d spec.Desired) map[string]spec.VirtualServer { return d.VirtualServers },
		(*spec.VirtualServer).Validate, spec.Desired.FitVirtualServer, func(s spec.Status) map[string]spec.VirtualServerStatus { return s.VirtualServers })
	k.prepare, k.deleteChanges, k.remains = renameService, deleteService, remainsOfService
	return k
}

// realServerKind is a single real server.
func realServerKind() objectKind[spec.RealServer, spec.RealServerStatus] {
	return objectKind[spec.RealServer, spec.RealServerStatus]{
		specKind: spec.KindRealServer,
		validateKey: func(key string) spec.FieldErrors {
			if _, err := spec.ParseServerKey(key); err != nil {
				return spec.FieldErrors{{Pointer: "/address", Detail: err.Error()}}
			}
			return nil
		},
		find: func(d spec.Desired, key string) (spec.RealServer, bool) {
			parsed, err := spec.ParseServerKey(key)
			v, ok := d.RealServers.Get(parsed)
			return v, ok && err == nil
		},
		validate: func(key string, v *spec.RealServer) spec.FieldErrors {
			parsed, _ := spec.ParseServerKey(key) // validateKey has accepted it
			return v.Validate(parsed.Address)
		},
		fit: func(d spec.Desired, key string, v spec.RealServer) spec.Fit {
			parsed, _ := spec.ParseServerKey(key) // validateKey has accepted it
			return d.FitRealServer(parsed, v)
		},
		prepare: func(d spec.Desired, key string, _ spec.RealServer, r request) (spec.Desired, []spec.Change) {
			parsed, _ := spec.ParseServerKey(key) // validateKey has accepted it
			planned := hasGroup(d, parsed.VirtualServer) && r.resource.MayUngroup(d, parsed.VirtualServer, time.Now())
			if !r.ungroup && !planned {
				return d, nil
			}
			return d.DissolveGroup(parsed.VirtualServer, planned)
		},
		putChanges: func(d spec.Desired, key string, v spec.RealServer) []spec.Change {
			parsed, _ := spec.ParseServerKey(key) // validateKey has accepted it
			return d.PutServer(parsed, v)
		},
		deleteChanges: deleteServer,
		draining: func(d spec.Desired, key string) (spec.RealServer, bool) {
			parsed, err := spec.ParseServerKey(key)
			drain, _ := d.Drains.Get(parsed)
			if err != nil || !drain.Removes() {
				return spec.RealServer{}, false
			}
			return *drain.Server, true
		},
		status: func(s spec.Status, key string) spec.RealServerStatus {
			parsed, _ := spec.ParseServerKey(key) // validateKey has accepted it
			return s.VirtualServers[parsed.VirtualServer].RealServers[parsed.Address.String()]
		},
	}
}

// realServerGroupKind is all real servers of a virtual server. Single servers are found as a group, too, so that a
// create of a group does not take them over by accident.
func realServerGroupKind() objectKind[spec.RealServerGroup, spec.RealServerGroupStatus] {
	return objectKind[spec.RealServerGroup, spec.RealServerGroupStatus]{
		specKind:    spec.KindRealServerGroup,
		validateKey: spec.ValidateName,
		find: func(d spec.Desired, key string) (spec.RealServerGroup, bool) {
			group, owned := d.Group(key)
			return group, owned || len(group.Servers) > 0
		},
		isComplete: hasGroup,
		maxBody:    maxGroup,
		validate:   func(_ string, v *spec.RealServerGroup) spec.FieldErrors { return v.Validate() },
		fit:        spec.Desired.FitRealServerGroup,
		status: func(s spec.Status, key string) spec.RealServerGroupStatus {
			return spec.RealServerGroupStatus{RealServers: s.VirtualServers[key].RealServers}
		},
		putChanges: func(d spec.Desired, key string, v spec.RealServerGroup) []spec.Change {
			return d.PutGroup(key, v, time.Now())
		},
		deleteChanges: deleteGroup,
		remains:       remainsOfGroup,
		draining: func(d spec.Desired, key string) (spec.RealServerGroup, bool) {
			return spec.RealServerGroup{Servers: map[string]spec.RealServer{}}, len(d.Removing(key)) > 0
		},
	}
}

func checkScriptKind() objectKind[spec.CheckScript, spec.CheckScriptStatus] {
	return namedKind(spec.KindCheckScript, func(d spec.Desired) map[string]spec.CheckScript { return d.CheckScripts },
		(*spec.CheckScript).Validate, spec.Desired.FitCheckScript, func(s spec.Status) map[string]spec.CheckScriptStatus { return s.CheckScripts })
}

func bgpPeerKind() objectKind[spec.BGPPeer, spec.BGPPeerState] {
	k := namedKind(spec.KindBGPPeer, func(d spec.Desired) map[string]spec.BGPPeer { return d.BGPPeers },
		(*spec.BGPPeer).Validate, spec.Desired.FitBGPPeer, func(s spec.Status) map[string]spec.BGPPeerState { return s.BGPPeers })
	k.deleteChanges = deletePeer
	return k
}

func anycastAddressKind() objectKind[spec.AnycastAddress, spec.AnycastAddressState] {
	return namedKind(spec.KindAnycastAddress, func(d spec.Desired) map[string]spec.AnycastAddress { return d.AnycastAddresses },
		(*spec.AnycastAddress).Validate, spec.Desired.FitAnycastAddress, func(s spec.Status) map[string]spec.AnycastAddressState { return s.AnycastAddresses })
}

func ipvsSettingsKind() objectKind[spec.IPVSSettings, spec.IPVSSettingsState] {
	return objectKind[spec.IPVSSettings, spec.IPVSSettingsState]{
		specKind:    spec.KindIPVSSettings,
		validateKey: func(string) spec.FieldErrors { return nil }, // each director has one
		find: func(d spec.Desired, _ string) (spec.IPVSSettings, bool) {
			if d.IPVSSettings == nil {
				return spec.IPVSSettings{}, false
			}
			return *d.IPVSSettings, true
		},
		validate: func(_ string, v *spec.IPVSSettings) spec.FieldErrors { return v.Validate() },
		fit:      func(d spec.Desired, _ string, v spec.IPVSSettings) spec.Fit { return d.FitIPVSSettings(v) },
		status:   func(s spec.Status, _ string) spec.IPVSSettingsState { return s.IPVSSettings },
	}
}
