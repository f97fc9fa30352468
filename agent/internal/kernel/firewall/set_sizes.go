package firewall

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/google/nftables"
	"github.com/mdlayher/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/kernel/nlbatch"
)

// elementBudget is how many elements of named sets one read of the agent parses. Each takes up to 2 KB meanwhile, and every
// ban in a blocklist causes another read. The kernel stores a range or a prefix as two elements.
const elementBudget = 2000

// setID identifies a named set or map in the kernel.
type setID struct {
	family      nftables.TableFamily
	table, name string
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
	selector := []netlink.Attribute{
		{Type: unix.NFTA_SET_ELEM_LIST_TABLE, Data: []byte(set.table + "\x00")},
		{Type: unix.NFTA_SET_ELEM_LIST_SET, Data: []byte(set.name + "\x00")},
	}
	err := dump(ctx, unix.NFT_MSG_GETSETELEM, set.family, selector, func(_ nftables.TableFamily, d *netlink.AttributeDecoder) bool {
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

// dumpHandler receives one message of a listing, and reports whether it wants more.
type dumpHandler func(nftables.TableFamily, *netlink.AttributeDecoder) (more bool)

// dump requests a listing from nftables. The kernel produces only as much of it as is read.
func dump(ctx context.Context, request uint16, family nftables.TableFamily, selector []netlink.Attribute, handle dumpHandler) error {
	attributes, err := netlink.MarshalAttributes(selector)
	if err != nil {
		return err
	}

	// Only closing the socket abandons a listing.
	conn, err := nlbatch.Open(netns.None(), unix.NETLINK_NETFILTER, readTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()

	header := []byte{byte(family), unix.NFNETLINK_V0, 0, 0} // struct nfgenmsg
	r := conn.NewRequest()
	r.Add(unix.NFNL_SUBSYS_NFTABLES<<8|request, unix.NLM_F_DUMP, func(b []byte) []byte { return slices.Concat(b, header, attributes) })

	return conn.Exchange(ctx, r, func(reply nlbatch.Reply) (last bool, _ error) {
		if reply.Type == unix.NLMSG_DONE || reply.Type == unix.NLMSG_ERROR || len(reply.Body) < len(header) {
			return true, reply.Err()
		}

		d, err := netlink.NewAttributeDecoder(reply.Body[len(header):])
		if err != nil {
			return true, err
		}
		d.ByteOrder = binary.BigEndian
		return !handle(nftables.TableFamily(reply.Body[0]), d), nil
	})
}
