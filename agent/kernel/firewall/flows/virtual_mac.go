package flows

import (
	"fmt"
	"math"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// HasUnknownPorts reports whether clients of an instance arrive on a macvlan, and no service port describes them.
func HasUnknownPorts(d spec.Desired, instance string) bool {
	return d.VRRPInstances[instance].VirtualMAC && len(d.ServicePortsOf(instance)) == 0 && !d.IsGateway(instance)
}

// unknownPortFlows returns a flow for each VIP on a macvlan that no service describes.
func (d *Director) unknownPortFlows(instance string) (all []Flow) {
	if !HasUnknownPorts(d.Desired, instance) {
		return nil
	}

	for _, vip := range d.Desired.VRRPInstances[instance].VIPs() {
		if vip.IsLinkLocalUnicast() || d.balances(vip) {
			continue
		}

		for _, f := range d.serviceFlows(Service{Spec: spec.VirtualServer{Address: vip, Protocol: spec.TCP, Port: 1}}) {
			f.Object = spec.KindVRRPInstance.Named(instance)
			f.What = fmt.Sprintf("every port of %s on %s, the virtual MAC interface of %s", vip, f.Packet.In, f.Parent)
			f.Packet.To.Ports = firewall.Ports{First: 1, Last: math.MaxUint16}
			f.AnyPort = true
			if f.Parent != "" {
				all = append(all, f)
			}
		}
	}
	return all
}

func (d *Director) balances(vip netip.Addr) bool {
	for _, v := range d.Desired.VirtualServers {
		if v.Address == vip {
			return true
		}
	}
	return false
}

// OnlyParentIsOpen reports whether the firewall drops a flow over both TCP and UDP, but would not on the macvlan's parent.
func (f Flow) OnlyParentIsOpen(rules *firewall.Host) bool {
	closed := func(tcp firewall.Packet) bool {
		udp := tcp
		udp.Protocol = firewall.UDP
		return len(rules.Blocks(tcp)) > 0 && len(rules.Blocks(udp)) > 0
	}

	onParent := f.Packet
	onParent.In = f.Parent
	onParent.Asymmetric = false
	return closed(f.Packet) && !closed(onParent)
}

// CheckUnknownPorts returns why no port at all can work on the virtual MAC interface of an instance, or "".
func (w *Watch) CheckUnknownPorts(d Director, instance string) (reason string) {
	w.evaluate(d, func() {
		for _, f := range w.director.unknownPortFlows(instance) {
			if by := w.dropper(f.Packet); by != "" && f.OnlyParentIsOpen(w.rules) {
				reason = Describe(by, f.What, f.Effect)
			}
		}
	})
	return reason
}
