package conntrack

import (
	"encoding/binary"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/kernel/nlbatch"
)

// From linux/netfilter/nfnetlink_conntrack.h, nf_conntrack_common.h and nf_conntrack_tcp.h.
const (
	attrSourceNAT = 6 // CTA_NAT_SRC
	natV4Min      = 1 // CTA_NAT_V4_MINIP
	natV4Max      = 2 // CTA_NAT_V4_MAXIP
	natPorts      = 3 // CTA_NAT_PROTO
	natV6Min      = 4 // CTA_NAT_V6_MINIP
	natV6Max      = 5 // CTA_NAT_V6_MAXIP
	natPortMin    = 1 // CTA_PROTONAT_PORT_MIN
	natPortMax    = 2 // CTA_PROTONAT_PORT_MAX

	statusSeenReply = 2
	statusAssured   = 4
	statusConfirmed = 8

	tcpEstablished = 3
	tcpTimeWait    = 7
	tcpFlagLiberal = 0x08

	nfgenHeader          = 4
	attributeHeaderBytes = 4
)

// tuple is one direction of a connection.
type tuple struct {
	protocol byte
	from, to netip.AddrPort
}

// add appends a message about the entry that has a tuple.
func add(r *nlbatch.Request, operation, flags uint16, t tuple, direction int, attributes ...*nl.RtAttr) {
	r.Add(unix.NFNL_SUBSYS_CTNETLINK<<8|operation, flags, func(b []byte) []byte {
		family := byte(unix.AF_INET)
		if t.from.Addr().Is6() {
			family = unix.AF_INET6
		}

		b = append(append(b, family, unix.NFNETLINK_V0, 0, 0), t.attribute(direction).Serialize()...)
		for _, a := range attributes {
			b = append(b, a.Serialize()...)
		}
		return b
	})
}

func nested(kind int, children ...*nl.RtAttr) *nl.RtAttr {
	a := nl.NewRtAttr(kind|unix.NLA_F_NESTED, nil)
	for _, child := range children {
		a.AddChild(child)
	}
	return a
}

func (t tuple) attribute(direction int) *nl.RtAttr {
	from, to := nl.CTA_IP_V4_SRC, nl.CTA_IP_V4_DST
	if t.from.Addr().Is6() {
		from, to = nl.CTA_IP_V6_SRC, nl.CTA_IP_V6_DST
	}

	return nested(direction,
		nested(nl.CTA_TUPLE_IP,
			nl.NewRtAttr(from, t.from.Addr().AsSlice()),
			nl.NewRtAttr(to, t.to.Addr().AsSlice())),
		nested(nl.CTA_TUPLE_PROTO,
			nl.NewRtAttr(nl.CTA_PROTO_NUM, []byte{t.protocol}),
			nl.NewRtAttr(nl.CTA_PROTO_SRC_PORT, nl.BEUint16Attr(t.from.Port())),
			nl.NewRtAttr(nl.CTA_PROTO_DST_PORT, nl.BEUint16Attr(t.to.Port()))))
}

// liberalTCP turns off the window checks of both directions.
func liberalTCP(more ...*nl.RtAttr) *nl.RtAttr {
	flagsAndMask := []byte{tcpFlagLiberal, tcpFlagLiberal}
	return nested(nl.CTA_PROTOINFO, nested(nl.CTA_PROTOINFO_TCP, append(more,
		nl.NewRtAttr(nl.CTA_PROTOINFO_TCP_FLAGS_ORIGINAL, flagsAndMask), nl.NewRtAttr(nl.CTA_PROTOINFO_TCP_FLAGS_REPLY, flagsAndMask))...))
}

// state returns the attributes that can change. An assured entry is not evicted when the table is full.
func (e Entry) state() []*nl.RtAttr {
	all := []*nl.RtAttr{
		nl.NewRtAttr(nl.CTA_TIMEOUT, nl.BEUint32Attr(uint32(e.Timeout/time.Second))),
		nl.NewRtAttr(nl.CTA_STATUS, nl.BEUint32Attr(statusSeenReply|statusAssured|statusConfirmed)),
	}
	if e.Protocol != unix.IPPROTO_TCP {
		return all
	}

	state := byte(tcpEstablished)
	if e.Closed {
		state = tcpTimeWait
	}
	return append(all, liberalTCP(nl.NewRtAttr(nl.CTA_PROTOINFO_TCP_STATE, []byte{state})))
}

// translation returns the attributes of a new entry. The kernel translates only if it derives the reply tuple itself,
// from the one without source NAT.
func (e Entry) translation() []*nl.RtAttr {
	minAddress, maxAddress := natV4Min, natV4Max
	if e.Source.Addr().Is6() {
		minAddress, maxAddress = natV6Min, natV6Max
	}

	address := e.Source.Addr().AsSlice()
	port := nl.BEUint16Attr(e.Source.Port())
	return []*nl.RtAttr{
		tuple{e.Protocol, e.Server, e.Client}.attribute(nl.CTA_TUPLE_REPLY),
		nested(attrSourceNAT,
			nl.NewRtAttr(minAddress, address),
			nl.NewRtAttr(maxAddress, address),
			nested(natPorts, nl.NewRtAttr(natPortMin, port), nl.NewRtAttr(natPortMax, port))),
	}
}

// stored is what the kernel reports of an entry.
type stored struct {
	original, reply tuple
	liberal         bool
}

func parse(body []byte) stored {
	b := body[min(nfgenHeader, len(body)):]
	isLiberal := func(direction int) bool {
		flags := find(b, nl.CTA_PROTOINFO, nl.CTA_PROTOINFO_TCP, direction)
		return len(flags) > 0 && flags[0]&tcpFlagLiberal != 0
	}

	return stored{
		original: parseTuple(find(b, nl.CTA_TUPLE_ORIG)),
		reply:    parseTuple(find(b, nl.CTA_TUPLE_REPLY)),
		liberal:  isLiberal(nl.CTA_PROTOINFO_TCP_FLAGS_ORIGINAL) && isLiberal(nl.CTA_PROTOINFO_TCP_FLAGS_REPLY),
	}
}

func parseTuple(b []byte) (t tuple) {
	end := func(v4, v6, port int) netip.AddrPort {
		address, ok := netip.AddrFromSlice(find(b, nl.CTA_TUPLE_IP, v4))
		if !ok {
			address, _ = netip.AddrFromSlice(find(b, nl.CTA_TUPLE_IP, v6))
		}
		if p := find(b, nl.CTA_TUPLE_PROTO, port); len(p) == 2 {
			return netip.AddrPortFrom(address, binary.BigEndian.Uint16(p))
		}
		return netip.AddrPort{}
	}

	if protocol := find(b, nl.CTA_TUPLE_PROTO, nl.CTA_PROTO_NUM); len(protocol) == 1 {
		t.protocol = protocol[0]
	}
	t.from = end(nl.CTA_IP_V4_SRC, nl.CTA_IP_V6_SRC, nl.CTA_PROTO_SRC_PORT)
	t.to = end(nl.CTA_IP_V4_DST, nl.CTA_IP_V6_DST, nl.CTA_PROTO_DST_PORT)
	return t
}

// find returns the value at a path of nested attributes, or nil.
func find(b []byte, path ...int) []byte {
	for len(path) > 0 && len(b) >= attributeHeaderBytes {
		size := int(binary.NativeEndian.Uint16(b))
		switch {
		case size < attributeHeaderBytes || size > len(b):
			return nil
		case int(binary.NativeEndian.Uint16(b[2:])&nl.NLA_TYPE_MASK) == path[0]:
			b, path = b[attributeHeaderBytes:size], path[1:]
		default:
			b = b[min((size+3)&^3, len(b)):]
		}
	}

	if len(path) > 0 {
		return nil
	}
	return b
}
