package vrrp

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// sshWarning announces that VIPs which are in use will no longer lead to SSH. An upgrade of the provider plans that without any edit.
func sshWarning(c change) (diags diag.Diagnostics) {
	for _, director := range slices.Sorted(maps.Keys(c.Before)) {
		before, s := c.Before[director], c.Snapshots[director]
		after, stays := c.After[director]
		if !stays || s == nil || !c.Known("accept_mode", "recommended") || before.Spec.DropsPacketsToVIPs() {
			continue
		}

		closed := withoutSSH(s.Desired(), before.Key, before.Spec)
		closing := slices.DeleteFunc(withoutSSH(s.Desired(), before.Key, after), func(vip netip.Addr) bool {
			return slices.Contains(closed, vip) || !slices.Contains(before.Spec.VIPs(), vip)
		})
		if len(closing) > 0 {
			diags.AddWarning("VRRP Instance "+before.Key+" Closes SSH on Its VIPs", fmt.Sprintf("Only virtual servers use %s, so the "+
				"directors will drop new connections to TCP port 22 there. Open sessions and the directors' own addresses keep "+
				"working. If you log in through a VIP, set accept_mode = true.", spec.Join(closing, ", ")))
			return diags
		}
	}
	return nil
}

// withoutSSH returns the VIPs that an instance would close in a configuration.
func withoutSSH(d spec.Desired, name string, v spec.VRRPInstance) []netip.Addr {
	d.VRRPInstances = maps.Clone(d.VRRPInstances)
	d.VRRPInstances[name] = v

	running, _ := recommended.Derive(d, recommended.Usual())
	return running.VRRPInstances[name].WithoutSSH
}
