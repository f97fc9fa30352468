// Package flows lists the traffic that a director needs its host firewall to pass, and watches whether the firewall drops
// that of a virtual server.
package flows

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Flow is traffic that the firewall has to pass.
type Flow struct {
	Object spec.Subject
	// What names the traffic in a message, and Effect is what happens without it.
	What, Effect string
	Packet       firewall.Packet
	// Parent is set if the packet arrives on the macvlan of a virtual MAC.
	Parent string
	// AnyPort means that the ports are unknown. The flow then counts as dropped only if OnlyParentIsOpen.
	AnyPort bool
	// Later lists the other packets of a connection that Packet opens.
	Later []Later
}

// Director is what the flows depend on. Do not change it after its first use.
type Director struct {
	Desired    spec.Desired
	Interfaces map[string]spec.NetworkInterface
	Routes     Routes
	// Partners has the other directors' API endpoints, and Listen is the address of this director's API.
	Partners spec.Partners
	Listen   string
	// Tracks means that net.ipv4.vs.conntrack is on, and Translates that the agent has turned it on without being asked.
	Tracks, Translates bool

	// carried caches the entrances of the VRRP instances' addresses.
	carried map[netip.Addr][]entrance
}

func incoming(iface string, protocol firewall.Protocol, from, to firewall.Endpoint) firewall.Packet {
	return firewall.Packet{Path: firewall.Input, In: iface, Protocol: protocol, From: from, To: to, Flags: firewall.SYN, State: firewall.New}
}

func outgoing(iface string, protocol firewall.Protocol, to firewall.Endpoint) firewall.Packet {
	from := firewall.Anywhere(to.Addresses.Addr())
	return firewall.Packet{Path: firewall.Output, Out: iface, Protocol: protocol, From: from, To: to, Flags: firewall.SYN, State: firewall.New}
}

func host(a netip.Addr) firewall.Endpoint { return firewall.At(a, firewall.Ports{}) }

func port(number int) firewall.Ports { return firewall.Port(uint16(number)) }

// All lists what the director needs from its firewall.
func (d *Director) All() []Flow {
	all := d.outsideVRFs(slices.Concat(d.vrrpFlows(), d.syncFlows(), d.bgpFlows(), d.apiFlows()))
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VirtualServers)) {
		all = append(all, d.serviceFlows(Service{name, d.Desired.VirtualServers[name], d.Desired.RealServers[name]})...)
	}
	return append(all, d.localServiceFlows()...)
}

func (d *Director) outsideVRFs(all []Flow) []Flow {
	return slices.DeleteFunc(all, func(f Flow) bool { return d.Routes.InVRF(cmp.Or(f.Parent, f.Packet.In, f.Packet.Out)) })
}

func (d *Director) vrrpFlows() (all []Flow) {
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
		all = append(all, d.instanceFlows(name)...)
	}
	return all
}

// instanceFlows returns the adverts that a VRRP instance receives and sends.
func (d *Director) instanceFlows(name string) (all []Flow) {
	v := d.Desired.VRRPInstances[name]
	in, out := d.adverts(&v)
	link, hasVirtualMAC := v.VirtualLink()
	flow := func(what string, p firewall.Packet) Flow {
		return Flow{Object: spec.KindVRRPInstance.Named(name), What: what, Effect: "two directors can be active", Packet: p}
	}

	for _, p := range in {
		all = append(all, flow("incoming VRRP on "+v.Interface, p))
		if hasVirtualMAC && !v.Unicasts() {
			onLink := flow("incoming VRRP on "+link.Name, p)
			onLink.Packet.In = link.Name
			onLink.Parent = v.Interface
			all = append(all, onLink)
		}
	}

	// Adverts from a virtual MAC leave through a packet socket, which bypasses the firewall.
	if hasVirtualMAC {
		return all
	}
	for _, p := range out {
		all = append(all, flow("outgoing VRRP on "+v.Interface, p))
	}
	return all
}

// adverts returns a packet in each direction for the multicast group, or for each unicast peer.
func (d *Director) adverts(v *spec.VRRPInstance) (in, out []firewall.Packet) {
	if !v.Unicasts() {
		group := netip.MustParseAddr("224.0.0.18")
		if v.Family() == spec.IPv6 {
			group = netip.MustParseAddr("ff02::12")
		}
		in = append(in, incoming(v.Interface, firewall.VRRP, d.neighbors(v.Interface, group), host(group)))
		out = append(out, outgoing(v.Interface, firewall.VRRP, host(group)))
		return in, out
	}

	for _, peer := range v.UnicastPeers {
		own := firewall.Anywhere(peer)
		if v.UnicastSource.IsValid() {
			own = host(v.UnicastSource)
		}
		in = append(in, incoming(v.Interface, firewall.VRRP, host(peer), own))
		out = append(out, outgoing(v.Interface, firewall.VRRP, host(peer)))
	}
	return in, out
}

// neighbors returns the addresses from which another director sends to a multicast group on an interface.
func (d *Director) neighbors(iface string, group netip.Addr) firewall.Endpoint {
	if group.Is6() && group.IsLinkLocalMulticast() {
		return firewall.Endpoint{Addresses: netip.MustParsePrefix("fe80::/10")}
	}

	for _, p := range d.Interfaces[iface].Addresses {
		if group.Is4() && p.Addr().Is4() && !p.IsSingleIP() {
			e := firewall.Endpoint{Addresses: p.Masked()}
			for _, partner := range d.Partners.Addresses() {
				if p.Contains(partner.Addr()) && partner.Addr() != p.Addr() {
					e.Likely = partner.Addr()
				}
			}
			return e
		}
	}
	return firewall.Anywhere(group)
}

func (d *Director) syncFlows() []Flow {
	if d.Desired.IPVSSettings == nil || d.Desired.IPVSSettings.ConnectionSync == nil {
		return nil
	}

	v := d.Desired.IPVSSettings.ConnectionSync
	object := spec.Subject{Name: "connection_sync"}
	group := firewall.At(v.Group, port(v.Port))
	const effect = "a failover would break open connections"
	what := fmt.Sprintf("connection sync (UDP port %d) on %s", v.Port, v.Interface)

	return []Flow{
		{
			Object: object,
			What:   "incoming " + what,
			Effect: effect,
			Packet: incoming(v.Interface, firewall.UDP, d.neighbors(v.Interface, v.Group), group),
		},
		{Object: object, What: "outgoing " + what, Effect: effect, Packet: outgoing(v.Interface, firewall.UDP, group)},
	}
}

// The ports of RFC 4271, RFC 5881 and RFC 5883.
const bgpPort, bfdPort, multihopBFDPort = 179, 3784, 4784

// bgpFlows has no incoming connection, because the agent does not listen for BGP.
func (d *Director) bgpFlows() (all []Flow) {
	for _, name := range slices.Sorted(maps.Keys(d.Desired.BGPPeers)) {
		v := d.Desired.BGPPeers[name]
		iface, own, ok := d.Routes.To(v.Router())
		if !ok {
			continue // the session's status reports it
		}

		own = cmp.Or(v.SourceAddress, own)
		add := func(what, effect string, p firewall.Packet) {
			all = append(all, Flow{Object: spec.KindBGPPeer.Named(name), What: what, Effect: effect, Packet: p})
		}

		const down = "the session cannot be established"
		router := firewall.At(v.Address, port(bgpPort))
		response := incoming(iface, firewall.TCP, router, host(own))
		response.Flags = firewall.SYN | firewall.ACK
		response.State = firewall.Established
		add(fmt.Sprintf("BGP to %s", v.Address), down, outgoing(iface, firewall.TCP, router))
		add(fmt.Sprintf("BGP from %s", v.Address), down, response)

		if v.BFD != nil {
			number := bfdPort
			if v.Multihop > 1 {
				number = multihopBFDPort
			}
			what := fmt.Sprintf("BFD (UDP port %d)", number)
			add("incoming "+what, "BFD stays down", incoming(iface, firewall.UDP, host(v.Address), firewall.At(own, port(number))))
			add("outgoing "+what, "BFD stays down", outgoing(iface, firewall.UDP, firewall.At(v.Address, port(number))))
		}
	}
	return all
}

func (d *Director) apiFlows() (all []Flow) {
	address, portText, _ := net.SplitHostPort(d.Listen) // a Unix socket has no port
	number, err := strconv.Atoi(portText)
	listen, _ := netip.ParseAddr(address) // the zero value matches every address
	if err != nil || listen.IsLoopback() || address == "localhost" {
		return nil
	}

	for _, partner := range d.Partners.Addresses() {
		iface, own, ok := d.Routes.To(partner.Addr())
		if !ok {
			continue
		}
		listensOnOneAddress := listen.IsValid() && !listen.IsUnspecified()
		if listensOnOneAddress && listen.Is4() == own.Is4() {
			own = listen
		}

		object := spec.Subject{Name: "API listener"}
		all = append(all, Flow{
			Object: object,
			What:   fmt.Sprintf("TCP port %d from the director %s", number, partner.Addr()),
			Effect: "that director cannot check this one",
			Packet: incoming(iface, firewall.TCP, host(partner.Addr()), firewall.At(own, port(number))),
		}, Flow{
			Object: object,
			What:   fmt.Sprintf("TCP to the director %s", partner),
			Effect: "this director cannot check that one",
			Packet: outgoing(iface, firewall.TCP, firewall.At(partner.Addr(), firewall.Port(partner.Port()))),
		})
	}
	return all
}
