package serving

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// failingChecks returns the first failing checks of each director. A status lacks their configuration, from which the step is made.
func (c Cluster) failingChecks() (all spec.Warnings) {
	for _, director := range c.names() {
		s := c[director]
		if s == nil {
			continue
		}

		scripts := failingScripts(s, allScripts(s))
		for _, w := range slices.Concat(truncated(scripts), failingPools(s, slices.Sorted(maps.Keys(s.VirtualServers)))) {
			w.Director = director
			all = append(all, w)
		}
	}
	return all
}

// failingScripts returns the most definite failure first.
func failingScripts(s *spec.Snapshot, tracks map[string]spec.Track) (all spec.Warnings) {
	definiteness := func(name string) spec.Definiteness {
		return tracks[name].Definiteness(s.CheckScripts[name].Spec, s.CheckScripts[name].Status)
	}
	names := slices.SortedFunc(maps.Keys(tracks), func(a, b string) int {
		return cmp.Or(cmp.Compare(definiteness(b), definiteness(a)), cmp.Compare(a, b))
	})

	for _, name := range names {
		if script, exists := s.CheckScripts[name]; exists && script.Status.IsTrouble() {
			all = append(all, spec.Warning{
				Code: spec.WarningScriptFailing, Object: spec.KindCheckScript.Named(name), Message: script.Status.Reason,
				Step: spec.Inspect("", script.Spec.InspectCommand()),
			})
		}
	}
	return all
}

func allScripts(s *spec.Snapshot) map[string]spec.Track {
	tracks := map[string]spec.Track{}
	for name := range s.CheckScripts {
		tracks[name] = spec.Track{}
	}
	return tracks
}

// failingPools returns the first failing real server of some services.
func failingPools(s *spec.Snapshot, names []string) (all spec.Warnings) {
	for _, name := range names {
		service, first := s.VirtualServers[name], ""
		for address, server := range service.RealServers {
			if server.Status.IsTrouble() && (first == "" || address < first) {
				first = address
			}
		}
		if first == "" || len(all) == maxListed {
			continue
		}

		server := service.RealServers[first]
		address, err := netip.ParseAddrPort(first)
		step := server.Status.Fault.Step(address.Addr(), service.Spec.Address)
		if check := service.Spec.Resolve(server.Spec).HealthCheck; check != nil && step == (spec.Step{}) {
			step = spec.Inspect("", check.InspectCommand(address))
		}

		if step != (spec.Step{}) && err == nil {
			all = append(all, spec.Warning{
				Code: spec.WarningServerUnhealthy, Object: spec.KindVirtualServer.Named(name), Message: server.Status.Reason, Step: step,
			})
		}
	}
	return all
}

// withCheckCommand gives a problem the command of the failing check that causes it.
func (c Cluster) withCheckCommand(w spec.Warning) spec.Warning {
	s := c[w.Director]
	if s == nil || w.Step.Command != "" {
		return w
	}

	var causes spec.Warnings
	switch spec.Reason(w.Reason) {
	case ChecksFail, FailOpen, SorryServer, BackupServers:
		causes = failingPools(s, []string{w.Object.Name})
	case TrackerFails, TrackerUnproven, Ineligible, NoHolder:
		causes = failingScripts(s, trackedScripts(s, w.Object))
	}

	if len(causes) > 0 {
		w.Step = spec.Inspect(w.Step.Advice, causes[0].Step.Command)
	}
	return w
}

// trackedScripts returns the check scripts on which a VIP depends.
func trackedScripts(s *spec.Snapshot, object spec.Subject) map[string]spec.Track {
	tracks := map[string]spec.Track{}
	switch object.Kind {
	case spec.KindAnycastAddress:
		for _, name := range s.AnycastAddresses[object.Name].Spec.TrackScripts {
			tracks[name] = spec.Track{}
		}
	case spec.KindVRRPInstance:
		for _, v := range RunningGroup(s, s.VRRPInstances[object.Name]) {
			maps.Copy(tracks, v.TrackScripts)
		}
	}
	return tracks
}
