package report

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/metric"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// networkWarnings reports each problem of the networks once, however many instances have it.
func (r *Reporter) networkWarnings() (all spec.Warnings) {
	for _, name := range slices.Sorted(maps.Keys(r.Running().VRRPInstances)) {
		if w, found := r.networkWarning(name); found && !slices.Contains(all, w) {
			all = append(all, w)
		}
	}
	return all
}

func (r *Reporter) networkWarning(instance string) (_ spec.Warning, found bool) {
	n := r.Reach.State(instance)
	if isNetworkFailure(n) {
		return spec.Warning{
			Code:    spec.WarningNeighborLost,
			Message: n.Detail,
			Fix:     "check the neighbor, the director's switch port and VLAN, and any filter of ARP or ICMPv6",
		}, true
	}

	if n.FlappingUntil.IsZero() {
		return spec.Warning{}, false
	}
	status, _ := r.Engine.InstanceStatus(instance)
	return spec.Warning{
		Code:    spec.WarningNetworkFlapping,
		Message: "the network has failed repeatedly, so this director does not take its VIPs back from a working one yet",
		Fix:     "check its cable and switch port; the warning clears at most 8 minutes after the last failure",
	}, status.WaitsOnlyToPreempt()
}

func isNetworkFailure(n spec.NetworkState) bool {
	return n.Reason != "" && n.Reason != spec.ReasonChecksPending
}

func emitNetwork(e metric.Emitter, instance string, n spec.NetworkState) {
	var lost float64
	if isNetworkFailure(n) {
		lost = 1
	}
	e.Gauge("lvs_vrrp_neighbor_lost", "1 while a router, or every host, on a network of the instance does not respond to ARP or NDP.",
		lost, spec.VRRPInstanceKind.Label, instance)
}
