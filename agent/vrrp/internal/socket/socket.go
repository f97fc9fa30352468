// Package socket sends and receives VRRP datagrams, on real interfaces or in memory, and listens for the address
// announcements of other hosts. It knows nothing about instances or elections.
package socket

import (
	"context"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/rawsys"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Network opens sockets for adverts.
type Network interface {
	// Open returns a connection for one address family that has joined the VRRP group on the interface. It may block;
	// the machine loop does not call it.
	Open(iface string, index int, family spec.Family) (Conn, error)
	// OpenVirtual returns a connection that sends to the group from a virtual MAC, through the parent interface. While
	// the virtual interface is up, only this connection receives adverts that other routers send from the same MAC.
	// beside is the connection on the parent.
	OpenVirtual(l spec.VirtualLink, parent, index int, family spec.Family, beside Conn) (Conn, error)
	// Announcements returns the addresses that other machines announce on the interface, or nil if they cannot be
	// received.
	Announcements(iface string, index int, family spec.Family) (Announcements, error)
	// AwaitStation returns when another station was heard on the interface, or ctx has ended.
	AwaitStation(ctx context.Context, iface string, index int) error
}

// Announcements are the addresses in other machines' gratuitous ARP or unsolicited neighbour advertisements.
type Announcements interface {
	// Next waits for the next address. It returns os.ErrClosed after Close.
	Next() (netip.Addr, error)
	Close() error
}

// Conn carries complete IP datagrams with their headers. No method but Close blocks. One thread may send while another
// receives.
type Conn interface {
	// FD is readable when a datagram waits. The Conn keeps owning it.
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
