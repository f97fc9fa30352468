package firewall

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/google/nftables"
	"github.com/mdlayher/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
)

// dumpHandler receives one message of a listing, and reports whether it wants more.
type dumpHandler func(nftables.TableFamily, *netlink.AttributeDecoder) (more bool)

// dump requests a listing from nftables. The kernel produces only as much of it as is read.
func dump(ctx context.Context, request uint16, family nftables.TableFamily, selector []netlink.Attribute, handle dumpHandler) error {
	return query(ctx, request, unix.NLM_F_DUMP, family, selector, handle)
}

// exists requests one object from nftables.
func exists(ctx context.Context, request uint16, family nftables.TableFamily, selector []netlink.Attribute) (bool, error) {
	err := query(ctx, request, 0, family, selector, func(nftables.TableFamily, *netlink.AttributeDecoder) bool { return false })
	if errors.Is(err, unix.ENOENT) {
		return false, nil
	}
	return err == nil, err
}

func query(ctx context.Context, request, flags uint16, family nftables.TableFamily, selector []netlink.Attribute, handle dumpHandler) error {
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
	r.Add(unix.NFNL_SUBSYS_NFTABLES<<8|request, flags, func(b []byte) []byte { return slices.Concat(b, header, attributes) })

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
