package conflicts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has the rules between objects on the same director.

// anycastConflicts reports conflicts between an object of any kind and anycast addresses.
func anycastConflicts[Spec any](v view, o Object[Spec]) spec.FieldErrors {
	errs := v.onAny(o.Directors, func(director string, after spec.Desired) spec.FieldErrors {
		return after.AnycastConflicts(o.ID.Key, o.Spec(director))
	})

	for i, e := range errs {
		errs[i].Pointer = o.Pointer("", e.Pointer)
		if strings.HasPrefix(e.Pointer, spec.PointerToServers) {
			errs[i].Pointer = ""
		}
	}
	return errs
}

// routerIDConflicts reports a peer that gives a director another BGP identifier than a peer planned before.
func routerIDConflicts(v view, o Object[spec.BGPPeer]) (errs spec.FieldErrors) {
	for _, director := range o.Directors {
		id := o.Spec(director).RouterID
		for name, other := range v.On(director).After.BGPPeers {
			bothSet := id.IsValid() && other.RouterID.IsValid()
			if name != o.ID.Key && bothSet && id != other.RouterID {
				errs = append(errs, spec.FieldError{Pointer: o.Pointer(director, "/router_id"), Detail: fmt.Sprintf(
					"another BGP peer sets the router ID of %s to %s: a director has only one", director, other.RouterID)})
				break
			}
		}
	}
	return errs
}

func instanceConflicts(v view, o Object[spec.VRRPInstance]) (errs spec.FieldErrors) {
	for _, director := range o.Directors {
		planned := spec.Desired{VRRPInstances: v.On(director).After.VRRPInstances}
		for _, e := range planned.FitVRRPInstance(o.ID.Key, o.Spec(director)).Conflicts {
			e.Pointer = o.Pointer(director, e.Pointer)
			if !slices.Contains(errs, e) {
				errs = append(errs, e)
			}
		}
	}
	return errs
}

// lookalike reports another object whose name differs only in case. names returns the objects of the kind.
func lookalike[Spec any](v view, o Object[Spec], names func(spec.Desired) map[string]Spec) spec.FieldErrors {
	return v.onAny(o.Directors, func(_ string, after spec.Desired) spec.FieldErrors {
		if like := spec.Lookalike(names(after), o.ID.Key); like != "" {
			return spec.FieldErrors{{Pointer: "/name", Detail: fmt.Sprintf(
				"%s %q in this configuration differs only in case: use a different name", o.ID.Kind, like)}}
		}
		return nil
	})
}

// The kernel cannot combine connection sync with real servers of another address family than their service.

func settingsSyncConflicts(v view, o Object[spec.IPVSSettings]) spec.FieldErrors {
	return v.onAny(o.Directors, func(director string, after spec.Desired) spec.FieldErrors {
		services := spec.Desired{VirtualServers: after.VirtualServers, RealServers: after.RealServers}
		return services.FitIPVSSettings(o.Spec(director)).Conflicts
	})
}

func serviceSyncConflicts(v view, o Object[spec.VirtualServer]) spec.FieldErrors {
	alone := spec.Desired{VirtualServers: map[string]spec.VirtualServer{o.ID.Key: o.Spec("")}}
	return v.onAny(o.Directors, func(_ string, after spec.Desired) spec.FieldErrors {
		return syncConflicts(after.IPVSSettings, alone, "/sorry_server")
	})
}

// serverSyncConflicts relies on Terraform to plan the service first, if at all.
func serverSyncConflicts(v view, o Object[spec.RealServer]) spec.FieldErrors {
	key, err := spec.ParseServerKey(o.ID.Key)
	if err != nil {
		return spec.FieldErrors{{Pointer: "/address", Detail: err.Error()}}
	}

	return v.onAny(o.Directors, func(_ string, after spec.Desired) spec.FieldErrors {
		service, planned := after.VirtualServers[key.VirtualServer]
		if !planned {
			return nil
		}

		// The rule for the virtual server covers its sorry server.
		service.SorryServer = nil
		return syncConflicts(after.IPVSSettings, spec.Desired{
			VirtualServers: map[string]spec.VirtualServer{key.VirtualServer: service},
			RealServers:    spec.Servers[spec.RealServer]{key.VirtualServer: {key.Address: {}}},
		}, "/address")
	})
}

// syncConflicts reports why an object and planned settings exclude each other, at the given attribute of the object.
func syncConflicts(settings *spec.IPVSSettings, object spec.Desired, pointer string) spec.FieldErrors {
	if settings == nil {
		return nil
	}

	var errs spec.FieldErrors
	for _, e := range object.FitIPVSSettings(*settings).Conflicts {
		errs = append(errs, spec.FieldError{Pointer: pointer, Detail: e.Detail})
	}
	return errs
}
