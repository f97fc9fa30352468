package firewall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/google/nftables"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// elementBudget is how many elements of named sets count as small. Every ban in a blocklist causes another read, and nft is
// slow to list elements. The kernel stores a range or a prefix as two.
const elementBudget = 2000

// setID identifies a named set or map in the kernel.
type setID struct {
	family      nftables.TableFamily
	table, name string
}

// selector returns the attributes that name the set in a request for its elements.
func (s setID) selector() []netlink.Attribute {
	return []netlink.Attribute{
		{Type: unix.NFTA_SET_ELEM_LIST_TABLE, Data: []byte(s.table + "\x00")},
		{Type: unix.NFTA_SET_ELEM_LIST_SET, Data: []byte(s.name + "\x00")},
	}
}

// smallSets returns the smallest named sets that together stay within elementBudget, and whether those are all.
func smallSets(ctx context.Context) (small []setID, all bool, _ error) {
	sets, err := namedSets(ctx)
	if err != nil {
		return nil, false, fmt.Errorf("list nftables sets: %w", err)
	}

	sizes := map[setID]int{}
	for _, set := range sets {
		sizes[set], err = countElements(ctx, set)
		if err != nil {
			return nil, false, fmt.Errorf("count the elements of the nftables set %s: %w", set.name, err)
		}
	}
	slices.SortStableFunc(sets, func(a, b setID) int { return cmp.Compare(sizes[a], sizes[b]) })

	total := 0
	for i, set := range sets {
		total += sizes[set]
		if total > elementBudget {
			return sets[:i], false, nil
		}
	}
	return sets, true, nil
}

// namedSets lists the sets and maps of all families. The library's GetSets fails on key types that it does not know.
func namedSets(ctx context.Context) (all []setID, _ error) {
	err := dump(ctx, unix.NFT_MSG_GETSET, nftables.TableFamilyUnspecified, nil, func(family nftables.TableFamily, d *netlink.AttributeDecoder) bool {
		set, anonymous := setID{family: family}, false
		for d.Next() {
			switch d.Type() {
			case unix.NFTA_SET_TABLE:
				set.table = d.String()
			case unix.NFTA_SET_NAME:
				set.name = d.String()
			case unix.NFTA_SET_FLAGS:
				anonymous = d.Uint32()&unix.NFT_SET_ANONYMOUS != 0
			}
		}

		if !anonymous {
			all = append(all, set)
		}
		return true
	})
	return all, err
}

// countElements returns the size of a set, or some number above elementBudget. Most kernels have no request for the size.
func countElements(ctx context.Context, set setID) (count int, _ error) {
	err := dump(ctx, unix.NFT_MSG_GETSETELEM, set.family, set.selector(), func(_ nftables.TableFamily, d *netlink.AttributeDecoder) bool {
		for d.Next() {
			if d.Type() == unix.NFTA_SET_ELEM_LIST_ELEMENTS {
				d.Nested(func(elements *netlink.AttributeDecoder) error {
					count += elements.Len()
					return nil
				})
			}
		}
		return count <= elementBudget
	})
	if errors.Is(err, unix.ENOENT) {
		return 0, nil // the set has just been deleted
	}
	return count, err
}
