package sockdiag

import (
	"net/netip"

	"golang.org/x/sys/unix"
)

// Listeners returns the local addresses on which a TCP port is open.
func Listeners(port uint16) (addresses []netip.Addr, _ error) {
	sockets, err := list(1<<unix.BPF_TCP_LISTEN, func(s Socket) bool { return s.Local.Port() == port })
	for _, s := range sockets {
		addresses = append(addresses, s.Local.Addr())
	}
	return addresses, err
}

// Listening returns the local ends of all open TCP ports.
func Listening() (all []netip.AddrPort, _ error) {
	sockets, err := list(1<<unix.BPF_TCP_LISTEN, func(Socket) bool { return true })
	for _, s := range sockets {
		all = append(all, s.Local)
	}
	return all, err
}

// ListeningPorts returns the TCP ports that are open on any address.
func ListeningPorts() (map[uint16]bool, error) {
	all, err := Listening()

	ports := map[uint16]bool{}
	for _, at := range all {
		ports[at.Port()] = true
	}
	return ports, err
}
