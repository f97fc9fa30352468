// Package detour lets TCP connections finish on the former holder of a VIP. The successor passes their packets on, and the
// former holder accepts them like a real server behind direct routing. The package does not decide when.
package detour

import (
	"errors"
	"net/netip"
	"time"
)

// Lease is how long Forward and Keep last unless they are repeated, so that a dead or frozen agent misdirects nothing.
const Lease = 5 * time.Second

// The reasons why connections cannot finish on the former holder.
var (
	ErrUnsupported = errors.New("the kernel lacks a feature")
	ErrNoNeighbor  = errors.New("the previously active director has no address on the VIP's network")
	ErrFull        = errors.New("the successor has accepted more connections than it can track")
	ErrVRF         = errors.New("connections cannot drain on an interface in a VRF")
)

// VIP is an address of a VRRP instance.
type VIP struct {
	Address netip.Addr
	// Interface is the configured one, also with a virtual MAC.
	Interface string
}

// Ports is an inclusive range of TCP ports of a VIP.
type Ports struct {
	Address     netip.Addr
	First, Last uint16
}

func (p Ports) contains(endpoint netip.AddrPort) bool {
	return endpoint.Addr() == p.Address && p.First <= endpoint.Port() && endpoint.Port() <= p.Last
}

// Forwarding says which packets a director passes on, and to whom.
type Forwarding struct {
	VIPs []VIP
	// To lists own addresses of the former holder. Each VIP uses the first one of its family that is link-local or in a
	// subnet of its interface.
	To []netip.Addr
	// Except lists the virtual servers, whose connections move with the VIP.
	Except []Ports
	// Interrupted is called within Forward if the rules of the previous call have expired or were removed. It may be nil.
	Interrupted func()
	// Flushed is called as soon as another program has removed the rules, so that the caller repeats Forward. It must not
	// block, and may be nil.
	Flushed func()
}

// Network is a host's part in drains. It is safe for concurrent use. A name identifies one drain, such as by its instance.
//
// Forward and Keep are idempotent, and must be repeated about once a second. Their state is in the kernel, so after a
// handover the next agent continues by repeating them within the Lease.
type Network interface {
	// Forward passes on the packets of all TCP connections that this host neither has now nor accepts or opens later. It must
	// precede the announcement. After an error, the caller calls StopForwarding.
	//
	// To may change between calls, and a host may both forward and keep. With several former holders, each director
	// forwards to the one that gave up the VIPs last before it did. That order has no loops.
	Forward(name string, f Forwarding) error
	StopForwarding(name string) error
	// Prepare is an optional first half of Forward, which must follow. Drains that are all prepared first share one list of
	// this host's connections.
	Prepare(name string, f Forwarding)

	// Keep makes the VIPs stay local when they leave their interfaces, and must precede that. The host uses them in ARP and
	// NDP only while they are on those interfaces, so Keep may overlap with holding them, before and after a move.
	Keep(name string, vips []VIP) error
	Release(name string) error

	// Count returns the number of open connections to the kept VIPs, except for those that this host has made to itself
	// since the first Count. It may lag by a fraction of a second.
	//
	// Count and Reset also omit the ports of virtual servers. A director that is a real server keeps getting those connections.
	Count(name string, except ...Ports) (int, error)
	// Reset aborts all connections of the VIPs, and returns their number. Clients notice only if the VIPs are still held or kept.
	Reset(vips []VIP, except ...Ports) (int, error)
	// ResetFrom is Reset for some clients. Like Count, it may miss the newest connections.
	ResetFrom(clients []netip.Addr, vips []VIP, except ...Ports) (int, error)
	// ResetStranded aborts the connections that this host's programs have made to the VIPs on another host. It skips and
	// returns the VIPs that are not in service here yet.
	ResetStranded(vips []VIP, except ...Ports) (count int, absent []VIP, _ error)

	// Packets returns the number of TCP packets that Forward has passed on, and of those that have arrived for the kept VIPs.
	// Offloads merge and split packets, so the numbers of two hosts differ. A flush of the ruleset clears them.
	Packets(name string) (forwarded, received uint64, _ error)

	// Preload has the kernel load the modules that the other methods need. It changes nothing else, and may take seconds.
	Preload() error
	// Sweep removes what earlier agents have left, unless this one has repeated it.
	Sweep() error
}
