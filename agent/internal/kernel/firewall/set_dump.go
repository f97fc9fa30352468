package firewall

import (
	"context"
	"encoding/binary"
	"iter"
	"net/netip"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// keyType is a type of nft that a key, or a part of a concatenation, can have.
type keyType struct {
	size   int
	format func([]byte) string
}

var keyTypes = map[string]keyType{
	"ipv4_addr":    {4, formatAddress},
	"ipv6_addr":    {16, formatAddress},
	"inet_service": {2, func(b []byte) string { return strconv.Itoa(int(binary.BigEndian.Uint16(b))) }},
	"inet_proto":   {1, func(b []byte) string { return strconv.Itoa(int(b[0])) }},
}

func formatAddress(b []byte) string {
	a, _ := netip.AddrFromSlice(b) // the size is that of an address
	return a.String()
}

// verdictNames has NF_DROP, NF_ACCEPT and the verdicts of nftables itself.
var verdictNames = map[int32]string{
	0: "drop", 1: "accept", unix.NFT_CONTINUE: "continue", unix.NFT_JUMP: "jump", unix.NFT_GOTO: "goto", unix.NFT_RETURN: "return",
}

// dumpSet returns what listSet does, in a fraction of the time that nft takes. ok is false if only nft can do it.
func dumpSet(ctx context.Context, declaration node) (elements iter.Seq[node], ok bool) {
	types, ok := keyTypesOf(declaration)
	isMap := declaration.has("map")
	if !ok || isMap && declaration.get("map").text != "verdict" {
		return nil, false
	}

	all, ok := allElements(ctx, idOf(declaration))
	hasOtherSize := func(e element) bool { return !e.catchAll && len(e.first) != keySize(types) }
	if !ok || slices.ContainsFunc(all, hasOtherSize) {
		return nil, false
	}

	if len(types) == 1 && slices.Contains(declaration.get("flags").words(), "interval") {
		all = joinRanges(all)
	}

	if isMap {
		return mapNodes(all, types), true
	}
	return setNodes(all, types), true
}

// setNodes yields elements as a listing has them. Each is valid until the next, because allocating them would take most of the time.
func setNodes(all []element, types []keyType) iter.Seq[node] {
	return func(yield func(node) bool) {
		format := keyFormatter(types)
		for _, e := range all {
			if !yield(format(e)) {
				return
			}
		}
	}
}

// mapNodes is setNodes for a verdict map.
func mapNodes(all []element, types []keyType) iter.Seq[node] {
	return func(yield func(node) bool) {
		format, verdicts, pair := keyFormatter(types), map[verdict]node{}, make([]node, 2)
		for _, e := range all {
			if _, known := verdicts[e.verdict]; !known {
				verdicts[e.verdict] = tagged(verdictNames[e.verdict.code], tagged("target", node{text: e.verdict.chain}))
			}

			pair[0], pair[1] = format(e), verdicts[e.verdict]
			if !yield(node{list: pair}) {
				return
			}
		}
	}
}

func keyTypesOf(declaration node) (all []keyType, ok bool) {
	for _, name := range declaration.get("type").words() {
		t, known := keyTypes[name]
		if !known {
			return nil, false
		}
		all = append(all, t)
	}
	return all, len(all) > 0
}

// paddedSize is the size of a part of a concatenation, which fills whole registers.
func (t keyType) paddedSize() int { return max(t.size, unix.NFT_REG32_SIZE) }

func keySize(types []keyType) (size int) {
	if len(types) == 1 {
		return types[0].size
	}
	for _, t := range types {
		size += t.paddedSize()
	}
	return size
}

// keyFormatter returns a function whose result is valid until its next call.
func keyFormatter(types []keyType) func(element) node {
	parts := make([]node, len(types))
	concatenation := tagged("concat", node{list: parts})

	return func(e element) node {
		if e.catchAll {
			return node{text: "*"}
		}

		start := 0
		for i, t := range types {
			part := func(key string) string { return t.format([]byte(key[start : start+t.size])) }
			parts[i].text = part(e.first)
			if e.last != "" && part(e.last) != parts[i].text {
				parts[i].text += "-" + part(e.last)
			}
			start += t.paddedSize()
		}

		if len(parts) == 1 {
			return parts[0]
		}
		return concatenation
	}
}

func tagged(tag string, value node) node { return node{fields: map[string]node{tag: value}} }
