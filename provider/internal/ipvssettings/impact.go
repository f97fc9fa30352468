package ipvssettings

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

// settingsImpact warns of a change that takes from served virtual servers what they depend on. A destroy is not verified.
func settingsImpact(_ context.Context, _ *impact.Plan, c impact.Change[spec.IPVSSettings]) (diags diag.Diagnostics) {
	if !c.Known("sysctls", "connection_sync") {
		return nil
	}
	for _, director := range slices.Sorted(maps.Keys(c.Before)) {
		s, before, after := c.Snapshots[director], c.Before[director].Spec, c.After[director]
		var served, stopped []string
		for _, name := range slices.Sorted(maps.Keys(s.VirtualServers)) {
			if service := s.VirtualServers[name]; serving.CanServe(s, name).Verdict == serving.Yes {
				family := service.Spec.AddressFamily()
				if served = append(served, name); forwards(before, family) && !forwards(after, family) && usesNAT(service) {
					stopped = append(stopped, name)
				}
			}
		}
		// AddWarning drops the duplicates of other directors.
		if stopped != nil {
			diags.AddWarning("IPVS Settings Stop Virtual Server "+spec.FirstFew(stopped),
				"nat needs IP forwarding, which these settings no longer turn on. It returns to the value that the host had before.")
		}
		if served != nil && before.ConnectionSync != nil && after.ConnectionSync == nil && len(c.Before) > 1 {
			diags.AddWarning("IPVS Settings End Connection Sync",
				fmt.Sprintf("From now on, a failover breaks the open connections of virtual server %s.", spec.FirstFew(served)))
		}
	}
	return diags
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
