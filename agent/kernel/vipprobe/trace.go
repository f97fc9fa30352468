package vipprobe

import (
	"encoding/binary"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// Progress is how far another director's SYN has come on this host.
type Progress int

// The stages of a SYN.
const (
	Unseen Progress = iota
	// Arrived means that it has reached an interface, which is in front of the firewall.
	Arrived
	// Forwarded means that it has also left this host again.
	Forwarded
)

// Ports identifies a series of handshakes. It omits the addresses, which a router may translate.
type Ports struct{ From, To uint16 }

const (
	// signature is the header length, the flags and the window of a probe's SYN, which few clients share. Neither NAT nor
	// a tunnel changes it. It is at signatureAt in the TCP header.
	signature   = 6<<28 | flagSYN<<16 | 0xffff
	signatureAt = 12
	// The signature lies between these offsets. The last one is that of IPv6 in GUE in IPv6.
	firstSignature = ipv4Header + signatureAt
	lastSignature  = 2*ipv6Header + udpHeader + 12 + signatureAt
	// maxTraced bounds the work during a flood of similar SYNs.
	maxTraced = 1 << 15
)

// Trace watches for the SYNs of other directors' probes. stop returns the progress of the last one in each series, or nil
// if some may have been missed. Until then, a filter runs for every packet.
func (*Prober) Trace() (stop func() map[Ports]Progress) {
	fd, err := openFiltered(networkOrder(unix.ETH_P_ALL), signatureFilter())
	if err != nil {
		return func() map[Ports]Progress { return nil }
	}

	return func() map[Ports]Progress {
		defer func() { _ = unix.Close(fd) }()

		stats, err := unix.GetsockoptTpacketStats(fd, unix.SOL_PACKET, unix.PACKET_STATISTICS)
		if err != nil || stats.Drops > 0 {
			return nil
		}
		return readTrace(fd)
	}
}

func readTrace(fd int) map[Ports]Progress {
	last := map[Ports]uint32{}
	bySequence := map[uint32]Progress{}

	packet := make([]byte, maxHeaders)
	for range maxTraced {
		n, from, err := unix.Recvfrom(fd, packet, 0)
		link, ok := from.(*unix.SockaddrLinklayer)
		if err != nil || !ok {
			break
		}

		// The ICMP error with which a firewall rejects a SYN quotes it, as a tunnel would.
		if ip, _ := parseIP(packet[:n]); ip.protocol == unix.IPPROTO_ICMP || ip.protocol == unix.IPPROTO_ICMPV6 {
			continue
		}

		// A frame for a virtual MAC is seen twice, and is addressed to this host the second time.
		ports, sequence := findSYN(packet[:n])
		switch link.Pkttype {
		case unix.PACKET_HOST:
			last[ports] = sequence
			bySequence[sequence] = max(bySequence[sequence], Arrived)
		case unix.PACKET_OUTGOING:
			bySequence[sequence] = Forwarded
		}
	}

	progress := map[Ports]Progress{}
	for ports, sequence := range last {
		progress[ports] = bySequence[sequence]
	}
	return progress
}

// findSYN reads a packet that has passed signatureFilter.
func findSYN(packet []byte) (_ Ports, sequence uint32) {
	for at := firstSignature; at+4 <= len(packet); at += 4 {
		if binary.BigEndian.Uint32(packet[at:]) == signature {
			segment := packet[at-signatureAt:]
			return portsOf(segment), binary.BigEndian.Uint32(segment[4:])
		}
	}
	return Ports{}, 0
}

// signatureFilter passes the packets that have the signature behind any supported headers.
func signatureFilter() (filter []bpf.Instruction) {
	for at := uint32(firstSignature); at <= lastSignature; at += 4 {
		filter = append(filter,
			bpf.LoadAbsolute{Off: at, Size: 4},
			bpf.JumpIf{Cond: bpf.JumpEqual, Val: signature, SkipFalse: 1},
			bpf.RetConstant{Val: maxHeaders},
		)
	}
	return append(filter, bpf.RetConstant{Val: 0})
}
