package firewall

import (
	"context"
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"
	"sync"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// sampleSize is how many elements of an addressSet are read.
const sampleSize = 100

// addressSet is a large set of addresses or ranges that stays in the kernel. It gives the same results as its listing would.
// It is safe for concurrent use.
type addressSet struct {
	id setID
	// sample has the first address of at least two elements.
	sample []netip.Addr

	mu sync.Mutex
	// known has the results of lookups. A change of the set causes another read, and so another addressSet.
	known map[netip.Addr]truth
}

// newAddressSet returns nil for anything but a set of several addresses.
func newAddressSet(ctx context.Context, declaration node) *addressSet {
	key := declaration.get("type")
	ofAddresses := key.text == "ipv4_addr" || key.text == "ipv6_addr" || addressSides[expressionName(key.get("typeof"))] != nil
	if !ofAddresses || declaration.has("map") {
		return nil
	}

	id := idOf(declaration)
	sample, err := sampleAddresses(ctx, id)
	if err != nil || len(sample) < 2 {
		return nil
	}

	return &addressSet{id: id, sample: sample, known: map[netip.Addr]truth{}}
}

// membership matches the packets for which an expression is in the set. It calls ofAllElements only for what neither a lookup
// nor the sample decides.
func (s *addressSet) membership(left node, ofAllElements func() match) match {
	end := addressSides[expressionName(left)]
	if end == nil {
		return always(maybe)
	}

	return func(p *Packet) truth {
		e := end(p)
		if e.Addresses.IsSingleIP() && len(e.Except) == 0 {
			if found, err := s.contains(e.Addresses.Addr()); err == nil {
				return found
			}
		}

		// Elements do not overlap, so none of several covers every address.
		if isAnywhere := e.Addresses.Bits() == 0; isAnywhere && slices.ContainsFunc(s.sample, e.includes) {
			return maybe
		}
		return ofAllElements()(p)
	}
}

func (s *addressSet) contains(a netip.Addr) (truth, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if found, ok := s.known[a]; ok {
		return found, nil
	}

	found, err := lookUp(context.Background(), s.id, a)
	if err == nil {
		s.known[a] = found
	}
	return found, err
}

// lookUp asks the kernel whether an element of a set contains an address.
func lookUp(ctx context.Context, set setID, a netip.Addr) (truth, error) {
	found, err := hasElement(ctx, set, func(e *netlink.AttributeEncoder) error {
		e.Nested(unix.NFTA_SET_ELEM_KEY, func(key *netlink.AttributeEncoder) error {
			key.Bytes(unix.NFTA_DATA_VALUE, a.AsSlice())
			return nil
		})
		return nil
	})
	if found || err != nil {
		return truthOf(found), err
	}

	// A lookup ignores the element "*", which is uncertain in a listing too. Kernels before 5.13 reject its flag.
	hasCatchAll, err := hasElement(ctx, set, func(e *netlink.AttributeEncoder) error {
		e.Uint32(unix.NFTA_SET_ELEM_FLAGS, catchAll)
		return nil
	})
	if err != nil && !errors.Is(err, unix.EINVAL) {
		return maybe, err
	}

	// The kernel has the same error for a missing element and a missing set. A deleted allow-list must not make a drop certain.
	setExists, err := exists(ctx, unix.NFT_MSG_GETSET, set.family, []netlink.Attribute{
		{Type: unix.NFTA_SET_TABLE, Data: []byte(set.table + "\x00")},
		{Type: unix.NFTA_SET_NAME, Data: []byte(set.name + "\x00")},
	})
	if hasCatchAll || !setExists {
		return maybe, err
	}
	return no, nil
}

func hasElement(ctx context.Context, set setID, describe func(*netlink.AttributeEncoder) error) (bool, error) {
	encoder := netlink.NewAttributeEncoder()
	encoder.ByteOrder = binary.BigEndian
	encoder.Nested(unix.NFTA_LIST_ELEM, describe)
	element, err := encoder.Encode()
	if err != nil {
		return false, err
	}

	elements := netlink.Attribute{Type: unix.NLA_F_NESTED | unix.NFTA_SET_ELEM_LIST_ELEMENTS, Data: element}
	return exists(ctx, unix.NFT_MSG_GETSETELEM, set.family, append(set.selector(), elements))
}

func sampleAddresses(ctx context.Context, set setID) (sample []netip.Addr, _ error) {
	err := visitElements(ctx, set, func(e element) bool {
		if a, ok := netip.AddrFromSlice([]byte(e.first)); ok && !e.endsRange {
			sample = append(sample, a)
		}
		return len(sample) < sampleSize
	})
	return sample, err
}
