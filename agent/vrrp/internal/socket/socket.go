// Package socket sends and receives VRRP datagrams, on real interfaces or in memory, and listens for the address
// announcements of other hosts. It knows nothing about instances or elections.
package socket

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
)

// Announcements are the addresses in other hosts' gratuitous ARP or unsolicited neighbor advertisements.
type Announcements interface {
	// Next waits for the next address. It returns os.ErrClosed after Close.
	Next() (netip.Addr, error)
	Close() error
}

// Conn carries complete IP datagrams with their headers. No method but Close blocks. One thread may send while another
// receives.
type Conn interface {
	// FD is readable when a datagram is queued. The Conn retains ownership of it.
	FD() int
	// Receive reads a datagram into buf and returns its length, or 0 if none waits.
	Receive(buf []byte) (int, error)
	// Send sends a datagram to the destination in its header.
	Send(datagram []byte) error
	// Close may block.
	Close() error
}

// Preparer is a Conn whose datagrams a rawsys.Repeater can send.
type Preparer interface {
	// Prepare fills in the system call that Send would make. It reuses the call's buffer.
	Prepare(call *rawsys.Datagram, datagram []byte)
}
