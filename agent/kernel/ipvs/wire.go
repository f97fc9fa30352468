package ipvs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"net/netip"
	"strings"

	"github.com/vishvananda/netlink/nl"
)

// Generic netlink messages and attributes are in host byte order unless noted, and are padded to four bytes
// (linux/netlink.h).

const (
	alignment       = 4
	attributeHeader = 4
	// headerLength is that of the generic netlink header before the attributes.
	headerLength = nl.SizeofGenlmsg
)

var errShort = errors.New("the message is truncated")

// generic returns a function that appends the body of a generic netlink message. attributes may be nil.
func generic(command, version uint8, attributes func(*encoder)) func([]byte) []byte {
	return func(b []byte) []byte {
		e := encoder(append(b, command, version, 0, 0))
		if attributes != nil {
			attributes(&e)
		}
		return e
	}
}

// encoder appends attributes.
type encoder []byte

func (e *encoder) bytes(kind uint16, value ...byte) {
	*e = binary.NativeEndian.AppendUint16(*e, uint16(attributeHeader+len(value)))
	*e = binary.NativeEndian.AppendUint16(*e, kind)
	*e = append(*e, value...)
	e.pad()
}

func (e *encoder) pad() {
	for len(*e)%alignment != 0 {
		*e = append(*e, 0)
	}
}

func (e *encoder) uint8(kind uint16, v uint8) { e.bytes(kind, v) }

func (e *encoder) uint16(kind, v uint16) {
	var raw [2]byte
	binary.NativeEndian.PutUint16(raw[:], v)
	e.bytes(kind, raw[:]...)
}

func (e *encoder) uint32(kind uint16, v uint32) {
	var raw [4]byte
	binary.NativeEndian.PutUint32(raw[:], v)
	e.bytes(kind, raw[:]...)
}

// port writes a port, in network order.
func (e *encoder) port(kind, v uint16) { e.bytes(kind, byte(v>>8), byte(v)) }

// text writes a NUL-terminated string.
func (e *encoder) text(kind uint16, s string) { e.bytes(kind, append([]byte(s), 0)...) }

func (e *encoder) address(kind uint16, a netip.Addr) {
	if a.Is4() {
		raw := a.As4()
		e.bytes(kind, raw[:]...)
		return
	}
	raw := a.As16()
	e.bytes(kind, raw[:]...)
}

// nested writes an attribute that holds those which inside adds.
func (e *encoder) nested(kind uint16, inside func()) {
	start := len(*e)
	e.bytes(kind)
	inside()
	binary.NativeEndian.PutUint16((*e)[start:], uint16(len(*e)-start))
}

// inside returns the content of the first attribute of that type after the generic netlink header.
func inside(message []byte, kind uint16) ([]byte, error) {
	if len(message) < headerLength {
		return nil, errShort
	}
	for k, value := range attributes(message[headerLength:]) {
		if k == kind {
			return value, nil
		}
	}
	return nil, fmt.Errorf("attribute %d is missing", kind)
}

// attributes iterates over the types and values of the attributes in b. It stops at a truncated one.
func attributes(b []byte) iter.Seq2[uint16, []byte] {
	const typeMask = 0x3fff // NLA_TYPE_MASK
	return func(yield func(uint16, []byte) bool) {
		for len(b) >= attributeHeader {
			length := int(binary.NativeEndian.Uint16(b))
			if length < attributeHeader || length > len(b) {
				return
			}

			kind := binary.NativeEndian.Uint16(b[2:]) & typeMask
			if !yield(kind, b[attributeHeader:length]) {
				return
			}

			padded := (length + alignment - 1) &^ (alignment - 1)
			b = b[min(padded, len(b)):]
		}
	}
}

// reader reads values by attribute type. A missing attribute reads as zero, and a truncated one is an error.
type reader struct {
	values [16][]byte // larger than any attribute type in use
	zeros  [16]byte   // the size of the longest value
	err    error
}

func newReader(b []byte) (r reader) {
	for kind, value := range attributes(b) {
		if int(kind) < len(r.values) {
			r.values[kind] = value
		}
	}
	return r
}

// has reports whether the attribute is present.
func (r *reader) has(kind uint16) bool { return r.values[kind] != nil }

// bytes returns n bytes of an attribute, zeros if it is absent or too short.
func (r *reader) bytes(kind uint16, n int) []byte {
	value := r.values[kind]
	if len(value) >= n {
		return value[:n]
	}
	if value != nil && r.err == nil {
		r.err = fmt.Errorf("attribute %d has %d bytes, want %d", kind, len(value), n)
	}
	return r.zeros[:n]
}

func (r *reader) uint8(kind uint16) uint8   { return r.bytes(kind, 1)[0] }
func (r *reader) uint16(kind uint16) uint16 { return binary.NativeEndian.Uint16(r.bytes(kind, 2)) }
func (r *reader) uint32(kind uint16) uint32 { return binary.NativeEndian.Uint32(r.bytes(kind, 4)) }
func (r *reader) uint64(kind uint16) uint64 { return binary.NativeEndian.Uint64(r.bytes(kind, 8)) }
func (r *reader) port(kind uint16) uint16   { return binary.BigEndian.Uint16(r.bytes(kind, 2)) }

func (r *reader) text(kind uint16) string {
	s, _, _ := strings.Cut(string(r.values[kind]), "\x00")
	return s
}

// address reads an address. The kernel always sends the 16 bytes of its union nf_inet_addr.
func (r *reader) address(kind uint16, f Family) netip.Addr {
	n := 16
	if f == IPv4 {
		n = 4
	} else if f != IPv6 && r.err == nil {
		r.err = fmt.Errorf("address family %d is not known", f)
	}
	a, _ := netip.AddrFromSlice(r.bytes(kind, n))
	return a
}

// nested returns a reader of the attributes inside an attribute.
func (r *reader) nested(kind uint16) reader { return newReader(r.values[kind]) }
