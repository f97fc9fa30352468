package conntrack

import (
	"encoding/binary"
	"net/netip"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// Connection sync writes several messages for each connection. nl.RtAttr allocates for every attribute, which would cost
// more than forwarding the connection, so these functions append to the request's buffer.

const attributeHeaderBytes = 4

func appendHeader(b []byte, kind, size int) []byte {
	b = binary.NativeEndian.AppendUint16(b, uint16(attributeHeaderBytes+size))
	return binary.NativeEndian.AppendUint16(b, uint16(kind))
}

// beginNested starts an attribute that contains all that is appended until endNested.
func beginNested(b []byte, kind int) (_ []byte, start int) {
	return appendHeader(b, kind|unix.NLA_F_NESTED, 0), len(b)
}

func endNested(b []byte, start int) {
	binary.NativeEndian.PutUint16(b[start:], uint16(len(b)-start))
}

func appendUint8(b []byte, kind int, v uint8) []byte {
	return append(appendHeader(b, kind, 1), v, 0, 0, 0)
}

func appendUint16(b []byte, kind int, v uint16) []byte {
	return append(appendHeader(b, kind, 2), byte(v>>8), byte(v), 0, 0)
}

func appendUint32(b []byte, kind int, v uint32) []byte {
	return binary.BigEndian.AppendUint32(appendHeader(b, kind, 4), v)
}

// appendAddress appends the attribute for the address's family.
func appendAddress(b []byte, kindIPv4, kindIPv6 int, a netip.Addr) []byte {
	if a.Is4() {
		address := a.As4()
		return appendUint32(b, kindIPv4, binary.BigEndian.Uint32(address[:]))
	}

	address := a.As16()
	return append(appendHeader(b, kindIPv6, len(address)), address[:]...)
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
