// Package conntrack reads and writes the kernel's conntrack entries of connections with NAT. The netlink
// libraries cannot create an entry that translates.
package conntrack

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
)

const (
	exchangeTimeout = 5 * time.Second
	// batchSize keeps a request and its replies within default socket buffers.
	batchSize = 64
)

// ErrTimeout means that a request took too long, and may have been carried out in part.
var ErrTimeout = nlbatch.ErrTimeout

// Entry is a connection from a client to a VIP that IPVS forwards to a nat server. Without source NAT, Source is Client.
type Entry struct {
	Protocol                        byte
	Client, Virtual, Server, Source netip.AddrPort
	Timeout                         time.Duration
	// Closed lets a new TCP connection with the same ports replace the entry.
	Closed bool
}

func (e *Entry) original() tuple { return tuple{e.Protocol, e.Client, e.Virtual} }

func (e *Entry) reply() tuple { return tuple{e.Protocol, e.Server, e.Source} }

// Table is the conntrack table of the calling thread's network namespace at the first use. The zero value is ready, and
// safe for concurrent use.
type Table struct {
	mu   sync.Mutex
	conn *nlbatch.Conn
	// found, remaining and results are buffers for one batch. An entry takes up to three messages.
	found     [batchSize]stored
	remaining [batchSize]Entry
	results   [3 * batchSize]error
}

// Close closes the socket. The next use opens another.
func (t *Table) Close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conn != nil {
		t.conn.Close()
		t.conn = nil
	}
}

// inBatches holds the socket for one batch at a time, so that a long list delays no other caller.
func (t *Table) inBatches(entries []Entry, do func([]Entry) error) (err error) {
	for batch := range slices.Chunk(entries, batchSize) {
		t.mu.Lock()
		if t.conn == nil {
			t.conn, err = nlbatch.Open(netns.None(), unix.NETLINK_NETFILTER, exchangeTimeout)
		}
		if err == nil {
			err = do(batch)
		}
		t.mu.Unlock()

		if err != nil {
			return err
		}
	}
	return nil
}

// send returns the result of each message, which is valid until the next call.
func (t *Table) send(ctx context.Context, r *nlbatch.Request) ([]error, error) {
	return t.conn.BatchInto(ctx, r, t.results[:])
}

// Export sets the Source of each entry that the kernel has with that server and source address, and clears that of the others. It also
// turns off their TCP window checks: while another director forwards a connection, the window here goes stale.
func (t *Table) Export(ctx context.Context, entries []Entry) error {
	return t.inBatches(entries, func(batch []Entry) error {
		found, err := t.get(ctx, batch)
		if err != nil {
			return err
		}

		r := t.conn.NewRequest()
		for i, e := range batch {
			actual := found[i]
			if matches := actual.reply.from == e.Server && actual.reply.to.Addr() == e.Source.Addr(); !matches {
				batch[i].Source = netip.AddrPort{}
				continue
			}

			batch[i].Source = actual.reply.to
			if e.Protocol == unix.IPPROTO_TCP && !actual.liberal {
				add(r, nl.IPCTNL_MSG_CT_NEW, 0, e.original(), nl.CTA_TUPLE_ORIG, appendLiberal)
			}
		}

		_, err = t.send(ctx, r) // an entry may have expired since
		return err
	})
}

// get returns what the kernel has for each original tuple, or the zero value. The result is valid until the next call.
func (t *Table) get(ctx context.Context, entries []Entry) ([]stored, error) {
	r := t.conn.NewRequest()
	for _, e := range entries {
		add(r, nl.IPCTNL_MSG_CT_GET, 0, e.original(), nl.CTA_TUPLE_ORIG)
	}

	found, left := t.found[:len(entries)], len(entries)
	clear(found)
	err := t.conn.Exchange(ctx, r, func(reply nlbatch.Reply) (last bool, err error) {
		left--
		if reply.Type != unix.NLMSG_ERROR {
			found[reply.Index] = parse(attributesOf(reply))
		} else if !errors.Is(reply.Err(), unix.ENOENT) {
			err = fmt.Errorf("read a conntrack entry: %w", reply.Err())
		}
		return left == 0, err
	})
	return found, err
}
