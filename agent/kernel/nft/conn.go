// Package nft reads and writes the agent's own nftables tables. It does not know what their rules are for.
//
// [Conn] is for the tables that are compared with the kernel. [Transaction] is for those that need what package nftables lacks.
package nft

import (
	"errors"
	"slices"
	"sync/atomic"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"
)

// Table identifies a table.
type Table struct {
	Family nftables.TableFamily
	Name   string
}

// Ref returns the table for package nftables.
func (t Table) Ref() *nftables.Table { return &nftables.Table{Family: t.Family, Name: t.Name} }

// Presence is what the kernel has of a table.
type Presence int

// The values of Presence.
const (
	Absent Presence = iota
	// Dormant means any flag, because the agent sets none.
	Dormant
	Active
)

// Conn connects at its first use, because not every kernel has nftables. The zero value is for the process's network namespace.
// Only Port is safe for concurrent use.
type Conn struct {
	// Namespace is a descriptor of another network namespace, or 0.
	Namespace int

	conn *nftables.Conn
	port atomic.Uint32
}

// Do calls exchange with a connection. After an error it disconnects, because replies may be left in the socket.
func (c *Conn) Do(exchange func(*nftables.Conn) error) (err error) {
	if c.conn == nil {
		if c.conn, err = nftables.New(nftables.AsLasting(), nftables.WithNetNSFd(c.Namespace)); err != nil {
			return err
		}
		port, _ := c.conn.GetPortID() // it fails only without a socket
		c.port.Store(port)
	}

	if err = exchange(c.conn); err != nil {
		c.Close()
	}

	// The rest of the kernel's error is the library's internals.
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return errno
	}
	return err
}

// Port identifies this connection's changes in the kernel's notifications.
func (c *Conn) Port() uint32 { return c.port.Load() }

// Close disconnects until the next use.
func (c *Conn) Close() {
	if c.conn != nil {
		_ = c.conn.CloseLasting() // nothing is buffered
		c.conn = nil
	}
}

// Find looks for a table. It fails on a kernel without nftables.
func (c *Conn) Find(t Table) (is Presence, err error) {
	err = c.Do(func(conn *nftables.Conn) error {
		tables, err := conn.ListTablesOfFamily(t.Family)
		switch i := slices.IndexFunc(tables, func(other *nftables.Table) bool { return other.Name == t.Name }); {
		case i < 0:
			is = Absent
		case tables[i].Flags != 0:
			is = Dormant
		default:
			is = Active
		}
		return err
	})
	return is, err
}

// Fill queues the contents of a table.
type Fill func(*nftables.Conn, *nftables.Table) error

// Replace writes a whole table in one transaction, so that no packet sees half of it.
func (c *Conn) Replace(t Table, fill Fill) error {
	return c.Do(func(conn *nftables.Conn) error {
		queueDeletion(conn, t)
		if err := fill(conn, conn.AddTable(t.Ref())); err != nil {
			return err
		}
		return conn.Flush()
	})
}

// Delete deletes a table if it exists.
func (c *Conn) Delete(t Table) error {
	return c.Do(func(conn *nftables.Conn) error {
		queueDeletion(conn, t)
		return conn.Flush()
	})
}

// queueDeletion adds the table first, because deleting a missing one would fail.
func queueDeletion(conn *nftables.Conn, t Table) { conn.DelTable(conn.AddTable(t.Ref())) }

// Probe returns why the kernel would reject some contents of a table. They exist only within one transaction, under another name.
func (c *Conn) Probe(t Table, fill Fill) error {
	t.Name += "-probe"
	if _, err := c.Find(t); err != nil {
		return err
	}

	return c.Do(func(conn *nftables.Conn) error {
		table := conn.AddTable(t.Ref())
		if err := fill(conn, table); err != nil {
			return err
		}
		conn.DelTable(table)
		return conn.Flush()
	})
}
