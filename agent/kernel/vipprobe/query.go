package vipprobe

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"net/netip"
	"os"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	udpHeader = 8
	// These are the ICMP type and code of an unreachable port.
	portUnreachable4, portUnreachable6 = 3<<8 | 3, 1<<8 | 4
)

// Query sends a datagram to the VIP on a server, the way IPVS would, until anything responds or the context's deadline has come.
func (p *Prober) Query(ctx context.Context, server netip.Addr, path spec.VIPPath, payload []byte) spec.Handshakes {
	to := netip.AddrPortFrom(path.VIP, path.Port)
	via, err := routeTo(Request{Server: server, To: to})
	if err != nil {
		return spec.Unusable(err.Error())
	}

	port, release, err := reservePort(via.source, unix.SOCK_DGRAM)
	if err != nil {
		return spec.Unusable(err.Error())
	}
	defer release()

	r := request{from: netip.AddrPortFrom(via.source, port), to: to}
	return r.query(ctx, via, path.Tunnel, r.datagram(payload, handshakeHops), nil)
}

// query repeats a packet until anything responds. It receives on a packet socket, because this host's firewall would drop a
// response from the wrong address. The context must have a deadline.
func (r request) query(ctx context.Context, via route, tunnel spec.TunnelOptions, datagram []byte, refuses func([]byte) bool) spec.Handshakes {
	fd, err := openFiltered(linkProtocol(r.to.Addr()), datagramFilter(r.from))
	if err != nil {
		return spec.Unusable(err.Error())
	}
	socket := os.NewFile(uintptr(fd), "packet socket")
	defer func() { _ = socket.Close() }()

	silent := spec.Handshakes{Outcome: spec.HandshakeSilent, Client: r.from}
	out, err := openSender(ctx, via, Request{Server: via.server, To: r.to, Tunnel: tunnel}, &packetSocket{fd: fd})
	if errors.Is(err, unix.EHOSTUNREACH) {
		return silent
	}
	if err != nil {
		return spec.Unusable(err.Error())
	}
	defer out.close()

	deadline, _ := ctx.Deadline()
	interval, packet := time.Until(deadline)/attempts, make([]byte, maxHeaders)
	for range attempts {
		if err := out.send(datagram); err != nil {
			return spec.Unusable(err.Error())
		}

		_ = socket.SetReadDeadline(time.Now().Add(interval)) // it fails only on a closed socket
		for n, err := socket.Read(packet); err == nil; n, err = socket.Read(packet) {
			if result, ok := r.parseQueryResponse(packet[:n], refuses); ok {
				return result
			}
		}
	}
	return silent
}

func (r request) datagram(payload []byte, hops byte) []byte {
	d := append(make([]byte, udpHeader), payload...)
	binary.BigEndian.PutUint16(d, r.from.Port())
	binary.BigEndian.PutUint16(d[2:], r.to.Port())
	binary.BigEndian.PutUint16(d[4:], uint16(len(d)))
	binary.BigEndian.PutUint16(d[6:], cmp.Or(r.transportChecksum(unix.IPPROTO_UDP, d), 0xffff)) // 0 means "no checksum"
	return r.inIP(unix.IPPROTO_UDP, hops, d)
}

// parseQueryResponse reads a packet that has passed datagramFilter.
func (r request) parseQueryResponse(packet []byte, refuses func([]byte) bool) (_ spec.Handshakes, ok bool) {
	ip, ok := parseIP(packet)
	if !ok || ip.to != r.from.Addr() || len(ip.payload) < udpHeader {
		return spec.Handshakes{}, false
	}

	if ip.protocol != unix.IPPROTO_UDP {
		quoted, _ := parseIP(ip.payload[icmpHeader:])
		isOurs := quoted.protocol == unix.IPPROTO_UDP && portsOf(quoted.payload) == Ports{r.from.Port(), r.to.Port()}
		return spec.Handshakes{Outcome: spec.HandshakeRefused, Client: r.from}, isOurs
	}

	if ip.from != r.to.Addr() {
		return spec.Handshakes{Outcome: spec.HandshakeSilent, Client: r.from, WrongSource: ip.from}, portsOf(ip.payload).From == r.to.Port()
	}
	if refuses != nil && refuses(ip.payload[udpHeader:]) {
		const reason = "by the server, whose access list must allow the directors and the clients"
		return spec.Handshakes{Outcome: spec.HandshakeRefused, Client: r.from, Reason: reason}, true
	}
	return spec.Handshakes{Outcome: spec.HandshakeAnswered, Client: r.from, Answered: 1}, true
}

// datagramFilter passes the datagrams to a client's port, and all reports of an unreachable port.
func datagramFilter(client netip.AddrPort) []bpf.Instruction {
	a := client.Addr()
	return append(loadProtocol(a),
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.IPPROTO_UDP, SkipFalse: 2},
		bpf.LoadIndirect{Off: 2, Size: 2},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(client.Port()), SkipTrue: 3, SkipFalse: 4},

		bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(byFamily[uint8](a, unix.IPPROTO_ICMP, unix.IPPROTO_ICMPV6)), SkipFalse: 3},
		bpf.LoadIndirect{Off: 0, Size: 2},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(byFamily(a, portUnreachable4, portUnreachable6)), SkipFalse: 1},

		bpf.RetConstant{Val: maxHeaders},
		bpf.RetConstant{Val: 0},
	)
}
