package firewall

import (
	"net/netip"
	"slices"
)

// Hook is a netfilter hook.
type Hook string

// The hooks that filter rules use. A Packet takes the path Input, Forward or Output.
const (
	Prerouting Hook = "prerouting"
	Input      Hook = "input"
	Forward    Hook = "forward"
	Output     Hook = "output"
)

// Protocol is an IP protocol number.
type Protocol uint8

// The protocols of a director's traffic.
const (
	TCP  Protocol = 6
	UDP  Protocol = 17
	VRRP Protocol = 112
	SCTP Protocol = 132
)

var protocolNames = map[Protocol]string{TCP: "tcp", UDP: "udp", VRRP: "vrrp", SCTP: "sctp"}

func (p Protocol) String() string { return protocolNames[p] }

// State is a connection tracking state.
type State string

// The states that a director's packets have.
const (
	New         State = "new"
	Established State = "established"
	Invalid     State = "invalid"
	Untracked   State = "untracked"
)

// Flags are TCP flags.
type Flags uint8

// The TCP flags that open and close a connection.
const (
	FIN Flags = 0x01
	SYN Flags = 0x02
	ACK Flags = 0x10
)

var flagNames = map[string]Flags{
	"fin": FIN, "syn": SYN, "rst": 0x04, "psh": 0x08, "ack": ACK, "urg": 0x20, "ecn": 0x40, "cwr": 0x80, "all": 0x3f, "none": 0,
}

// Ports is an inclusive range. The zero value is an ephemeral port.
type Ports struct{ First, Last uint16 }

// Port returns the range of one port.
func Port(port uint16) Ports { return Ports{port, port} }

func (p Ports) String() string { return p.format("-") }

// Endpoint is one end of a packet.
type Endpoint struct {
	// Addresses contains the address. It has the packet's family, and is 0.0.0.0/0 or ::/0 for any address.
	Addresses netip.Prefix
	// Except lists prefixes that the address is not in.
	Except []netip.Prefix
	// Likely is the probable address, if one is known. It selects among rules for different sources.
	Likely netip.Addr
	Ports  Ports
}

// At returns the endpoint with a known address.
func At(a netip.Addr, ports Ports) Endpoint {
	return Endpoint{Addresses: netip.PrefixFrom(a.WithZone(""), a.BitLen()), Ports: ports}
}

// Anywhere returns the endpoint with any address of the same family as a.
func Anywhere(a netip.Addr) Endpoint {
	return Endpoint{Addresses: netip.PrefixFrom(a.WithZone(""), 0).Masked()}
}

// includes reports whether the endpoint may have this address.
func (e *Endpoint) includes(a netip.Addr) bool {
	return e.Addresses.Contains(a) && !slices.ContainsFunc(e.Except, func(x netip.Prefix) bool { return x.Contains(a) })
}

// Packet describes a class of packets.
type Packet struct {
	Path Hook
	// In and Out are the interfaces, where the path has them.
	In, Out  string
	Protocol Protocol
	From, To Endpoint
	Flags    Flags
	State    State
	// Asymmetric means that the route back to the source does not use In.
	Asymmetric bool
	// UntrackedIfInvalid means that the agent's table makes the packet untracked if it is invalid.
	UntrackedIfInvalid bool
}

func (p *Packet) ipv6() bool { return p.To.Addresses.Addr().Is6() }

// midstream reports whether p is a TCP segment that cannot open a connection.
func (p *Packet) midstream() bool { return p.Protocol == TCP && p.Flags&SYN == 0 }

func (p *Packet) hooks() []Hook {
	if p.Path == Output {
		return []Hook{Output}
	}
	return []Hook{Prerouting, p.Path}
}
