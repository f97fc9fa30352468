package firewall

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/google/nftables"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

const (
	// catchAll is NFT_SET_ELEM_CATCHALL, the flag of the element "*".
	catchAll = 0x2
	// keyEnd is NFTA_SET_ELEM_KEY_END.
	keyEnd = 10
)

// element is an element of a set as the kernel stores it. A range of concatenations is one element with first and last. Any
// other range is two, of which the second endsRange and has the first key after the range.
type element struct {
	first, last         string
	endsRange, catchAll bool
	verdict             verdict
}

// verdict is the value of an element in a verdict map.
type verdict struct {
	code  int32
	chain string
}

// visitAllElements is not complete if the ruleset changes meanwhile, because the kernel may then skip elements.
func visitAllElements(ctx context.Context, set setID, visit func(element)) (complete bool) {
	before := readGeneration(generation{})
	err := visitElements(ctx, set, func(e element) bool {
		visit(e)
		return true
	})
	return err == nil && readGeneration(before).id == before.id
}

// visitAllRanges is visitAllElements for a set that stores each range as two elements.
func visitAllRanges(ctx context.Context, set setID, visit func(element)) (complete bool) {
	var all []element
	complete = visitAllElements(ctx, set, func(e element) { all = append(all, e) })
	for _, e := range joinRanges(all) {
		visit(e)
	}
	return complete
}

// visitElements passes each element of a set to visit, until that returns false.
func visitElements(ctx context.Context, set setID, visit func(element) (more bool)) error {
	more := true
	return dump(ctx, unix.NFT_MSG_GETSETELEM, set.family, set.selector(), func(_ nftables.TableFamily, d *netlink.AttributeDecoder) bool {
		for d.Next() {
			if d.Type() != unix.NFTA_SET_ELEM_LIST_ELEMENTS {
				continue
			}

			d.Nested(func(list *netlink.AttributeDecoder) error {
				for more && list.Next() {
					var e element
					list.Nested(e.decode)
					more = visit(e)
				}
				return nil
			})
		}
		return more
	})
}

func (e *element) decode(d *netlink.AttributeDecoder) error {
	for d.Next() {
		switch d.Type() {
		case unix.NFTA_SET_ELEM_FLAGS:
			flags := d.Uint32()
			e.endsRange, e.catchAll = flags&unix.NFT_SET_ELEM_INTERVAL_END != 0, flags&catchAll != 0
		case unix.NFTA_SET_ELEM_KEY:
			e.first = decodeKey(d)
		case keyEnd:
			e.last = decodeKey(d)
		case unix.NFTA_SET_ELEM_DATA:
			d.Nested(e.verdict.decode)
		}
	}
	return nil
}

func decodeKey(d *netlink.AttributeDecoder) (key string) {
	d.Nested(func(data *netlink.AttributeDecoder) error {
		if data.Next() {
			key = string(data.Bytes())
		}
		return nil
	})
	return key
}

func (v *verdict) decode(data *netlink.AttributeDecoder) error {
	if !data.Next() || data.Type() != unix.NFTA_DATA_VERDICT {
		return nil
	}

	data.Nested(func(d *netlink.AttributeDecoder) error {
		for d.Next() {
			switch d.Type() {
			case unix.NFTA_VERDICT_CODE:
				v.code = d.Int32()
			case unix.NFTA_VERDICT_CHAIN:
				v.chain = d.String()
			}
		}
		return nil
	})
	return nil
}

// joinRanges turns the two elements of each range into one.
func joinRanges(all []element) []element {
	// Where one range ends and the next starts, both elements have the same key.
	slices.SortFunc(all, func(a, b element) int {
		return cmp.Or(strings.Compare(a.first, b.first), cmp.Compare(truthOf(b.endsRange), truthOf(a.endsRange)))
	})

	for i := range all {
		if hasEnd := i+1 < len(all); hasEnd {
			all[i].last = keyBefore(all[i+1].first)
		} else {
			all[i].last = strings.Repeat("\xff", len(all[i].first))
		}
	}
	return slices.DeleteFunc(all, func(e element) bool { return e.endsRange })
}

// keyBefore subtracts 1 from a key in network byte order.
func keyBefore(key string) string {
	b := []byte(key)
	for i := len(b) - 1; i >= 0; i-- {
		b[i]--
		if borrows := b[i] == 0xff; !borrows {
			break
		}
	}
	return string(b)
}
