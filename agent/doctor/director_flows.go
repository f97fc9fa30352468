package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor/internal/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// flow is traffic that the firewall has to pass.
type flow struct {
	object spec.Subject
	// what names the traffic in a finding, and effect is what happens without it.
	what, effect string
	packet       firewall.Packet
	// parent is set if the packet arrives on the macvlan of a virtual MAC.
	parent string
	// later lists the other packets of a connection that packet opens.
	later []laterPacket
}

func incoming(iface string, protocol firewall.Protocol, from, to firewall.Endpoint) firewall.Packet {
	return firewall.Packet{Path: firewall.Input, In: iface, Protocol: protocol, From: from, To: to, Flags: firewall.SYN, State: firewall.New}
}

func outgoing(iface string, protocol firewall.Protocol, to firewall.Endpoint) firewall.Packet {
	from := firewall.Anywhere(to.Addresses.Addr())
	return firewall.Packet{Path: firewall.Output, Out: iface, Protocol: protocol, From: from, To: to, Flags: firewall.SYN, State: firewall.New}
}

func host(a netip.Addr) firewall.Endpoint { return firewall.At(a, firewall.Ports{}) }

func port(number int) firewall.Ports { return firewall.Port(uint16(number)) } // #nosec G115 -- validated

// flows lists what this director needs from its firewall.
func (d *Director) flows(routes routing) []flow {
	all := slices.Concat(d.vrrpFlows(), d.syncFlows(), d.bgpFlows(routes), d.apiFlows(routes), d.serviceFlows(routes))
	return slices.DeleteFunc(all, func(f flow) bool { return routes.inVRF(cmp.Or(f.packet.In, f.packet.Out)) })
}

func (d *Director) vrrpFlows() (all []flow) {
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
		v := d.Desired.VRRPInstances[name]
		group := netip.MustParseAddr("224.0.0.18")
		if v.Family() == spec.IPv6 {
			group = netip.MustParseAddr("ff02::12")
		}
		in := []firewall.Packet{incoming(v.Interface, firewall.VRRP, d.neighbors(v.Interface, group), host(group))}
		out := []firewall.Packet{outgoing(v.Interface, firewall.VRRP, host(group))}
		if v.Unicasts() {
			in, out = nil, nil
			for _, peer := range v.UnicastPeers {
				own := firewall.Anywhere(peer)
				if v.UnicastSource.IsValid() {
					own = host(v.UnicastSource)
				}
				in = append(in, incoming(v.Interface, firewall.VRRP, host(peer), own))
				out = append(out, outgoing(v.Interface, firewall.VRRP, host(peer)))
			}
		}
		f := flow{object: spec.KindVRRPInstance.Named(name), effect: "two directors can be active"}
		link, virtual := v.VirtualLink()
		for _, f.packet = range in {
			f.what = "incoming VRRP on " + v.Interface
			all = append(all, f)
			if onLink := f; virtual && !v.Unicasts() {
				onLink.what, onLink.packet.In, onLink.parent = "incoming VRRP on "+link.Name, link.Name, v.Interface
				all = append(all, onLink)
			}
		}
		if virtual {
			continue // its adverts leave through a packet socket, past the firewall
		}
		for _, f.packet = range out {
			f.what = "outgoing VRRP on " + v.Interface
			all = append(all, f)
		}
	}
	return all
}

// neighbors returns the addresses from which another director sends to a multicast group on an interface.
func (d *Director) neighbors(iface string, group netip.Addr) firewall.Endpoint {
	if group.Is6() && group.IsLinkLocalMulticast() {
		return firewall.Endpoint{Addresses: netip.MustParsePrefix("fe80::/10")}
	}
	for _, p := range d.Status.Facts.Interfaces[iface].Addresses {
		if group.Is4() && p.Addr().Is4() && !p.IsSingleIP() {
			e := firewall.Endpoint{Addresses: p.Masked()}
			for _, partner := range d.partnerAPIs() {
				if p.Contains(partner.Addr()) && partner.Addr() != p.Addr() {
					e.Likely = partner.Addr()
				}
			}
			return e
		}
	}
	return firewall.Anywhere(group)
}

func (d *Director) syncFlows() []flow {
	if d.Desired.IPVSSettings == nil || d.Desired.IPVSSettings.ConnectionSync == nil {
		return nil
	}
	v := d.Desired.IPVSSettings.ConnectionSync
	object, group := spec.Subject{Name: "connection_sync"}, firewall.At(v.Group, port(v.Port))
	const effect = "a failover would break open connections"
	what := fmt.Sprintf("connection sync (UDP port %d) on %s", v.Port, v.Interface)
	return []flow{
		{object: object, what: "incoming " + what, effect: effect, packet: incoming(v.Interface, firewall.UDP, d.neighbors(v.Interface, v.Group), group)},
		{object: object, what: "outgoing " + what, effect: effect, packet: outgoing(v.Interface, firewall.UDP, group)},
	}
}

// The ports of RFC 4271, RFC 5881 and RFC 5883.
const bgpPort, bfdPort, multihopBFDPort = 179, 3784, 4784

// bgpFlows has no incoming connection, because the agent does not listen for BGP.
func (d *Director) bgpFlows(routes routing) (all []flow) {
	if d.Own == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(d.Own.BGPPeers)) {
		v := d.Own.BGPPeers[name].Spec
		iface, own, ok := routes.to(v.Router())
		if !ok {
			continue // the session's status reports it
		}
		own = cmp.Or(v.SourceAddress, own)
		add := func(what, effect string, p firewall.Packet) {
			all = append(all, flow{object: spec.KindBGPPeer.Named(name), what: what, effect: effect, packet: p})
		}
		const down = "the session cannot be established"
		router := firewall.At(v.Address, port(bgpPort))
		response := incoming(iface, firewall.TCP, router, host(own))
		response.Flags, response.State = firewall.SYN|firewall.ACK, firewall.Established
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

// partnerAPIs returns the API endpoints of the directors that are known by IP address. This one may be among them.
func (d *Director) partnerAPIs() (all []netip.AddrPort) {
	for _, name := range slices.Sorted(maps.Keys(d.PartnerEndpoints)) {
		if u, err := url.Parse(d.PartnerEndpoints[name]); err == nil {
			if at, err := netip.ParseAddrPort(net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443"))); err == nil {
				all = append(all, at)
			}
		}
	}
	return all
}

func (d *Director) apiFlows(routes routing) (all []flow) {
	address, portText, _ := net.SplitHostPort(d.Listen) // a Unix socket has no port
	number, err := strconv.Atoi(portText)
	listen, _ := netip.ParseAddr(address) // none stands for every address
	if err != nil || listen.IsLoopback() || address == "localhost" {
		return nil
	}
	for _, partner := range d.partnerAPIs() {
		iface, own, ok := routes.to(partner.Addr())
		if !ok {
			continue
		}
		if listen.Is4() == own.Is4() && listen.IsValid() && !listen.IsUnspecified() {
			own = listen
		}
		object := spec.Subject{Name: "API listener"}
		all = append(all, flow{
			object: object, what: fmt.Sprintf("TCP port %d from the director %s", number, partner.Addr()),
			effect: "that director cannot check this one", packet: incoming(iface, firewall.TCP, host(partner.Addr()), firewall.At(own, port(number))),
		}, flow{
			object: object, what: fmt.Sprintf("TCP to the director %s", partner), effect: "this director cannot check that one",
			packet: outgoing(iface, firewall.TCP, firewall.At(partner.Addr(), firewall.Port(partner.Port()))),
		})
	}
	return all
}
