package flows

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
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

// Service is a virtual server with the real servers that count.
type Service struct {
	Name    string
	Spec    spec.VirtualServer
	Servers map[netip.AddrPort]spec.RealServer
}

// LocalServices describes the ports on which the director itself serves the VIPs of an instance, as services without
// real servers.
func LocalServices(d spec.Desired, instance string) (all []Service) {
	for _, p := range d.ServicePortsOf(instance) {
		all = append(all, LocalServicesOn(d, instance, p)...)
	}
	return all
}

// LocalServicesOn is LocalServices for one port.
func LocalServicesOn(d spec.Desired, instance string, p spec.ServicePort) (all []Service) {
	for _, vip := range d.VRRPInstances[instance].VIPs() {
		if !vip.IsLinkLocalUnicast() {
			all = append(all, Service{Spec: spec.VirtualServer{Address: vip, Protocol: p.Protocol, Port: p.Port}})
		}
	}
	return all
}

// EveryLocalService is LocalServices for all TCP and UDP ports.
func EveryLocalService(d spec.Desired, instance string) (all []Service) {
	for _, protocol := range []spec.Protocol{spec.TCP, spec.UDP} {
		for _, s := range LocalServicesOn(d, instance, spec.ServicePort{Protocol: protocol, Port: 1}) {
			s.Spec.AdditionalPorts = []string{"2-65535"}
			all = append(all, s)
		}
	}
	return all
}

func (d *Director) localServiceFlows() (all []Flow) {
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
		all = append(all, d.unknownPortFlows(name)...)
		for _, s := range LocalServices(d.Desired, name) {
			for _, f := range d.serviceFlows(s) {
				f.Object = spec.KindVRRPInstance.Named(name)
				all = append(all, f)
			}
		}
	}
	return all
}

// Later is a packet of an open connection. IPVS makes connection tracking misjudge some of them.
type Later struct {
	What, Effect string
	Packet       firewall.Packet
	NAT          bool
	// needs lists the real servers whose connections hang without the packet.
	needs []netip.AddrPort
}

// entrance is an interface on which clients reach a VIP.
type entrance struct {
	iface  string
	parent string // of a macvlan
	// asymmetric means that responses leave by another interface.
	asymmetric bool
}

var protocols = map[spec.Protocol]firewall.Protocol{spec.TCP: firewall.TCP, spec.UDP: firewall.UDP, spec.SCTP: firewall.SCTP}

func (d *Director) serviceFlows(s Service) (all []Flow) {
	if d.carried == nil {
		d.carried = d.vipEntrances()
	}

	v := &s.Spec
	for _, ports := range servicePorts(v) {
		entrances := d.carried[v.Address]
		if entrances == nil {
			entrances = d.routedEntrances(v.Address)
		}

		for _, e := range entrances {
			f := Flow{
				Object: spec.KindVirtualServer.Named(s.Name),
				Parent: e.parent,
				Effect: "clients cannot connect",
				What:   fmt.Sprintf("%s port %s of %s on %s", v.Protocol, ports, v.Address, e.iface),
				Packet: incoming(e.iface, protocols[v.Protocol], d.anyClient(v.Address), firewall.At(v.Address, ports)),
			}
			f.Packet.Asymmetric = e.asymmetric
			f.Later = d.laterPackets(s, f)
			all = append(all, f)
		}
	}
	return d.outsideVRFs(all)
}

// anyClient excludes the addresses that rules often accept, but that are not a service's clients.
func (d *Director) anyClient(vip netip.Addr) firewall.Endpoint {
	e := firewall.Anywhere(vip)
	for _, prefix := range []string{"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4", "::/127", "fe80::/10", "ff00::/8"} {
		e.Except = append(e.Except, netip.MustParsePrefix(prefix))
	}
	for _, partner := range d.Partners.Addresses() {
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
					// The macvlan has no routes other than the virtual ones.
					e = entrance{iface: link.Name, parent: iface, asymmetric: len(v.VirtualRoutes) == 0}
				}
				if !d.Routes.ReceivesNoTraffic(iface) {
					all[p.Addr()] = []entrance{e}
				}
			}
		}
	}
	return all
}

// routedEntrances returns the entrances of any other VIP: the interface of its subnet, or else those of the BGP peers, or
// else that of the only router.
func (d *Director) routedEntrances(vip netip.Addr) (all []entrance) {
	for _, name := range slices.Sorted(maps.Keys(d.Interfaces)) {
		inSubnet := func(p netip.Prefix) bool { return p.Contains(vip) && !p.IsSingleIP() }
		if !d.Routes.ReceivesNoTraffic(name) && slices.ContainsFunc(d.Interfaces[name].Addresses, inSubnet) {
			return []entrance{{iface: name}}
		}
	}

	for _, f := range d.bgpFlows() {
		if e := (entrance{iface: f.Packet.In}); e.iface != "" && !slices.Contains(all, e) {
			all = append(all, e)
		}
	}

	if gateways := d.Routes.Gateways(vip); all == nil && len(gateways) == 1 && !vip.IsLoopback() {
		return []entrance{{iface: gateways[0]}}
	}
	return all
}

// laterPackets returns the packets that follow the first one, in the states that connection tracking gives them.
//
// Without net.ipv4.vs.conntrack, IPVS discards each packet's entry, so an ACK is new, and a FIN or SYN-ACK is invalid. With
// it, a nat connection is established, but a dr or tunnel connection never sees a response, and stays invalid.
func (d *Director) laterPackets(s Service, first Flow) (all []Later) {
	const hang, linger = "connections hang", "closed connections stay established in IPVS"

	var direct []netip.AddrPort
	for _, address := range slices.SortedFunc(maps.Keys(s.Servers), netip.AddrPort.Compare) {
		server := s.Servers[address]
		iface, _, remote := d.Routes.To(address.Addr())
		switch {
		case !remote:
		case server.Method(&s.Spec) != spec.NAT:
			direct = append(direct, address)
		default:
			all = append(all, Later{
				What:   "the responses of its nat servers",
				Effect: hang,
				Packet: d.natResponse(first, address, iface),
				NAT:    true,
				needs:  []netip.AddrPort{address},
			})
		}
	}

	if s.Spec.Protocol != spec.TCP {
		return all
	}

	usesNAT := len(all) > 0
	data := Later{What: "the packets that follow a client's SYN", Effect: hang, Packet: first.Packet, needs: direct}
	data.Packet.Flags = firewall.ACK

	fin := Later{What: "the clients' FIN packets, which connection tracking finds invalid", Effect: linger, Packet: first.Packet}
	fin.Packet.Flags = firewall.FIN | firewall.ACK
	fin.Packet.State = firewall.Invalid

	switch {
	case direct == nil:
	case !d.Tracks:
		all = append(all, data, fin)
	case d.Translates: // the agent's table tracks them in a zone of their own
		all = append(all, data)
	default:
		data.What, data.Packet.State = data.What+", which conntrack = true makes invalid", firewall.Invalid
		all = append(all, data)
	}

	if usesNAT && !d.Tracks {
		fin.NAT = true
		all = append(all, fin)
	}
	return all
}

func (d *Director) natResponse(first Flow, server netip.AddrPort, iface string) firewall.Packet {
	p := firewall.Packet{
		Path:     firewall.Forward,
		In:       iface,
		Out:      cmp.Or(first.Parent, first.Packet.In),
		Protocol: first.Packet.Protocol,
		From:     firewall.At(server.Addr(), firewall.Port(server.Port())),
		To:       first.Packet.From,
		Flags:    firewall.SYN | firewall.ACK,
		State:    firewall.New,
	}
	if server.Port() == 0 {
		p.From.Ports = first.Packet.To.Ports
	}

	switch {
	case d.Tracks:
		p.State = firewall.Established
	case p.Protocol == firewall.TCP:
		p.State = firewall.Invalid
	}
	return p
}
