// Package inetsum computes the Internet checksum (RFC 1071). It neither allocates nor locks, because real-time threads call it.
// It must not depend on another package of this module.
package inetsum

import "encoding/binary"

// Sum is a sum of 16-bit words whose carries are not yet folded. The sums of a packet's parts can be added, if only the last part
// has an odd length. No IP packet is long enough for an overflow.
type Sum uint32

// Of adds the words of b. An odd byte at the end is padded with zero.
func Of(b []byte) (s Sum) {
	for ; len(b) >= 2; b = b[2:] {
		s += Sum(binary.BigEndian.Uint16(b))
	}
	if len(b) == 1 {
		s += Sum(b[0]) << 8
	}
	return s
}

// Checksum returns the value for a checksum field that was zero in the sum. It is zero if the sum includes a correct checksum.
func (s Sum) Checksum() uint16 {
	for s > 0xffff {
		s = s>>16 + s&0xffff
	}
	return ^uint16(s)
}
