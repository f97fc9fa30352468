package impact

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file announces that VIPs which are in use will no longer lead to SSH.

// InstanceClosesSSH does so for a change of an instance. An upgrade of the provider plans that without any edit.
func InstanceClosesSSH(c Change[spec.VRRPInstance]) (diags diag.Diagnostics) {
	for director, before := range c.Before {
		after, stays := c.After[director]
		if !stays || !c.Known("accept_mode", "recommended") || spec.ETag(before.Spec) == spec.ETag(after) {
			continue
		}

		present := c.Snapshots[director].Desired()
		planned := present
		planned.VRRPInstances = maps.Clone(present.VRRPInstances)
		planned.VRRPInstances[before.Key] = after
		diags.Append(closesSSH(present, planned)...)
	}
	return diags
}

// ServiceClosesSSH does so for the first virtual server of a VIP, and for the last one that can use the port.
func ServiceClosesSSH(c Change[spec.VirtualServer]) (diags diag.Diagnostics) {
	for director, s := range c.Snapshots {
		before, existed := c.Before[director]
		after, stays := c.After[director]
		if stays && !c.Known("address", "port", "additional_ports", "protocol", "firewall_mark") {
			continue
		}

		// A director that has missed the service only catches up on what an earlier plan has announced.
		isCreated, isMoved := len(c.Before) == 0, existed && after.Address != before.Spec.Address
		hasNewAddress := stays && (isCreated || isMoved)
		usedPort, usesPort := existed && recommended.MayUseSSHPort(&before.Spec), stays && recommended.MayUseSSHPort(&after)
		if freesPort := usedPort && !usesPort; !hasNewAddress && !freesPort {
			continue
		}

		present := s.Desired()
		planned := present
		planned.VirtualServers, planned.VRRPInstances = maps.Clone(present.VirtualServers), maps.Clone(present.VRRPInstances)
		delete(planned.VirtualServers, before.Key)
		if stays {
			planned.VirtualServers[c.Key] = after
		}
		for name := range present.VRRPInstances {
			maps.Copy(planned.VRRPInstances, c.Planned(spec.KindVRRPInstance.Named(name), director).VRRPInstances)
		}
		diags.Append(closesSSH(present, planned)...)
	}
	return diags
}

func closesSSH(present, planned spec.Desired) (diags diag.Diagnostics) {
	before, _ := recommended.Derive(present, recommended.Usual())
	after, _ := recommended.Derive(planned, recommended.Usual())

	for _, name := range slices.Sorted(maps.Keys(before.VRRPInstances)) {
		was := before.VRRPInstances[name]
		wasClosed := func(vip netip.Addr) bool {
			return was.DropsPacketsToVIPs() || slices.Contains(was.WithoutSSH, vip) || !slices.Contains(was.VIPs(), vip)
		}

		if closing := slices.DeleteFunc(after.VRRPInstances[name].WithoutSSH, wasClosed); len(closing) > 0 {
			diags.AddWarning("VRRP Instance "+name+" Closes SSH on Its VIPs", fmt.Sprintf("Only virtual servers use %s, so the "+
				"directors will drop new connections to TCP port 22 there. Open sessions and the directors' own addresses keep "+
				"working. If you log in through a VIP, set accept_mode = true in its lvs_vrrp_instance.", spec.Join(closing, ", ")))
		}
	}
	return diags
}
