package conntrack

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
)

const (
	attrStatusMask       = 26 // CTA_STATUS_MASK
	statusDestinationNAT = 32
	tcpSynReceived       = 2
)

// Published returns the open TCP connections whose destination a NAT rule has changed, as for the
// published port of a container. Those of IPVS are not among them.
func Published(ctx context.Context) (all []Entry, _ error) {
	if !hasEntries() {
		return nil, nil // a request would load the modules
	}

	conn, err := nlbatch.Open(netns.None(), unix.NETLINK_NETFILTER, exchangeTimeout)
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	// Kernels before 5.15 ignore the filter.
	r := conn.NewRequest()
	r.Add(unix.NFNL_SUBSYS_CTNETLINK<<8|nl.IPCTNL_MSG_CT_GET, unix.NLM_F_DUMP, func(b []byte) []byte {
		b = append(b, unix.AF_UNSPEC, unix.NFNETLINK_V0, 0, 0)
		b = appendUint32(b, nl.CTA_STATUS, statusDestinationNAT)
		return appendUint32(b, attrStatusMask, statusDestinationNAT)
	})

	err = conn.Exchange(ctx, r, func(reply nlbatch.Reply) (last bool, _ error) {
		if reply.Type == unix.NLMSG_DONE || reply.Type == unix.NLMSG_ERROR {
			return true, reply.Err()
		}
		if attributes := attributesOf(reply); isOpenAndTranslated(attributes) {
			t := parseTuple(find(attributes, nl.CTA_TUPLE_ORIG))
			all = append(all, Entry{Protocol: t.protocol, Client: t.from, Virtual: t.to})
		}
		return false, nil
	})

	lacksNetlinkModule := errors.Is(err, unix.EINVAL)
	if err != nil && !lacksNetlinkModule {
		return nil, fmt.Errorf("list the conntrack entries: %w", err)
	}
	return all, nil
}

func hasEntries() bool {
	count, err := os.ReadFile("/proc/sys/net/netfilter/nf_conntrack_count")
	return err == nil && string(count) != "0\n"
}

func isOpenAndTranslated(attributes []byte) bool {
	status := find(attributes, nl.CTA_STATUS)
	translated := len(status) == 4 && binary.BigEndian.Uint32(status)&statusDestinationNAT != 0

	state := find(attributes, nl.CTA_PROTOINFO, nl.CTA_PROTOINFO_TCP, nl.CTA_PROTOINFO_TCP_STATE)
	open := len(state) == 1 && state[0] >= tcpSynReceived && state[0] < tcpTimeWait
	return translated && open
}

// Delete removes entries.
func (t *Table) Delete(ctx context.Context, entries []Entry) error {
	return t.inBatches(entries, func(batch []Entry) error {
		r := t.conn.NewRequest()
		for _, e := range batch {
			add(r, nl.IPCTNL_MSG_CT_DELETE, 0, e.original(), nl.CTA_TUPLE_ORIG)
		}

		_, err := t.conn.Batch(ctx, r) // an entry may have expired since
		return err
	})
}
