package localservice

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Results returns the result of everything that an instance tracks itself, whether or not it proves the service.
func (h Host) Results(instance string) (all []spec.TrackerStatus) {
	add := func(kind spec.TrackerKind, tracks map[string]spec.Track, resultOf func(string) (spec.TrackerResult, string)) {
		for _, name := range slices.Sorted(maps.Keys(tracks)) {
			result, reason := resultOf(name)
			all = append(all, spec.TrackerStatus{Kind: kind, Name: name, Result: result, Inverse: tracks[name].Inverse, Reason: reason})
		}
	}

	v := h.Desired.VRRPInstances[instance]
	add(spec.TrackerScript, v.TrackScripts, h.scriptResult)
	add(spec.TrackerInterface, v.TrackInterfaces, h.interfaceResult)
	add(spec.TrackerVirtualServer, v.TrackVirtualServers, h.serviceResult)
	return all
}

func (h Host) scriptResult(name string) (_ spec.TrackerResult, reason string) {
	state := h.Script(name)
	return state.Result(), state.Reason
}

func (h Host) interfaceResult(name string) (_ spec.TrackerResult, reason string) {
	if err := h.Carrier(name); err != nil {
		return spec.TrackerFailing, err.Error()
	}
	return spec.TrackerPassing, ""
}

func (h Host) serviceResult(name string) (_ spec.TrackerResult, reason string) {
	switch up, known := h.Service(name); {
	case !known:
		return spec.TrackerPending, ""
	case !up:
		return spec.TrackerFailing, "it is down"
	}
	return spec.TrackerPassing, ""
}
