// Package auth signs and verifies adverts in the format of keepalived's auth_hmac, and detects replays. It has no clock
// or socket, and does not allocate for an advert. See docs/decisions/vrrp.md.
package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"net/netip"
	"strconv"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A trailer consists of its type, the key ID, two zero bytes, the sequence number and the MAC.
const (
	keyOffset      = 1
	sequenceOffset = 4
	macOffset      = 12
)

// Key signs and verifies adverts. Only one thread at a time may use it.
type Key struct {
	id  uint8
	mac hash.Hash

	// These buffers are fields because local variables would escape to the heap.
	head    [20 + packet.HeaderLen]byte
	trailer [spec.HMACTrailerLen]byte
	digest  [sha256.Size]byte
}

// Keys are the keys of an instance by ID.
type Keys map[uint8]*Key

// NewKeys returns the keys of valid settings, which may be nil.
func NewKeys(a *spec.AuthHMAC) Keys {
	if a == nil {
		return nil
	}

	keys := make(Keys, len(a.Keys))
	for name, key := range a.Keys {
		id, _ := strconv.Atoi(name)
		keys[uint8(id)] = &Key{id: uint8(id), mac: hmac.New(sha256.New, key.Bytes())}
	}
	return keys
}

// Sign returns the trailer for an advert. It is valid until the key is used again.
func (k *Key) Sign(advert []byte, source netip.Addr, s Sequence) []byte {
	k.trailer = [spec.HMACTrailerLen]byte{packet.TrailerType, k.id}
	binary.BigEndian.PutUint64(k.trailer[sequenceOffset:], uint64(s))

	// The MAC covers a pseudo-header, the advert with a zero checksum, and the trailer with a zero MAC.
	const pseudoHeaderLen, checksumOffset = 20, 6
	k.head = [len(k.head)]byte{6, advert[0] >> 4, advert[1]}
	if address := source.As16(); source.Is4() {
		k.head[0] = 4
		copy(k.head[4:], address[12:])
	} else {
		copy(k.head[4:], address[:])
	}
	copy(k.head[pseudoHeaderLen:], advert[:checksumOffset])

	k.mac.Reset()
	k.mac.Write(k.head[:])
	k.mac.Write(advert[packet.HeaderLen:])
	k.mac.Write(k.trailer[:])
	copy(k.trailer[macOffset:], k.mac.Sum(k.digest[:0]))
	return k.trailer[:]
}

// Verify reports whether one of the keys has signed the advert, and returns its sequence number.
func (keys Keys) Verify(advert, trailer []byte, source netip.Addr) (_ Sequence, ok bool) {
	k := keys[trailer[keyOffset]]
	s := Sequence(binary.BigEndian.Uint64(trailer[sequenceOffset:]))
	return s, k != nil && hmac.Equal(k.Sign(advert, source, s), trailer)
}
