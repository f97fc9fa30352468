package spec

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
)

// SourceNAT makes the director replace the client's address, so that real servers need no route back to clients.
type SourceNAT struct {
	Address netip.Addr `json:"address,omitzero" required:"false" doc:"source address that real servers see; it has to move with the VIP; default: the VIP"`
}

// SourceAddress returns the address that real servers see instead of the client's. It is invalid without source NAT.
func (v *VirtualServer) SourceAddress() netip.Addr {
	if v.SourceNAT == nil {
		return netip.Addr{}
	}
	return cmp.Or(v.SourceNAT.Address, v.Address)
}

func (v *VirtualServer) validateSourceNAT() (errs FieldErrors) {
	if v.SourceNAT == nil {
		return nil
	}

	if v.ForwardingMethod == DirectRouting || v.ForwardingMethod == Tunnel {
		errs.add("", "with forwarding_method %q, responses bypass the director: use nat, or remove source_nat", v.ForwardingMethod)
	}
	if v.OnePacket {
		errs.add("", "with one_packet, responses cannot be translated back: remove one of the two")
	}
	if v.Protocol == SCTP {
		errs.add("", "sctp carries addresses in its packets, which are not translated: use tcp or udp, or remove source_nat")
	}
	if v.FirewallMark != 0 || v.takesAllPorts() {
		errs.add("", "it needs an address and ports: use port and additional_ports instead of firewall_mark or port 0")
	}

	if source := v.SourceNAT.Address; source.IsValid() {
		switch problem := unicast(source); {
		case problem != "":
			errs.add("/address", "%s", problem)
		case source.IsLoopback() || source.IsLinkLocalUnicast():
			errs.add("/address", "real servers cannot route to %s: use a VIP of the directors", source)
		case v.Address.IsValid() && FamilyOf(source) != FamilyOf(v.Address):
			errs.add("/address", "%s is not %s like the service: use an address of that family", source, FamilyOf(v.Address))
		}
	}
	return errs
}

// SourceNATConflict reports settings that would turn off the source NAT of a service.
func (v *IPVSSettings) SourceNATConflict() string {
	if v == nil || v.Sysctls == nil {
		return ""
	}
	if conntrack := v.Sysctls.Conntrack; conntrack == nil || *conntrack {
		return ""
	}
	return "source_nat needs connection tracking, and lvs_ipvs_settings has sysctls.conntrack = false: remove that setting"
}

// SourceNATServices returns the sorted names of the virtual servers with source NAT.
func (d Desired) SourceNATServices() (names []string) {
	for name, v := range d.VirtualServers {
		if v.SourceNAT != nil {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// SourceSeparation explains why the source NAT address of a service may end up on another director than its VIP, or "".
func (d Desired) SourceSeparation(v *VirtualServer) string {
	source := v.SourceAddress()
	if !source.IsValid() || source == v.Address {
		return ""
	}

	vip, own := d.SourceOf(v.Address), d.SourceOf(source)
	switch {
	case vip == nil || vip.Kind != KindVRRPInstance:
		return ""
	case own == nil:
		return fmt.Sprintf("no VRRP instance has the source NAT address %s, so it does not move with the VIP", source)
	case own.Kind == vip.Kind && own.Name == vip.Name:
		return ""
	}

	// The members of a sync group are active together or not at all.
	group := d.VRRPInstances[vip.Name].SyncGroup
	if group != "" && own.Kind == vip.Kind && d.VRRPInstances[own.Name].SyncGroup == group {
		return ""
	}
	return fmt.Sprintf("the source NAT address %s belongs to %q, which does not move with VRRP instance %q", source, own.Name, vip.Name)
}

// FixSourceSeparation is the fix for SourceSeparation.
const FixSourceSeparation = "add the address to the VIP's VRRP instance or to one in its sync_group, or remove source_nat.address"
