package connsync

import (
	"encoding/binary"
	"math"
	"slices"
)

// Agents talk to each other on the channel of the sync records, so that they need no other setting or firewall
// rule. The kernel ignores their messages, whose length field is 0:
//
//	0:u8 sync_id:u8 0:u16 "LVS1" kind:u8 from:u64 to:u64 first:u32 next:u32 count:u16 source_ports records
const (
	controlMagic  = "\x00\x00LVS1"
	controlHeader = 35
	maxPayload    = maxMessage - controlHeader
)

type kind uint8

const (
	// hello is sent every helloInterval. first is its sequence number, and next the number of the sender's records.
	hello kind = iota + 1
	// helloBehind is the hello of a director that lacks connections.
	helloBehind
	// request fetches the records, starting at slot first.
	request
	// chunk has the records of the slots from first up to next. lastChunk is the last one for a request.
	chunk
	lastChunk
	// plannedMove announces that a VIP is about to move. It is repeated with each hello.
	plannedMove
	// translated repeats records that the sender has sent, with their source ports.
	translated
	// portsMissing announces that the sender is overloaded, and has not sent all source ports. It is repeated with each hello.
	portsMissing
	// serversEnded announces that the sender has ended the connections of the servers in its records.
	serversEnded
	// tookOver announces that the sender has taken over from a silent director. It is repeated with each hello.
	tookOver
	// handshakes responds to tookOver with the records of the sender's half-open connections.
	handshakes
)

// endOfCache is the next slot after the last record.
const endOfCache = math.MaxUint32

// peerID identifies one session of an agent.
type peerID uint64

type control struct {
	kind        kind
	from, to    peerID
	first, next uint32
	records     []byte
	// sourcePorts has the port that source NAT uses for each record, or 0. It is empty if none has source NAT.
	sourcePorts []uint16
}

func (c control) isHello() bool { return c.kind == hello || c.kind == helloBehind }

func (c control) size() int { return controlHeader + 2*len(c.sourcePorts) + len(c.records) }

func (c control) encode(syncID uint8) []byte { return c.appendTo(make([]byte, 0, c.size()), syncID) }

func (c control) appendTo(b []byte, syncID uint8) []byte {
	b = append(b, 0, syncID)
	b = append(b, controlMagic...)
	b = append(b, byte(c.kind))
	b = binary.BigEndian.AppendUint64(b, uint64(c.from))
	b = binary.BigEndian.AppendUint64(b, uint64(c.to))
	b = binary.BigEndian.AppendUint32(b, c.first)
	b = binary.BigEndian.AppendUint32(b, c.next)

	b = binary.BigEndian.AppendUint16(b, uint16(len(c.sourcePorts)))
	for _, port := range c.sourcePorts {
		b = binary.BigEndian.AppendUint16(b, port)
	}
	return append(b, c.records...)
}

// parseControl returns a message whose records are part of b.
func parseControl(b []byte, syncID uint8) (_ control, ok bool) {
	if len(b) < controlHeader || b[0] != 0 || b[1] != syncID || string(b[2:8]) != controlMagic {
		return control{}, false
	}

	c := control{
		kind:    kind(b[8]),
		from:    peerID(binary.BigEndian.Uint64(b[9:])),
		to:      peerID(binary.BigEndian.Uint64(b[17:])),
		first:   binary.BigEndian.Uint32(b[25:]),
		next:    binary.BigEndian.Uint32(b[29:]),
		records: b[controlHeader:],
	}

	count := int(binary.BigEndian.Uint16(b[33:]))
	if len(c.records) < 2*count {
		return control{}, false
	}

	c.sourcePorts = slices.Grow(c.sourcePorts, count)
	for range count {
		c.sourcePorts = append(c.sourcePorts, binary.BigEndian.Uint16(c.records))
		c.records = c.records[2:]
	}
	return c, true
}
