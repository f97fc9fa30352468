package system

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/lineage"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// LineageChanged fences the VRRP instances of a superseded database, or lifts the fence.
func (s *System) LineageChanged(script string) {
	s.Wake(StatusChanged)
	s.resetFencedSessions(script)
	s.Wake(FenceChanged)
}

// resetFencedSessions runs while the VIPs are still here. Afterward no reset could be sent, and a client that awaits a
// response would hang.
func (s *System) resetFencedSessions(script string) {
	d := s.Running()

	var endpoints []netip.AddrPort
	for _, name := range lineage.Instances(d, script) {
		v := d.VRRPInstances[name]
		if s.Lineage.Fence(v) == "" {
			continue
		}

		for _, port := range d.ServicePortsOf(name) {
			if port.Protocol != spec.TCP {
				continue
			}
			for _, vip := range v.VIPs() {
				endpoints = append(endpoints, netip.AddrPortFrom(vip, uint16(port.Port)))
			}
		}
	}
	if len(endpoints) == 0 {
		return
	}

	// The loss of the VIPs stops the writes in any case.
	if _, err := s.Host.CloseSockets(endpoints); err != nil {
		s.Log.Warn("cannot reset the sessions of a superseded database", "check_script", script, "error", err)
	}
}
