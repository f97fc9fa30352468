package doctor

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// otherWarning reports the agent's warnings that no earlier cause has found.
func otherWarning() Cause {
	return Cause{
		Name:    "warning",
		Symptom: "The agent reports another warning, or an object is out of service",
		Remedy:  "Follow the finding",
		find:    findOtherWarning,
	}
}

func findOtherWarning(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	_, firewallErr := d.firewall()
	for _, w := range d.Status.AllWarnings() {
		// If the firewall could be read, its own causes have reported the details.
		detailedEarlier := w.Code == spec.WarningFirewallDrops && firewallErr == nil
		if w.Code == spec.WarningDuplicateAddress {
			detailedEarlier = d.hasFound("server_answers_arp", "adverts_unheard", "adverts_at_odds", "adverts_dropped")
		}
		if detailedEarlier || d.found.Contains(w) {
			continue
		}
		if w.Object.Kind == "" {
			w.Object.Name = "lvs-agent" // the message names the file or setting
		}
		all = append(all, w)
	}

	if !d.hasFound("ipvs_missing", "scheduler_missing", "agent_down") {
		all = append(all, d.outOfService()...)
	}
	return all, nil
}

// outOfService returns a warning for each object that is not operational.
func (d *Director) outOfService() (all spec.Warnings) {
	for kind, code := range map[*spec.KindInfo]spec.WarningCode{
		&spec.BGPPeerKind.KindInfo: spec.WarningBGPSession, &spec.AnycastAddressKind.KindInfo: spec.WarningAnycastNotAdvertised,
	} {
		for name, c := range kind.Conditions(d.Status) {
			if c.Problem != "" {
				all = append(all, spec.Warning{Code: code, Object: kind.Kind.Named(name), Message: c.Problem})
			}
		}
	}
	for name, v := range d.Status.CheckScripts {
		if v.IsTrouble() {
			all = append(all, spec.Warning{
				Code:    spec.WarningScriptFailing,
				Object:  spec.KindCheckScript.Named(name),
				Message: "the script is failing: " + v.Reason,
			})
		}
	}
	slices.SortFunc(all, func(a, b spec.Warning) int { return strings.Compare(a.Object.String(), b.Object.String()) })

	for _, name := range slices.Sorted(maps.Keys(d.Status.VRRPInstances)) {
		if v := d.Status.VRRPInstances[name]; v.IsTrouble() {
			all = append(all, spec.Warning{
				Code:    spec.WarningInstanceFault,
				Object:  spec.KindVRRPInstance.Named(name),
				Message: "the instance is in the fault state: " + v.Reason,
			})
		}
	}

	for _, name := range slices.Sorted(maps.Keys(d.Status.VirtualServers)) {
		v := d.Status.VirtualServers[name]
		if v.State == spec.ServiceDegraded {
			all = append(all, spec.Warning{
				Code:    spec.WarningServiceDegraded,
				Object:  spec.KindVirtualServer.Named(name),
				Message: "the service is degraded: " + v.Reason,
			})
		}
		for _, address := range slices.Sorted(maps.Keys(v.RealServers)) {
			if s := v.RealServers[address]; s.IsTrouble() {
				all = append(all, spec.Warning{
					Code:    spec.WarningServerUnhealthy,
					Object:  spec.KindRealServer.Named(name + "/" + address),
					Message: "the server fails its health check: " + s.Reason,
				})
			}
		}
	}
	return all
}
