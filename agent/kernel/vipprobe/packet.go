package vipprobe

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/inetsum"
)

// A server that lacks the VIP may route the request to the active director, whose response would hide the fault. The hop
// limits prevent that. A handshake gets one hop for a container on the server: IPVS would need a second one. An echo
// request gets none, because the director itself would reply. A request for the server's own address needs no limit.
const (
	handshakeHops = 2
	echoHops      = 1
	routedHops    = 64
)

const (
	ipv4Header = 20
	ipv6Header = 40
	tcpHeader  = 20
	icmpHeader = 8

	flagFIN = 0x01
	flagSYN = 0x02
	flagRST = 0x04
	flagACK = 0x10

	echoRequest4, echoReply4 = 8, 0
	echoRequest6, echoReply6 = 128, 129
)

// request is a SYN, or an echo request if its ports are 0.
type request struct {
	from, to netip.AddrPort
	// token comes back in the response: as the acknowledgment number, or as the echo identifier and sequence number.
	token uint32
}

func (r request) isHandshake() bool { return r.to.Port() != 0 }

func (r request) packet(hops byte) []byte {
	if r.isHandshake() {
		// Some firewalls drop a SYN without a maximum segment size. This one is 1460, as from a client on Ethernet.
		return r.inIP(unix.IPPROTO_TCP, hops, r.segment(r.token-1, 0, flagSYN, 2, 4, 0x05, 0xb4))
	}

	vip := r.to.Addr()
	message := binary.BigEndian.AppendUint32([]byte{byFamily[uint8](vip, echoRequest4, echoRequest6), 0, 0, 0}, r.token)
	if vip.Is4() {
		binary.BigEndian.PutUint16(message[2:], inetsum.Of(message).Checksum())
		return r.inIP(unix.IPPROTO_ICMP, hops, message)
	}
	binary.BigEndian.PutUint16(message[2:], r.transportChecksum(unix.IPPROTO_ICMPV6, message))
	return r.inIP(unix.IPPROTO_ICMPV6, hops, message)
}

// reset aborts the handshake, so that the application never sees a connection.
func (r request) reset(hops byte) []byte {
	return r.inIP(unix.IPPROTO_TCP, hops, r.segment(r.token, 0, flagRST))
}

// release returns the packets that close a reset handshake's entry in an IPVS table. IPVS counts SYN_RECV as active, and
// ignores a reset in that state but not after a FIN. This one acknowledges less than the server's SYN, so conntrack accepts
// it, and it cannot complete the handshake.
func (r request) release(got response, hops byte) [][]byte {
	const behind = 1000
	return [][]byte{r.inIP(unix.IPPROTO_TCP, hops, r.segment(r.token, got.sequence-behind, flagFIN|flagACK)), r.reset(hops)}
}

// SYNACK returns a SYN-ACK segment that belongs to no handshake, without an IP header.
func SYNACK(from, to netip.AddrPort) []byte {
	return request{from: from, to: to}.segment(0, 0, flagSYN|flagACK)
}

func (r request) segment(sequence, acknowledgment uint32, flags byte, options ...byte) []byte {
	s := append(make([]byte, tcpHeader), options...)
	binary.BigEndian.PutUint16(s, r.from.Port())
	binary.BigEndian.PutUint16(s[2:], r.to.Port())
	binary.BigEndian.PutUint32(s[4:], sequence)
	binary.BigEndian.PutUint32(s[8:], acknowledgment)
	s[12], s[13] = byte(len(s)/4)<<4, flags
	binary.BigEndian.PutUint16(s[14:], 0xffff) // window
	binary.BigEndian.PutUint16(s[16:], r.transportChecksum(unix.IPPROTO_TCP, s))
	return s
}

func (r request) addresses() []byte {
	return slices.Concat(r.from.Addr().AsSlice(), r.to.Addr().AsSlice())
}

func (r request) inIP(protocol, hops byte, payload []byte) []byte {
	if r.to.Addr().Is6() {
		return slices.Concat([]byte{0x60, 0, 0, 0}, length(len(payload)), []byte{protocol, hops}, r.addresses(), payload)
	}

	const dontFragment = 0x40
	header := slices.Concat([]byte{0x45, 0}, length(ipv4Header+len(payload)), []byte{0, 0, dontFragment, 0, hops, protocol, 0, 0}, r.addresses())
	binary.BigEndian.PutUint16(header[10:], inetsum.Of(header).Checksum())
	return append(header, payload...)
}

// transportChecksum includes the pseudo-header, whose sum has the same terms in both families.
func (r request) transportChecksum(protocol byte, payload []byte) uint16 {
	return inetsum.Of(slices.Concat(r.addresses(), []byte{0, protocol}, length(len(payload)), payload)).Checksum()
}

func length(n int) []byte { return binary.BigEndian.AppendUint16(nil, uint16(n)) }

// response is a SYN-ACK, a reset or an echo reply.
type response struct {
	to          request
	refused     bool
	segmentSize int
	sequence    uint32
}

type ipPacket struct {
	protocol byte
	from, to netip.Addr
	payload  []byte
}

// parseIP reads a packet, which may be truncated after its header.
func parseIP(packet []byte) (ip ipPacket, ok bool) {
	var addresses []byte
	switch {
	case len(packet) >= ipv4Header && packet[0]>>4 == 4:
		ip.protocol = packet[9]
		addresses = packet[12:ipv4Header]
		ip.payload = packet[min(len(packet), int(packet[0]&0xf)*4):]
	case len(packet) >= ipv6Header && packet[0]>>4 == 6:
		ip.protocol = packet[6]
		addresses = packet[8:ipv6Header]
		ip.payload = packet[ipv6Header:]
	default:
		return ip, false
	}

	ip.from, _ = netip.AddrFromSlice(addresses[:len(addresses)/2])
	ip.to, _ = netip.AddrFromSlice(addresses[len(addresses)/2:])
	return ip, true
}

// portsOf reads a TCP or UDP header. It returns the zero value if that is truncated.
func portsOf(header []byte) Ports {
	if len(header) < 4 {
		return Ports{}
	}
	return Ports{binary.BigEndian.Uint16(header), binary.BigEndian.Uint16(header[2:])}
}

// parseResponse reads an IP packet, which may be truncated after the transport header.
func parseResponse(packet []byte) (_ response, ok bool) {
	switch ip, ok := parseIP(packet); {
	case !ok:
	case ip.protocol == unix.IPPROTO_TCP && len(ip.payload) >= tcpHeader:
		return parseSegment(ip.from, ip.to, ip.payload)
	case ip.protocol == byFamily[uint8](ip.from, unix.IPPROTO_ICMP, unix.IPPROTO_ICMPV6) && len(ip.payload) >= icmpHeader:
		return parseEchoReply(ip.from, ip.to, ip.payload)
	}
	return response{}, false
}

// parseSegment reads a SYN-ACK or a reset. The segment has at least tcpHeader bytes.
func parseSegment(vip, director netip.Addr, segment []byte) (_ response, ok bool) {
	flags := segment[13] & (flagSYN | flagRST | flagACK)
	dataOffset := max(tcpHeader, int(segment[12]>>4)*4)
	options := segment[tcpHeader:min(len(segment), dataOffset)]

	got := response{
		to: request{
			from:  netip.AddrPortFrom(director, binary.BigEndian.Uint16(segment[2:])),
			to:    netip.AddrPortFrom(vip, binary.BigEndian.Uint16(segment)),
			token: binary.BigEndian.Uint32(segment[8:]),
		},
		refused:     flags&flagRST != 0,
		segmentSize: segmentSize(options),
		sequence:    binary.BigEndian.Uint32(segment[4:]),
	}
	return got, flags == flagSYN|flagACK || flags == flagRST|flagACK
}

// parseEchoReply reads an ICMP message of at least icmpHeader bytes.
func parseEchoReply(vip, director netip.Addr, message []byte) (_ response, ok bool) {
	echo := request{
		from:  netip.AddrPortFrom(director, 0),
		to:    netip.AddrPortFrom(vip, 0),
		token: binary.BigEndian.Uint32(message[4:]),
	}
	return response{to: echo}, message[0] == byFamily[uint8](vip, echoReply4, echoReply6)
}

// segmentSize returns the maximum segment size among TCP's options, or 0.
func segmentSize(options []byte) int {
	for len(options) > 1 && options[0] != 0 {
		length := int(options[1])
		switch {
		case options[0] == 1: // padding
			length = 1
		case length < 2 || length > len(options):
			return 0
		case options[0] == 2 && length == 4:
			return int(binary.BigEndian.Uint16(options[2:]))
		}
		options = options[length:]
	}
	return 0
}

// maxHeaders is the most that parseResponse needs of a packet.
const maxHeaders = 60 + 60

// loadProtocol begins a filter for the family of an address. It loads the protocol, and points X to the transport header.
func loadProtocol(a netip.Addr) []bpf.Instruction {
	if a.Is6() {
		return []bpf.Instruction{bpf.LoadConstant{Dst: bpf.RegX, Val: ipv6Header}, bpf.LoadAbsolute{Off: 6, Size: 1}}
	}
	return []bpf.Instruction{bpf.LoadMemShift{Off: 0}, bpf.LoadAbsolute{Off: 9, Size: 1}}
}

// responseFilter passes the frames for this host of a VIP's family whose token starts with tag. It runs for all client
// traffic.
func responseFilter(vip netip.Addr, tag uint16) []bpf.Instruction {
	return append(loadProtocol(vip),
		// A TCP response has SYN or RST, and the token in its acknowledgment number.
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.IPPROTO_TCP, SkipFalse: 4},
		bpf.LoadIndirect{Off: 13, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpBitsSet, Val: flagSYN | flagRST, SkipFalse: 8},
		bpf.LoadIndirect{Off: 8, Size: 2},
		bpf.Jump{Skip: 2},

		// An echo reply has the token in its identifier and sequence number.
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(byFamily[uint8](vip, unix.IPPROTO_ICMP, unix.IPPROTO_ICMPV6)), SkipFalse: 5},
		bpf.LoadIndirect{Off: 4, Size: 2},

		bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(tag), SkipFalse: 3},
		bpf.LoadExtension{Num: bpf.ExtType},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.PACKET_OTHERHOST, SkipTrue: 1},
		bpf.RetConstant{Val: maxHeaders},
		bpf.RetConstant{Val: 0},
	)
}
