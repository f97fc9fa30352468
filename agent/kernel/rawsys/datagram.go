package rawsys

import "net/netip"

// Datagram is a prepared sendto(2) call. Reusing one does not allocate.
type Datagram struct {
	// FD is the socket to send through.
	FD   int
	Data []byte
	to   sockaddr
}

// ToIP sets the destination for an IP socket. scope is the interface index of a link-local IPv6 address, or 0.
func (d *Datagram) ToIP(to netip.AddrPort, scope int) { d.to.setIP(to, scope) }

// ToInterface sets the outgoing interface for a packet socket.
func (d *Datagram) ToInterface(index int) { d.to.setInterface(index) }

// Send sends the datagram without blocking.
func (d *Datagram) Send() error {
	if errno := sendto(d); errno != 0 {
		return errno
	}
	return nil
}
