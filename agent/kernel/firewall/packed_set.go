package firewall

import (
	"context"
	"encoding/binary"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

// packedKeys are keys of a large set in the kernel's format, which takes a fraction of the memory of a match for each.
type packedKeys struct {
	// sizes has the size of each part of a key.
	sizes []int
	// ranges has the first and then the last key of each element.
	ranges   []byte
	catchAll bool
}

// packedSet has the keys for each verdict of a map. Those of a plain set have the zero verdict.
type packedSet map[verdict]*packedKeys

var typeSizes = map[string]int{"ipv4_addr": 4, "ipv6_addr": 16, "inet_service": 2, "inet_proto": 1}

// packSet reads a set or verdict map from the kernel. It returns nil if only nft can do that.
func packSet(ctx context.Context, declaration node) packedSet {
	var sizes []int
	for _, name := range declaration.get("type").words() {
		sizes = append(sizes, typeSizes[name])
	}
	mapsToData := declaration.has("map") && declaration.get("map").text != "verdict"
	if sizes == nil || slices.Contains(sizes, 0) || mapsToData {
		return nil
	}

	set, valid := packedSet{}, true
	add := func(e element) {
		if set[e.verdict] == nil {
			set[e.verdict] = &packedKeys{sizes: sizes}
		}
		valid = valid && set[e.verdict].add(e)
	}

	visit := visitAllElements
	if len(sizes) == 1 && slices.Contains(declaration.get("flags").words(), "interval") {
		visit = visitAllRanges
	}
	if complete := visit(ctx, idOf(declaration), add); !complete || !valid {
		return nil
	}
	return set
}

// add reports whether the element has a key of the expected size.
func (k *packedKeys) add(e element) bool {
	if e.catchAll {
		k.catchAll = true
		return true
	}

	if e.last == "" {
		e.last = e.first
	}
	k.ranges = append(append(k.ranges, e.first...), e.last...)
	return len(e.first) == k.keySize() && len(e.last) == k.keySize()
}

// padded returns the size of a part of a concatenation, which fills whole registers.
func padded(size int) int { return max(size, unix.NFT_REG32_SIZE) }

func (k *packedKeys) keySize() (total int) {
	if len(k.sizes) == 1 {
		return k.sizes[0]
	}
	for _, size := range k.sizes {
		total += padded(size)
	}
	return total
}

// membership matches the packets for which an expression is one of the keys.
func (k *packedKeys) membership(left node) match {
	parts := left.get("concat").list
	if parts == nil {
		parts = []node{left}
	}
	if len(parts) != len(k.sizes) {
		return always(maybe)
	}

	var tests []rangeTest
	for i, part := range parts {
		tests = append(tests, rangeTestOf(expressionName(part), k.sizes[i]))
	}

	keySize := k.keySize()
	return func(p *Packet) truth {
		result := no
		if k.catchAll {
			result = maybe // as in a listing
		}

		for element := range slices.Chunk(k.ranges, 2*keySize) {
			result = max(result, k.compare(p, tests, element[:keySize], element[keySize:]))
			if result == yes {
				break
			}
		}
		return result
	}
}

// compare tests each part of one element.
func (k *packedKeys) compare(p *Packet, tests []rangeTest, first, last []byte) truth {
	result, start := yes, 0
	for i, size := range k.sizes {
		result = min(result, tests[i](p, first[start:start+size], last[start:start+size]))
		start += padded(size)
	}
	return result
}

// rangeTest is a field for values in the kernel's format.
type rangeTest func(p *Packet, first, last []byte) truth

func rangeTestOf(expression string, size int) rangeTest {
	if end := addressSides[expression]; end != nil {
		return func(p *Packet, first, last []byte) truth {
			from, _ := netip.AddrFromSlice(first) // nft has checked the type
			to, _ := netip.AddrFromSlice(last)
			return end.hasAddressIn(p, from, to)
		}
	}
	if end := portSides[expression]; end != nil && size == typeSizes["inet_service"] {
		return func(p *Packet, first, last []byte) truth {
			return end.hasPortIn(p, int(binary.BigEndian.Uint16(first)), int(binary.BigEndian.Uint16(last)))
		}
	}
	if slices.Contains(protocolFields, expression) {
		return func(p *Packet, first, last []byte) truth {
			return truthOf(Protocol(first[0]) <= p.Protocol && p.Protocol <= Protocol(last[0]))
		}
	}
	return func(*Packet, []byte, []byte) truth { return maybe }
}
