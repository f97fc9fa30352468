package ipvssettings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

// settingsImpact warns of a change that takes from served virtual servers what they depend on. A destroy is not verified.
func settingsImpact(c impact.Change[spec.IPVSSettings]) (diags diag.Diagnostics) {
	if !c.Known("sysctls", "connection_sync") {
		return nil
	}

	for _, director := range slices.Sorted(maps.Keys(c.Before)) {
		before, after := c.Before[director].Spec, c.After[director]
		served, stopped := affectedServices(c, director)

		// AddWarning drops the duplicates of other directors.
		if kept := leftOn(before, after); kept != nil {
			diags.AddWarning("Removed Sysctls Stay On", fmt.Sprintf(
				"Removing a setting does not turn off %s, because Docker, kube-proxy or another program may rely on that by now. "+
					"After a reboot, the host's own settings apply. To turn one off now, set it to false instead.",
				strings.Join(kept, " and ")))
		}

		if stopped != nil {
			diags.AddWarning("IPVS Settings Resource Gives Up IP Forwarding", fmt.Sprintf(
				"Unless another resource in this plan or the host's own settings keep IP forwarding on, virtual server %s stops "+
					"for as long as it uses nat: now if the setting is false, and otherwise after a reboot.", spec.FirstFew(stopped)))
		}

		endsSync := before.ConnectionSync != nil && after.ConnectionSync == nil
		if canFailOver := len(c.Before) > 1; endsSync && canFailOver {
			diags.Append(syncLoss(c, director, served)...)
		}
	}
	return diags
}

// syncLoss warns of the served virtual servers for which no derived sync replaces the configured one.
func syncLoss(c impact.Change[spec.IPVSSettings], director string, served []string) (diags diag.Diagnostics) {
	withoutSettings := spec.Desired{VRRPInstances: spec.Specs(c.Snapshots[director].VRRPInstances)}
	derivesSync := withoutSettings.DerivesSync()

	unsynced := slices.DeleteFunc(served, func(name string) bool { return derivesSync(plannedService(c, director, name)) })
	if len(unsynced) > 0 {
		diags.AddWarning("IPVS Settings Resource Gives Up Connection Sync", fmt.Sprintf(
			"A failover breaks the open connections of virtual server %s, unless another resource in this plan keeps "+
				"connection_sync, or the virtual server is on a VRRP instance and gets recommended = true.", spec.FirstFew(unsynced)))
	}
	return diags
}

// affectedServices returns the virtual servers that a director can serve, and those among them that the change stops.
func affectedServices(c impact.Change[spec.IPVSSettings], director string) (served, stopped []string) {
	s, before, after := c.Snapshots[director], c.Before[director].Spec, c.After[director]

	for _, name := range slices.Sorted(maps.Keys(s.VirtualServers)) {
		if serving.CanServe(s, name).Verdict != spec.VerdictYes {
			continue
		}
		served = append(served, name)

		service := s.VirtualServers[name]
		family := service.Spec.AddressFamily()
		losesForwarding := forwards(before, family) && !forwards(after, family)
		const hasForceForwarding = false // a snapshot does not show it
		derives := recommended.DerivesForwarding(spec.Desired{IPVSSettings: &after}, new(plannedService(c, director, name)), hasForceForwarding)
		if losesForwarding && usesNAT(service) && !derives {
			stopped = append(stopped, name)
		}
	}
	return served, stopped
}

// plannedService returns a virtual server as the plan leaves it, as far as that is known yet.
func plannedService(c impact.Change[spec.IPVSSettings], director, name string) spec.VirtualServer {
	if planned, isPlanned := c.Planned(spec.KindVirtualServer.Named(name), director).VirtualServers[name]; isPlanned {
		return planned
	}
	return c.Snapshots[director].VirtualServers[name].Spec
}

// leftOn returns the sysctls that a change removes, and that the agent leaves on for other programs.
func leftOn(before, after spec.IPVSSettings) (names []string) {
	was, is := cmp.Or(before.Sysctls, &spec.IPVSSysctls{}), cmp.Or(after.Sysctls, &spec.IPVSSysctls{})
	for _, s := range []struct {
		name    string
		was, is *bool
	}{
		{"sysctls.ip_forward", was.IPForward, is.IPForward},
		{"sysctls.ipv6_forward", was.IPv6Forward, is.IPv6Forward},
		{"sysctls.conntrack", was.Conntrack, is.Conntrack},
	} {
		if wasOn := s.was != nil && *s.was; wasOn && s.is == nil {
			names = append(names, s.name)
		}
	}
	return names
}

func forwards(v spec.IPVSSettings, family spec.Family) bool {
	if v.Sysctls == nil {
		return false
	}
	on := v.Sysctls.IPForward
	if family == spec.IPv6 {
		on = v.Sysctls.IPv6Forward
	}
	return on != nil && *on
}

func usesNAT(service spec.VirtualServerSnapshot) bool {
	for _, server := range service.RealServers {
		if server.Spec.Method(&service.Spec) == spec.NAT {
			return true
		}
	}
	return false
}
