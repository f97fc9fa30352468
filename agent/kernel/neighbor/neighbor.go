// Package neighbor asks the hosts on an attached network for an address, with ARP or neighbor discovery.
package neighbor

import (
	"context"
	"net"
	"net/netip"
)

// Network is a host's access to its neighbors.
type Network interface {
	// Solicit requests an address, and passes the MAC address in each reply to accept. It returns true once
	// accept does, and false when the context is done. An error means that this host cannot ask, which proves nothing.
	// The caller counts the request in the host's Budget.
	Solicit(ctx context.Context, iface string, address netip.Addr, accept func(net.HardwareAddr) bool) (bool, error)
	// Routers returns the gateways of the routes through an interface.
	Routers(iface string) ([]netip.Addr, error)
}
