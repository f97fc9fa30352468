package vrrp

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// failoverImpact warns of an update that moves the VIPs to another director or takes them down for an election.
func failoverImpact(ctx context.Context, c *cluster.Cluster, key string, want map[string]spec.VRRPInstance) (diags diag.Diagnostics) {
	var active string
	before, after := map[string]int{}, map[string]int{} // priorities
	for name, d := range c.Directors {
		s, err := d.Snapshot(ctx)
		if err != nil {
			continue
		}
		instance, exists := s.VRRPInstances[d.KeyOf(cluster.ObjectID{Kind: spec.KindVRRPInstance, Key: key})]
		if !exists {
			continue
		}
		if instance.Status.State == spec.InstanceActive {
			active = name
		}
		before[name] = instance.Status.EffectivePriority
		will, stays := want[name]
		if stays {
			after[name] = before[name] + will.Priority - instance.Spec.Priority
		}
		if active == name && after[name] != 0 && !sameVirtualRouter(will, instance.Spec) {
			away := spec.ActiveDownInterval(will.Version, will.Priority, will.AdvertisementInterval.Std())
			diags.AddWarning(fmt.Sprintf("VRRP Instance %s Is Away For About %s", key, away.Round(100*time.Millisecond)),
				"With another virtual_router_id or interface it starts anew, on "+name+" as before.")
			return diags
		}
	}
	next := best(after, active)
	if active == "" || next == "" || next == active || best(before, active) != active {
		return diags
	}
	if _, stays := after[active]; stays && !want[next].Preempt {
		return diags
	}
	diags.AddWarning(fmt.Sprintf("VRRP Instance %s Hands Its Addresses Over Once", key),
		fmt.Sprintf("%s becomes active in the place of %s.", next, active))
	return diags
}

// best returns the director with the highest priority; of several, the active one.
func best(priorities map[string]int, active string) (name string) {
	for _, other := range slices.Sorted(maps.Keys(priorities)) {
		if name == "" || priorities[other] > priorities[name] || priorities[other] == priorities[name] && other == active {
			name = other
		}
	}
	return name
}
