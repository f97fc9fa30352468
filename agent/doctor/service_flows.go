package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor/internal/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// servicePorts returns the ports that clients of a service connect to. They are unknown for a service of a firewall mark
// or of port 0.
func servicePorts(v *spec.VirtualServer) (all []firewall.Ports) {
	for _, r := range v.Ports() {
		all = append(all, firewall.Ports(r))
	}
	return all
}

// laterPacket is a packet of an open connection. IPVS makes connection tracking misjudge some of them.
type laterPacket struct {
	what, effect string
	packet       firewall.Packet
	nat          bool
}

// entrance is an interface on which clients reach a VIP.
type entrance struct {
	iface  string
	parent string // of a macvlan
	// asymmetric means that responses leave by another interface.
	asymmetric bool
}

var protocols = map[spec.Protocol]firewall.Protocol{spec.TCP: firewall.TCP, spec.UDP: firewall.UDP, spec.SCTP: firewall.SCTP}

func (d *Director) serviceFlows(routes routing) (all []flow) {
	carried := d.vipEntrances()
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VirtualServers)) {
		v := d.Desired.VirtualServers[name]
		for _, ports := range servicePorts(&v) {
			entrances := carried[v.Address]
			if entrances == nil {
				entrances = d.routedEntrances(v.Address, routes)
			}
			for _, e := range entrances {
				f := flow{
					object: spec.KindVirtualServer.Named(name), parent: e.parent, effect: "clients cannot connect",
					what:   fmt.Sprintf("%s port %s of %s on %s", v.Protocol, ports, v.Address, e.iface),
					packet: incoming(e.iface, protocols[v.Protocol], d.anyClient(v.Address), firewall.At(v.Address, ports)),
				}
				f.packet.Asymmetric = e.asymmetric
				f.later = d.laterPackets(name, f, routes)
				all = append(all, f)
			}
		}
	}
	return all
}

// anyClient excludes the addresses that rules often accept, but that are not a service's clients.
func (d *Director) anyClient(vip netip.Addr) firewall.Endpoint {
	e := firewall.Anywhere(vip)
	for _, prefix := range []string{"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4", "::/127", "fe80::/10", "ff00::/8"} {
		e.Except = append(e.Except, netip.MustParsePrefix(prefix))
	}
	for _, partner := range d.partnerAPIs() {
		e.Except = append(e.Except, host(partner.Addr()).Addresses)
	}
	return e
}

// vipEntrances returns the entrance of each address of a VRRP instance.
func (d *Director) vipEntrances() map[netip.Addr][]entrance {
	all := map[netip.Addr][]entrance{}
	for _, v := range d.Desired.VRRPInstances {
		link, virtual := v.VirtualLink()
		for iface, addresses := range v.AddressesOn() {
			for _, p := range addresses {
				e := entrance{iface: iface}
				if virtual && iface == v.Interface {
					e = entrance{link.Name, iface, len(v.VirtualRoutes) == 0} // the macvlan has no other routes
				}
				if iface != "lo" {
					all[p.Addr()] = []entrance{e}
				}
			}
		}
	}
	return all
}

// routedEntrances returns the entrances of any other VIP: the interface of its subnet, or else those of the BGP peers, or
// else that of the only router.
func (d *Director) routedEntrances(vip netip.Addr, routes routing) (all []entrance) {
	for _, name := range slices.Sorted(maps.Keys(d.Status.Facts.Interfaces)) {
		inSubnet := func(p netip.Prefix) bool { return p.Contains(vip) && !p.IsSingleIP() }
		if name != "lo" && slices.ContainsFunc(d.Status.Facts.Interfaces[name].Addresses, inSubnet) {
			return []entrance{{iface: name}}
		}
	}
	for _, f := range d.bgpFlows(routes) {
		if e := (entrance{iface: f.packet.In}); e.iface != "" && !slices.Contains(all, e) {
			all = append(all, e)
		}
	}
	if gateways := routes.gateways(vip); all == nil && len(gateways) == 1 && !vip.IsLoopback() {
		return []entrance{{iface: gateways[0]}}
	}
	return all
}

func (d *Director) ipvsTracks() bool {
	return d.Status.IPVSSettings.Sysctls["net.ipv4.vs.conntrack"] != 0
}

// laterPackets returns the packets that follow the first one, in the states that connection tracking gives them.
//
// Without net.ipv4.vs.conntrack, IPVS discards each packet's entry, so an ACK is new, and a FIN or SYN-ACK is invalid. With
// it, a nat connection is established, but a dr or tunnel connection never sees a response, and stays invalid.
func (d *Director) laterPackets(service string, first flow, routes routing) (all []laterPacket) {
	v := d.Desired.VirtualServers[service]
	segment := func(flags firewall.Flags, state firewall.State) firewall.Packet {
		p := first.packet
		p.Flags, p.State = flags, state
		return p
	}
	const hang, linger = "connections hang", "closed connections stay established in IPVS"
	direct, nat := false, false
	for _, address := range slices.SortedFunc(maps.Keys(d.Desired.RealServers[service]), netip.AddrPort.Compare) {
		server := d.Desired.RealServers[service][address]
		iface, _, remote := routes.to(address.Addr())
		switch {
		case !remote || v.Protocol == spec.SCTP:
		case server.Method(&v) != spec.NAT:
			direct = true
		default:
			nat = true
			all = append(all, laterPacket{"the responses of its nat servers", hang, d.natResponse(first, address, iface), true})
		}
	}
	if v.Protocol != spec.TCP {
		return all
	}
	const data, fin = "the packets that follow a client's SYN", "the clients' FIN packets"
	switch {
	case direct && d.ipvsTracks() && len(d.Desired.SourceNATServices()) > 0: // the agent's table tracks them in a zone of their own
		all = append(all, laterPacket{data, hang, segment(firewall.ACK, firewall.New), false})
	case direct && d.ipvsTracks():
		all = append(all, laterPacket{data + ", which conntrack = true makes invalid", hang, segment(firewall.ACK, firewall.Invalid), false})
	case direct:
		all = append(all, laterPacket{data, hang, segment(firewall.ACK, firewall.New), false},
			laterPacket{fin + ", which connection tracking finds invalid", linger, segment(firewall.FIN|firewall.ACK, firewall.Invalid), false})
	}
	if nat && !d.ipvsTracks() {
		all = append(all, laterPacket{fin + ", which connection tracking finds invalid", linger, segment(firewall.FIN|firewall.ACK, firewall.Invalid), true})
	}
	return all
}

func (d *Director) natResponse(first flow, server netip.AddrPort, iface string) firewall.Packet {
	p := firewall.Packet{
		Path: firewall.Forward, In: iface, Out: cmp.Or(first.parent, first.packet.In), Protocol: first.packet.Protocol,
		From: firewall.At(server.Addr(), firewall.Port(server.Port())), To: first.packet.From,
		Flags: firewall.SYN | firewall.ACK, State: firewall.New,
	}
	if server.Port() == 0 {
		p.From.Ports = first.packet.To.Ports
	}
	switch {
	case d.ipvsTracks():
		p.State = firewall.Established
	case p.Protocol == firewall.TCP:
		p.State = firewall.Invalid
	}
	return p
}
