package ipvssettings

import (
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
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
		served, stopped := affectedServices(c.Snapshots[director], before, after)

		// AddWarning drops the duplicates of other directors.
		if stopped != nil {
			diags.AddWarning("IPVS Settings Resource Gives Up IP Forwarding", fmt.Sprintf(
				"Unless another resource in this plan keeps it on, IP forwarding returns to the value that the host had before. If that "+
					"is off, virtual server %s stops for as long as it uses nat.", spec.FirstFew(stopped)))
		}

		endsSync := before.ConnectionSync != nil && after.ConnectionSync == nil
		canFailOver := served != nil && len(c.Before) > 1
		if endsSync && canFailOver {
			diags.AddWarning("IPVS Settings Resource Gives Up Connection Sync", fmt.Sprintf(
				"Unless another resource in this plan keeps connection_sync, a failover breaks the open connections of virtual server %s.",
				spec.FirstFew(served)))
		}
	}
	return diags
}

// affectedServices returns the virtual servers that a director can serve, and those among them that the change stops.
func affectedServices(s *spec.Snapshot, before, after spec.IPVSSettings) (served, stopped []string) {
	for _, name := range slices.Sorted(maps.Keys(s.VirtualServers)) {
		if serving.CanServe(s, name).Verdict != serving.Yes {
			continue
		}
		served = append(served, name)

		service := s.VirtualServers[name]
		family := service.Spec.AddressFamily()
		losesForwarding := forwards(before, family) && !forwards(after, family)
		if losesForwarding && usesNAT(service) {
			stopped = append(stopped, name)
		}
	}
	return served, stopped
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
