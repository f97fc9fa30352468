package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/sysctl"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func udpFlowsStay() Cause {
	return Cause{
		Name:    "udp_flows_stay",
		Symptom: "UDP clients with a fixed source port get no response for minutes after their real server is removed",
		Remedy:  "Set `sysctls = { expire_nodest_conn = true }` in `lvs_ipvs_settings`, or `one_packet = true` if each request is one packet",
		Free:    true,
		find:    findUDPFlowsStay,
	}
}

func findUDPFlowsStay(_ context.Context, d *Director) (spec.Warnings, error) {
	const setting = "net.ipv4.vs.expire_nodest_conn"
	if expires, known := d.Status.IPVSSettings.Sysctls[setting]; !known || expires != 0 {
		return nil, nil
	}

	for _, name := range slices.Sorted(maps.Keys(d.Desired.VirtualServers)) {
		v := d.Desired.VirtualServers[name]
		hasFlowsToMove := v.Protocol == spec.UDP && !v.OnePacket && len(d.Desired.RealServers[name]) > 1
		agentMovesThem := v.Recommended && d.expiresOnRemoval()
		if !hasFlowsToMove || agentMovesThem {
			continue
		}

		w := spec.Warning{
			Object: spec.Subject{Name: setting},
			Message: fmt.Sprintf("the value is 0: when a real server is removed from a UDP service such as %s, its clients that "+
				"keep their source port get no response for up to %s",
				name, d.Status.IPVSSettings.Timeouts.UDP),
			Fix: "set sysctls = { expire_nodest_conn = true } in lvs_ipvs_settings, or one_packet = true on the virtual server if each request is one packet",
		}
		if isOn(d.configuredSysctls().ExpireNodestConn) {
			w = d.asDrift(w, "expire_nodest_conn")
		}
		return spec.Warnings{w}, nil
	}
	return nil, nil
}

// expiresOnRemoval reports whether it is enough that the agent sets the sysctl while it removes a server. Before Linux 5.9, only a
// packet expires a flow.
func (d *Director) expiresOnRemoval() bool {
	// An unknown release counts as old.
	var major, minor int
	release, _ := sysctl.Named("kernel.osrelease").Get()
	_, _ = fmt.Sscanf(release, "%d.%d", &major, &minor)
	isRecent := slices.Compare([]int{major, minor}, []int{5, 9}) >= 0

	return isRecent && slices.ContainsFunc(d.Status.DerivedSysctls, func(s spec.DerivedSysctl) bool { return s.Momentary })
}
