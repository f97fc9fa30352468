package connsync

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"os"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/net/bpf"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockfilter"
	"github.com/lvs-director/terraform-provider-lvs/internal/inetsum"
)

// A client whose SYN has waited for seconds takes that for the round-trip time, and repeats a dropped request only after twice as
// long. So the successor keeps the strays that it drops, and passes them through IPVS again once it knows their connections.

// Flow is the client's direction of a TCP connection.
type Flow struct{ Client, Virtual netip.AddrPort }

// HeldStrays has the segments that IPVS did not know. It is not safe for concurrent use.
type HeldStrays interface {
	// Release gives IPVS the segments of some flows again.
	Release(flows map[Flow]bool) error
	Close() error
}

const (
	// maxHeldVIPs keeps the filter within the size that the kernel accepts.
	maxHeldVIPs              = 500
	tcpHeader, tcpChecksumAt = 20, 16
)

// rawStrays has a raw socket for each address family in use. Such a socket gets only what IPVS has left to the host, and its buffer
// holds the segments until they are needed.
type rawStrays struct {
	sockets map[int]*os.File
	// held has the segments that were read and not released. budget is the number of bytes that may still be read.
	held   []segment
	budget int
}

type segment struct {
	Flow
	bytes []byte
}

// HoldStrays implements Network.
func (*sockets) HoldStrays(services []netip.AddrPort) (HeldStrays, error) {
	vips := map[int][]netip.Addr{}
	for _, at := range services {
		if family := familyOf(at.Addr()); len(vips[family]) < maxHeldVIPs && !slices.Contains(vips[family], at.Addr()) {
			vips[family] = append(vips[family], at.Addr())
		}
	}

	h := &rawStrays{sockets: map[int]*os.File{}, budget: receiveBuffer}
	for family, addresses := range vips {
		f, err := openSocketFor(family, unix.SOCK_RAW, unix.IPPROTO_TCP, func(fd int) error { return prepareHolder(fd, addresses) })
		if err != nil {
			return nil, errors.Join(err, h.Close())
		}
		h.sockets[family] = f
	}
	return h, nil
}

// prepareHolder exempts a socket from the policies of DropStrays, and lets it send from the clients' addresses.
func prepareHolder(fd int, vips []netip.Addr) error {
	allow := nl.XfrmUserpolicyInfo{
		Sel: nl.XfrmSelector{Family: uint16(familyOf(vips[0]))},
		Dir: uint8(netlink.XFRM_DIR_IN), Action: uint8(netlink.XFRM_POLICY_ALLOW),
		Lft: unlimitedLifetime(),
	}

	level, policy, transparent, packetInfo := unix.IPPROTO_IP, unix.IP_XFRM_POLICY, unix.IP_TRANSPARENT, unix.IP_PKTINFO
	if vips[0].Is6() {
		level, policy, transparent, packetInfo = unix.IPPROTO_IPV6, unix.IPV6_XFRM_POLICY, unix.IPV6_TRANSPARENT, unix.IPV6_RECVPKTINFO
	}

	return errors.Join(
		sockfilter.Attach(fd, destinationFilter(vips)...),
		unix.SetsockoptString(fd, level, policy, string(allow.Serialize())),
		unix.SetsockoptInt(fd, level, transparent, 1),
		unix.SetsockoptInt(fd, level, packetInfo, 1),
	)
}

// destinationFilter keeps the host's own traffic out of the buffer. The last four bytes of an address are enough for that.
func destinationFilter(vips []netip.Addr) []bpf.Instruction {
	const word = 4
	at := ipv4DestinationAt
	if vips[0].Is6() {
		at = ipv6Header - word
	}

	filter := []bpf.Instruction{bpf.LoadAbsolute{Off: networkHeader + uint32(at), Size: word}}
	for _, vip := range vips {
		b := vip.AsSlice()
		filter = append(filter, bpf.JumpIf{Val: binary.BigEndian.Uint32(b[len(b)-word:]), SkipFalse: 1}, bpf.RetConstant{Val: 1 << 16})
	}
	return append(filter, bpf.RetConstant{Val: 0})
}

// Release implements HeldStrays.
func (h *rawStrays) Release(flows map[Flow]bool) (err error) {
	for _, f := range h.sockets {
		h.readQueued(int(f.Fd()))
	}

	h.held = slices.DeleteFunc(h.held, func(s segment) bool {
		if flows[s.Flow] {
			if failure := s.send(int(h.sockets[familyOf(s.Virtual.Addr())].Fd())); failure != nil {
				err = failure
			}
		}
		return flows[s.Flow]
	})
	return err
}

func (h *rawStrays) readQueued(fd int) {
	packet, info := make([]byte, 1<<16), ipv6.NewControlMessage(ipv6.FlagDst)
	for h.budget > 0 {
		n, infoLength, _, from, err := unix.Recvmsg(fd, packet, info, unix.MSG_DONTWAIT)
		if err != nil {
			return
		}
		h.budget -= n

		// An IPv6 socket omits the IP header.
		client, vip, tcp := parseIP(packet[:n])
		if from, isIPv6 := from.(*unix.SockaddrInet6); isIPv6 {
			var parsed ipv6.ControlMessage
			_ = parsed.Parse(info[:infoLength]) // without a destination, the segment matches no flow
			vip, _ = netip.AddrFromSlice(parsed.Dst)
			client, tcp = netip.AddrFrom16(from.Addr), packet[:n]
		}

		if len(tcp) >= tcpHeader {
			flow := Flow{netip.AddrPortFrom(client, binary.BigEndian.Uint16(tcp)), netip.AddrPortFrom(vip, binary.BigEndian.Uint16(tcp[2:]))}
			h.held = append(h.held, segment{flow, slices.Clone(tcp)})
		}
	}
}

// send sends a segment to the VIP, in its client's name. A virtual interface may have delivered it without a valid checksum.
func (s segment) send(fd int) error {
	client, vip := s.Client.Addr(), s.Virtual.Addr()

	binary.BigEndian.PutUint16(s.bytes[tcpChecksumAt:], 0)
	pseudoHeader := inetsum.Of(client.AsSlice()) + inetsum.Of(vip.AsSlice()) + unix.IPPROTO_TCP + inetsum.Sum(len(s.bytes))
	binary.BigEndian.PutUint16(s.bytes[tcpChecksumAt:], (pseudoHeader + inetsum.Of(s.bytes)).Checksum())

	if vip.Is6() {
		source := ipv6.ControlMessage{Src: client.AsSlice()}
		return unix.Sendmsg(fd, s.bytes, source.Marshal(), &unix.SockaddrInet6{Addr: vip.As16()}, unix.MSG_DONTWAIT)
	}
	source := ipv4.ControlMessage{Src: client.AsSlice()}
	return unix.Sendmsg(fd, s.bytes, source.Marshal(), &unix.SockaddrInet4{Addr: vip.As4()}, unix.MSG_DONTWAIT)
}

// Close implements HeldStrays.
func (h *rawStrays) Close() (err error) {
	for _, f := range h.sockets {
		err = errors.Join(err, f.Close())
	}
	return err
}
