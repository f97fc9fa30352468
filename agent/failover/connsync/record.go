package connsync

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"iter"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The kernel's sync protocol, version 1, is big-endian:
//
//	message: 0:u8 sync_id:u8 length:u16 records:u8 version:u8 0:u16
//	record:  is_ipv6:u8 protocol:u8 length:u16 flags:u32 state:u16 client_port:u16 virtual_port:u16 server_port:u16
//	         mark:u32 timeout:u32 client_address virtual_address server_address options
const (
	messageHeader = 8
	// maxMessage fits the smallest max_length and the smallest MTU of IPv6.
	maxMessage = 1000

	// These are the offsets of a record's fields.
	flagsAt     = 4
	stateAt     = 8
	portsAt     = 10
	markAt      = 16
	timeoutAt   = 20
	addressesAt = 24

	methodMask   = 0x7    // IP_VS_CONN_F_FWD_MASK
	methodNAT    = 0      // IP_VS_CONN_F_MASQ
	flagInactive = 0x100  // IP_VS_CONN_F_INACTIVE
	flagTemplate = 0x1000 // IP_VS_CONN_F_TEMPLATE

	// These are connection states, as IPVS numbers them.
	tcpEstablished  = 1
	tcpSYNReceived  = 3
	tcpTimeWait     = 5
	tcpClosed       = 6
	sctpEstablished = 8
)

// record is one connection or persistence template, with its padding. It usually shares the memory of a message or of the
// cache, which is reused, so whatever keeps a record must copy it. Garbage for each record would cost more than handling it.
type record []byte

func (r record) uint16At(i int) uint16 { return binary.BigEndian.Uint16(r[i:]) }

func (r record) uint32At(i int) uint32 { return binary.BigEndian.Uint32(r[i:]) }

func (r record) protocol() byte { return r[1] }

func (r record) addressSize() int {
	if r[0]&1 != 0 {
		return 16
	}
	return 4
}

func (r record) family() ipvs.Family {
	if r.addressSize() == 16 {
		return ipvs.IPv6
	}
	return ipvs.IPv4
}

func (r record) isTemplate() bool { return r.uint32At(flagsAt)&flagTemplate != 0 }

// mayBeTranslated reports whether the record is of a connection with NAT.
func (r record) mayBeTranslated() bool {
	return !r.isTemplate() && r.uint32At(flagsAt)&methodMask == methodNAT
}

// The endpoints of a record, in their order.
const clientEndpoint, virtualEndpoint, serverEndpoint = 0, 1, 2

func (r record) endpoint(i int) netip.AddrPort {
	address, _ := netip.AddrFromSlice(r.address(i))
	return netip.AddrPortFrom(address, r.port(i))
}

func (r record) address(i int) []byte { return r[addressesAt+i*r.addressSize():][:r.addressSize()] }

func (r record) port(i int) uint16 { return r.uint16At(portsAt + 2*i) }

func (r record) endpoints() (client, virtual, server netip.AddrPort) {
	return r.endpoint(clientEndpoint), r.endpoint(virtualEndpoint), r.endpoint(serverEndpoint)
}

// hasServiceOf reports whether two records agree in everything that selects a service.
func (r record) hasServiceOf(other record) bool {
	return r.protocol() == other.protocol() &&
		r.port(virtualEndpoint) == other.port(virtualEndpoint) &&
		r.uint32At(markAt) == other.uint32At(markAt) &&
		bytes.Equal(r.address(virtualEndpoint), other.address(virtualEndpoint))
}

func (r record) isDatagramFlow() bool { return r.protocol() == unix.IPPROTO_UDP && !r.isTemplate() }

func (r record) isHandshake() bool {
	return r.protocol() == unix.IPPROTO_TCP && r.uint16At(stateAt) == tcpSYNReceived
}

// hasEnded reports whether a TCP connection was reset, or closed in both directions. A half-closed one still carries data.
func (r record) hasEnded() bool {
	state := r.uint16At(stateAt)
	isFinal := state == tcpTimeWait || state == tcpClosed
	return r.protocol() == unix.IPPROTO_TCP && isFinal
}

func (r record) timeout() time.Duration { return time.Duration(r.uint32At(timeoutAt)) * time.Second }

// isOpen reports whether another director needs the record to take over.
func (r record) isOpen() bool {
	switch {
	case r.isTemplate():
	case r.protocol() == unix.IPPROTO_TCP:
		return r.uint16At(stateAt) == tcpEstablished || r.isHandshake()
	case r.protocol() == unix.IPPROTO_SCTP:
		return r.uint16At(stateAt) == sctpEstablished
	}
	return true
}

// key identifies a connection, whatever its state and server.
type key uint64

var keySeed = maphash.MakeSeed()

func (r record) key() key {
	size := r.addressSize()
	b := append(make([]byte, 0, 40), r[:2]...)
	b = append(b, r[portsAt:portsAt+4]...)
	b = append(b, r[addressesAt:addressesAt+2*size]...)
	if r.isTemplate() { // a persistence engine has its key in the options
		b = append(b, r[addressesAt+3*size:]...)
	}
	return key(maphash.Bytes(keySeed, b))
}

// appendTo appends the record with another timeout.
func (r record) appendTo(b []byte, timeout time.Duration) []byte {
	b = append(b, r...)
	binary.BigEndian.PutUint32(b[len(b)-len(r)+timeoutAt:], uint32((timeout+time.Second-1)/time.Second))
	return b
}

func (r record) withFlags(flags uint32) record {
	changed := slices.Clone(r)
	binary.BigEndian.PutUint32(changed[flagsAt:], flags)
	return changed
}

// recordsIn returns consecutive records, up to the first malformed one.
func recordsIn(all []byte) iter.Seq[record] {
	return func(yield func(record) bool) {
		for b := record(all); len(b) >= addressesAt; {
			// The upper bits are a version. Any other than 0 makes the record too large.
			size := int(b.uint16At(2))
			padded := (size + 3) &^ 3
			if size > len(b) || padded > maxPayload {
				return
			}

			r := b[:size:size]
			if size < padded {
				r = append(r, make([]byte, padded-size)...)
			}
			if size < addressesAt || size < addressesAt+3*r.addressSize() || !yield(r) {
				return
			}
			b = b[min(padded, len(b)):]
		}
	}
}

// kernelRecords returns the records of a message that a backup daemon with this ID would accept.
func kernelRecords(message []byte, syncID uint8) iter.Seq[record] {
	if len(message) < messageHeader {
		return recordsIn(nil)
	}

	isVersion1 := message[0] == 0 && message[5] == 1
	idMatches := syncID == 0 || message[1] == syncID
	complete := int(binary.BigEndian.Uint16(message[2:])) == len(message)
	if !isVersion1 || !idMatches || !complete {
		return recordsIn(nil)
	}

	return recordsIn(message[messageHeader:])
}

// appendRecord adds a record to a message in the kernel's format, which may be empty.
func appendRecord(message []byte, r record, syncID uint8) []byte {
	if len(message) == 0 {
		message = append(message, 0, syncID, 0, 0, 0, 1, 0, 0)
	}

	message = append(message, r...)
	message[4]++
	binary.BigEndian.PutUint16(message[2:], uint16(len(message)))
	return message
}

// filtered returns a message with only the records that pass a test, or an empty one if none does. It overwrites the buffer.
func filtered(buffer, message []byte, syncID uint8, keep func(record) bool) []byte {
	buffer = buffer[:0]
	for r := range kernelRecords(message, syncID) {
		if keep(r) {
			buffer = appendRecord(buffer, r, syncID)
		}
	}
	return buffer
}

// kernelMessages packs records into messages for a backup daemon.
func kernelMessages(records []record, syncID uint8) (messages [][]byte) {
	for _, r := range records {
		if len(messages) == 0 || len(messages[len(messages)-1])+len(r) > maxMessage {
			messages = append(messages, make([]byte, 0, maxMessage))
		}

		last := &messages[len(messages)-1]
		*last = appendRecord(*last, r, syncID)
	}
	return messages
}

var (
	protocols   = map[string]byte{"TCP": unix.IPPROTO_TCP, "UDP": unix.IPPROTO_UDP, "SCTP": unix.IPPROTO_SCTP}
	methodFlags = map[spec.ForwardingMethod]uint32{spec.NAT: methodNAT, spec.Tunnel: 2, spec.DirectRouting: 3}
	established = map[string]uint16{"TCP": tcpEstablished, "SCTP": sctpEstablished}
)

// recordOf converts an entry of the connection table, which does not show the forwarding method or the mark.
func recordOf(e conntable.Entry, to Destination) record {
	flags := methodFlags[to.Method]
	var state uint16
	switch e.State {
	case "ESTABLISHED":
		state = established[e.Protocol]
	case "SYN_RECV":
		state = tcpSYNReceived
		flags |= flagInactive
	default:
		flags |= flagInactive
	}
	if e.IsTemplate() {
		flags |= flagTemplate
	}

	b := []byte{0, protocols[e.Protocol], 0, 0}
	if e.Client.Addr().Is6() {
		b[0] = 1
	}
	b = binary.BigEndian.AppendUint32(b, flags)
	for _, n := range []uint16{state, e.Client.Port(), e.Virtual.Port(), to.Server.Port()} {
		b = binary.BigEndian.AppendUint16(b, n)
	}
	b = binary.BigEndian.AppendUint32(b, to.Mark)
	b = binary.BigEndian.AppendUint32(b, uint32(e.Expires/time.Second))
	b = append(b, e.Client.Addr().AsSlice()...)
	b = append(b, e.Virtual.Addr().AsSlice()...)
	b = append(b, to.Server.Addr().AsSlice()...)

	binary.BigEndian.PutUint16(b[2:], uint16(len(b)))
	return record(b)
}
