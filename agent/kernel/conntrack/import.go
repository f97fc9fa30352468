package conntrack

import (
	"context"
	"errors"
	"fmt"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// Import creates or refreshes entries. Each replaces the older ones that have the same client port or the same source port.
func (t *Table) Import(ctx context.Context, entries []Entry) error {
	return t.inBatches(entries, func(batch []Entry) error {
		remaining, err := t.createOpen(ctx, batch)
		if err != nil || len(remaining) == 0 {
			return err
		}
		return t.overwrite(ctx, remaining)
	})
}

// createOpen assumes that open connections are new, which saves reading them. It returns the entries that are still to be written.
func (t *Table) createOpen(ctx context.Context, batch []Entry) (remaining []Entry, _ error) {
	r := t.conn.NewRequest()
	for i := range batch {
		if !batch[i].Closed {
			addCreate(r, &batch[i])
		}
	}

	results, err := t.send(ctx, r)
	if err != nil {
		return nil, err
	}

	remaining = t.remaining[:0]
	for i := range batch {
		e, created := &batch[i], false
		if !e.Closed {
			created, results = results[0] == nil, results[1:]
		}

		// A newer entry may be in the table by now, and must stay.
		if !created && !e.conflictsWithAny(batch[i+1:]) {
			remaining = append(remaining, *e)
		}
	}
	return remaining, nil
}

// conflictsWithAny reports whether another entry has one of the tuples.
func (e *Entry) conflictsWithAny(others []Entry) bool {
	for i := range others {
		other := &others[i]

		// The ports are much cheaper to compare, and nearly always differ.
		sameOriginal := e.Client.Port() == other.Client.Port() && e.original() == other.original()
		sameReply := e.Source.Port() == other.Source.Port() && e.reply() == other.reply()
		if sameOriginal || sameReply {
			return true
		}
	}
	return false
}

// overwrite refreshes the entries that the kernel has with the same translation, and re-creates the others.
func (t *Table) overwrite(ctx context.Context, batch []Entry) error {
	found, err := t.get(ctx, batch)
	if err != nil {
		return err
	}

	r := t.conn.NewRequest()
	for i := range batch {
		e := &batch[i]
		if found[i].reply == e.reply() {
			add(r, nl.IPCTNL_MSG_CT_NEW, 0, e.original(), nl.CTA_TUPLE_ORIG, e.appendState)
			continue
		}

		add(r, nl.IPCTNL_MSG_CT_DELETE, 0, e.original(), nl.CTA_TUPLE_ORIG)
		add(r, nl.IPCTNL_MSG_CT_DELETE, 0, e.reply(), nl.CTA_TUPLE_REPLY)
		addCreate(r, e)
	}

	results, err := t.send(ctx, r)
	for _, result := range results {
		// Packets create and end entries at any time.
		if result != nil && !errors.Is(result, unix.ENOENT) && !errors.Is(result, unix.EEXIST) {
			return fmt.Errorf("write a conntrack entry: %w", result)
		}
	}
	return err
}
