package conntrack

import (
	"encoding/binary"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
)

// From linux/netfilter/nfnetlink_conntrack.h, nf_conntrack_common.h and nf_conntrack_tcp.h.
const (
	attrSourceNAT = 6 // CTA_NAT_SRC
	natV4Min      = 1 // CTA_NAT_V4_MINIP
	natPorts      = 3 // CTA_NAT_PROTO
	natV6Min      = 4 // CTA_NAT_V6_MINIP
	natPortMin    = 1 // CTA_PROTONAT_PORT_MIN

	statusSeenReply = 2
	statusAssured   = 4
	statusConfirmed = 8

	tcpUnchanged   = 0
	tcpEstablished = 3
	tcpTimeWait    = 7
	tcpFlagClosing = 0x04 // IP_CT_TCP_FLAG_CLOSE_INIT
	tcpFlagLiberal = 0x08

	nfgenHeader = 4
)

// tuple is one direction of a connection.
type tuple struct {
	protocol byte
	from, to netip.AddrPort
}

// add appends a message about the entry that has a tuple. Each function appends further attributes.
func add(r *nlbatch.Request, operation, flags uint16, t tuple, direction int, attributes ...func([]byte) []byte) {
	r.Add(unix.NFNL_SUBSYS_CTNETLINK<<8|operation, flags, func(b []byte) []byte {
		family := byte(unix.AF_INET)
		if t.from.Addr().Is6() {
			family = unix.AF_INET6
		}

		b = append(b, family, unix.NFNETLINK_V0, 0, 0)
		b = t.appendTo(b, direction)
		for _, appendTo := range attributes {
			b = appendTo(b)
		}
		return b
	})
}

// addCreate appends a message that fails with EEXIST if another entry has one of the tuples.
func addCreate(r *nlbatch.Request, e *Entry) {
	add(r, nl.IPCTNL_MSG_CT_NEW, unix.NLM_F_CREATE|unix.NLM_F_EXCL, e.original(), nl.CTA_TUPLE_ORIG, e.appendState, e.appendTranslation)
}

func (t tuple) appendTo(b []byte, direction int) []byte {
	b, whole := beginNested(b, direction)

	b, addresses := beginNested(b, nl.CTA_TUPLE_IP)
	b = appendAddress(b, nl.CTA_IP_V4_SRC, nl.CTA_IP_V6_SRC, t.from.Addr())
	b = appendAddress(b, nl.CTA_IP_V4_DST, nl.CTA_IP_V6_DST, t.to.Addr())
	endNested(b, addresses)

	b, ports := beginNested(b, nl.CTA_TUPLE_PROTO)
	b = appendUint8(b, nl.CTA_PROTO_NUM, t.protocol)
	b = appendUint16(b, nl.CTA_PROTO_SRC_PORT, t.from.Port())
	b = appendUint16(b, nl.CTA_PROTO_DST_PORT, t.to.Port())
	endNested(b, ports)

	endNested(b, whole)
	return b
}

// appendLiberal turns off the TCP window checks of both directions.
func appendLiberal(b []byte) []byte { return appendLiberalState(b, tcpUnchanged) }

func appendLiberalState(b []byte, state uint8) []byte {
	b, info := beginNested(b, nl.CTA_PROTOINFO)
	b, tcp := beginNested(b, nl.CTA_PROTOINFO_TCP)
	if state != tcpUnchanged {
		b = appendUint8(b, nl.CTA_PROTOINFO_TCP_STATE, state)
	}

	// A SYN replaces an entry only if that has seen a FIN. IPVS would otherwise drop the SYN, which delays the client by a second.
	var flags uint16 = tcpFlagLiberal
	if state == tcpTimeWait {
		flags |= tcpFlagClosing
	}

	flagsAndMask := flags<<8 | flags
	b = appendUint16(b, nl.CTA_PROTOINFO_TCP_FLAGS_ORIGINAL, flagsAndMask)
	b = appendUint16(b, nl.CTA_PROTOINFO_TCP_FLAGS_REPLY, flagsAndMask)

	endNested(b, tcp)
	endNested(b, info)
	return b
}

// appendState appends the attributes that can change. An assured entry is not evicted when the table is full.
func (e *Entry) appendState(b []byte) []byte {
	b = appendUint32(b, nl.CTA_TIMEOUT, uint32(e.Timeout/time.Second))
	b = appendUint32(b, nl.CTA_STATUS, statusSeenReply|statusAssured|statusConfirmed)

	switch {
	case e.Protocol != unix.IPPROTO_TCP:
		return b
	case e.Closed:
		return appendLiberalState(b, tcpTimeWait)
	}
	return appendLiberalState(b, tcpEstablished)
}

// appendTranslation appends the attributes of a new entry. The kernel translates only if it derives the reply tuple itself,
// from the one without source NAT.
func (e *Entry) appendTranslation(b []byte) []byte {
	b = tuple{e.Protocol, e.Server, e.Client}.appendTo(b, nl.CTA_TUPLE_REPLY)
	if e.Source == e.Client {
		return b // that also works without the NAT modules
	}

	// A range without a maximum has one value.
	b, nat := beginNested(b, attrSourceNAT)
	b = appendAddress(b, natV4Min, natV6Min, e.Source.Addr())
	b, ports := beginNested(b, natPorts)
	b = appendUint16(b, natPortMin, e.Source.Port())

	endNested(b, ports)
	endNested(b, nat)
	return b
}

// stored is what the kernel reports of an entry.
type stored struct {
	reply   tuple
	liberal bool
}

func attributesOf(reply nlbatch.Reply) []byte { return reply.Body[min(nfgenHeader, len(reply.Body)):] }

func parse(attributes []byte) stored {
	tcp := find(attributes, nl.CTA_PROTOINFO, nl.CTA_PROTOINFO_TCP)
	isLiberal := func(direction int) bool {
		flags := find(tcp, direction)
		return len(flags) > 0 && flags[0]&tcpFlagLiberal != 0
	}

	return stored{
		reply:   parseTuple(find(attributes, nl.CTA_TUPLE_REPLY)),
		liberal: isLiberal(nl.CTA_PROTOINFO_TCP_FLAGS_ORIGINAL) && isLiberal(nl.CTA_PROTOINFO_TCP_FLAGS_REPLY),
	}
}

func parseTuple(b []byte) (t tuple) {
	addresses, ports := find(b, nl.CTA_TUPLE_IP), find(b, nl.CTA_TUPLE_PROTO)
	end := func(v4, v6, port int) netip.AddrPort {
		address, ok := netip.AddrFromSlice(find(addresses, v4))
		if !ok {
			address, _ = netip.AddrFromSlice(find(addresses, v6))
		}
		if p := find(ports, port); len(p) == 2 {
			return netip.AddrPortFrom(address, binary.BigEndian.Uint16(p))
		}
		return netip.AddrPort{}
	}

	if protocol := find(ports, nl.CTA_PROTO_NUM); len(protocol) == 1 {
		t.protocol = protocol[0]
	}
	t.from = end(nl.CTA_IP_V4_SRC, nl.CTA_IP_V6_SRC, nl.CTA_PROTO_SRC_PORT)
	t.to = end(nl.CTA_IP_V4_DST, nl.CTA_IP_V6_DST, nl.CTA_PROTO_DST_PORT)
	return t
}
