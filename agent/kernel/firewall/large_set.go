package firewall

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

// largeSet is a named set or map that is read in the cheapest way that its type allows: by lookups, packed, or else by nft.
type largeSet struct {
	isMap bool
	// addresses is nil unless the set has plain addresses.
	addresses *addressSet
	packed    func() packedSet
	list      setLister
}

func newLargeSet(ctx context.Context, run Runner, declaration node) namedSet {
	// A set of addresses is read only when a packet needs that, which is after ctx has ended.
	detached := func() (context.Context, context.CancelFunc) {
		return context.WithTimeout(context.WithoutCancel(ctx), readTimeout)
	}

	s := &largeSet{isMap: declaration.has("map"), addresses: newAddressSet(ctx, declaration)}
	s.packed = sync.OnceValue(func() packedSet {
		ctx, cancel := detached()
		defer cancel()
		return packSet(ctx, declaration)
	})
	s.list = sync.OnceValues(func() (iter.Seq[node], bool) {
		ctx, cancel := detached()
		defer cancel()
		return listSet(ctx, run, declaration)
	})
	return namedSet{list: s.list, large: s}
}

// membership matches the packets for which an expression is in the set.
func (s *largeSet) membership(left node) match {
	ofAllElements := sync.OnceValue(func() match {
		if keys := s.packed()[verdict{}]; keys != nil && !s.isMap {
			return keys.membership(left)
		}
		if elements, ok := s.list(); ok {
			return equalsAny(left, elements)
		}
		return always(maybe)
	})

	if s.addresses != nil {
		return s.addresses.membership(left, ofAllElements)
	}
	return ofAllElements()
}

// verdictNames has NF_DROP, NF_ACCEPT and the verdicts of nftables itself.
var verdictNames = map[int32]string{
	0: "drop", 1: "accept", unix.NFT_CONTINUE: "continue", unix.NFT_JUMP: "jump", unix.NFT_GOTO: "goto", unix.NFT_RETURN: "return",
}

// branches returns nil unless the map can be packed.
func (s *largeSet) branches(key node) (all []*branch) {
	packed := s.packed()
	byCode := func(a, b verdict) int { return cmp.Or(cmp.Compare(a.code, b.code), cmp.Compare(a.chain, b.chain)) }

	for _, v := range slices.SortedFunc(maps.Keys(packed), byCode) {
		target := node{fields: map[string]node{"target": {text: v.chain}}}
		statement := node{fields: map[string]node{verdictNames[v.code]: target}}
		all = append(all, &branch{verdict: statement, keys: []match{packed[v].membership(key)}})
	}
	return all
}
