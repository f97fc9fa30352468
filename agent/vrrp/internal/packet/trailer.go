package packet

import (
	"encoding/binary"

	"github.com/lvs-director/terraform-provider-lvs/internal/inetsum"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// TrailerType is the first byte of an authentication trailer: HMAC-SHA256, truncated to 128 bits.
const TrailerType = 1

// SplitTrailer separates a message from its authentication trailer, which is nil if there is none. addressSize is 4 or
// 16.
func SplitTrailer(message []byte, addressSize int) (advert, trailer []byte) {
	if len(message) < HeaderLen {
		return message, nil
	}

	end := HeaderLen + int(message[3])*addressSize
	if message[0]>>4 == Version2 {
		end += authenticationLen
	}
	if len(message) != end+spec.HMACTrailerLen || message[end] != TrailerType {
		return message, nil
	}
	return message[:end], message[end:]
}

// MessageOf returns the message of a datagram from AppendDatagram.
func MessageOf(datagram []byte) []byte {
	if datagram[0]>>4 == 6 {
		return datagram[IPv6HeaderLen:]
	}
	return datagram[IPv4HeaderLen:]
}

// AppendTrailer appends an authentication trailer to a datagram from AppendDatagram. The VRRP checksum covers the trailer
// only in IPv6, where other implementations let the kernel compute it.
func AppendTrailer(datagram, trailer []byte) []byte {
	d, _ := ParseDatagram(datagram)
	datagram = append(datagram, trailer...)
	message := MessageOf(datagram)
	AppendHeader(datagram[:0], d.Source, d.Destination, d.TTL, len(message))

	if d.Source.Is6() {
		clear(message[6:8])
		s := inetsum.Of(message) + pseudoHeader(len(message), d.Source, d.Destination)
		binary.BigEndian.PutUint16(message[6:], s.Checksum())
	}
	return datagram
}
