package conflicts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

// routerSlot is what only one VRRP instance of a director can have.
type routerSlot struct {
	iface  string
	family spec.Family
	id     int
}

func slotOf(v spec.VRRPInstance) routerSlot {
	return routerSlot{v.Interface, v.Family(), v.VirtualRouterID}
}

// checkRouterIDSwap reports instances that take each other's router ID. Each write would have to follow the other one.
func checkRouterIDSwap(ctx context.Context, p *Plan, o Object[spec.VRRPInstance]) (errs spec.FieldErrors) {
	directors, _ := p.cluster.Find(o.Directors)
	snapshots := cluster.Snapshots(ctx, directors).Values()

	p.with(func(v view) {
		for _, director := range o.Directors {
			if snapshots[director] == nil {
				continue
			}

			if others := swapsWith(v.On(director), snapshots[director], o.ID.Key); len(others) > 0 {
				errs = spec.FieldErrors{{Pointer: o.Pointer(director, "/virtual_router_id"), Detail: fmt.Sprintf(
					"this plan swaps router IDs between the VRRP instances %s and %s, and neither can go first: give one "+
						"of them an unused ID, apply, and then set the final IDs one apply at a time", o.ID.Key, strings.Join(others, ", "))}}
				return
			}
		}
	})
	return errs
}

// swapsWith follows the instances that have to give up a slot before this one is written. It returns them if they lead back to it.
func swapsWith(d *plan.Director, present *spec.Snapshot, name string) (others []string) {
	holderOf := func(wanted routerSlot) string {
		for holder, v := range present.VRRPInstances {
			if slotOf(v.Spec) == wanted {
				return cmp.Or(d.PlannedName(instanceID(holder)).Key, holder)
			}
		}
		return ""
	}

	for next := name; ; {
		planned, isPlanned := d.After.VRRPInstances[next]
		if !isPlanned {
			return nil
		}

		next = holderOf(slotOf(planned))
		if next == name {
			return others
		}
		if slices.Contains(others, next) {
			return nil
		}
		others = append(others, next)
	}
}
