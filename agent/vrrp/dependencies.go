package vrrp

import (
	"context"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/socket"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Interfaces describes the host's network interfaces.
type Interfaces interface {
	// Source returns the index of an interface and the address that adverts are sent from: its primary IPv4 or its
	// link-local IPv6 address, and never one that was added through Addresses. If the interface cannot carry a virtual
	// router of that family, the error explains why. The index is 0 then, unless only the address is missing.
	Source(iface string, family spec.Family) (index int, primary netip.Addr, err error)
	// SourceWhileDown is Source for an interface that may be down or without carrier.
	SourceWhileDown(iface string, family spec.Family) (index int, primary netip.Addr, err error)
	// HardwareAddress returns the MAC by which neighbors know an interface, or "" if there is none.
	HardwareAddress(iface string) string
	// CheckSource explains why adverts cannot be sent from this address of the interface. It returns nil if they can.
	CheckSource(iface string, address netip.Addr) error
	// Carrier returns the index of an interface, or 0 if it does not exist. The error explains why it is not up or has no
	// carrier.
	Carrier(iface string) (index int, err error)
	// Watch calls changed when an interface or address may have changed, until ctx is done. Calls may be missed or
	// spurious. changed does not block.
	Watch(ctx context.Context, changed func()) error
}

// Addresses adds virtual addresses to interfaces and removes them. It only touches addresses that were claimed.
type Addresses interface {
	// Claim records on disk that these addresses may be added to the interface and removed from it. It rejects an address
	// that is on the interface without a claim, because it belongs to the host. A repeated claim writes nothing.
	Claim(iface string, addresses []netip.Prefix) error
	// ClaimForOwner is Claim for the owner of the addresses (priority 255). Addresses that the host already has are
	// accepted. They are not claimed, and so never added or removed.
	ClaimForOwner(iface string, addresses []netip.Prefix) error
	// SetLabels replaces the labels that Ensure gives to addresses, by interface. The others have none.
	SetLabels(labels map[string]map[netip.Prefix]string)
	// Retain removes all claimed addresses that are not listed, and their claims.
	Retain(addresses map[string][]netip.Prefix) error
	// Ensure adds claimed addresses that are missing on the interface, and returns them. The host's own addresses are never
	// missing.
	Ensure(iface string, addresses []netip.Prefix) (added []netip.Prefix, err error)
	// Remove removes claimed addresses from the interface. It ignores a missing address or interface.
	Remove(iface string, addresses []netip.Prefix) error
	// Evict removes claimed addresses from an interface that should have none of them, regardless of their origin and
	// prefix length, and returns those that it found.
	Evict(iface string, addresses []netip.Prefix) (evicted []netip.Prefix, err error)
	// Announce sends gratuitous ARP or unsolicited neighbor advertisements for the addresses.
	Announce(iface string, addresses []netip.Addr) error
}

// VirtualLinks manages interfaces with the MAC of a virtual router. Such an interface has the virtual addresses all the
// time. It is on standby until Addresses.Ensure puts it into service.
type VirtualLinks interface {
	// EnsureLink creates the interface if it is missing, and reverts external changes. If the interface is on standby, it
	// gets these addresses, which have to be claimed. EnsureLink returns the interface's index. It rejects an address of
	// the parent interface.
	EnsureLink(l spec.VirtualLink, addresses []netip.Prefix) (index int, err error)
	// StandBy takes an interface out of service and reports whether it was up. It ignores a missing interface. Repeated
	// calls are cheap.
	StandBy(name string) (wasUp bool, err error)
	// RetainLinks deletes all of our interfaces that are not listed.
	RetainLinks(links []spec.VirtualLink) error
}

// PacketFilter drops packets to local addresses (accept_mode = false).
type PacketFilter interface {
	// DropPacketsTo drops packets to these addresses, new SSH connections to withoutSSH, and nothing else. A repeated call only
	// reverts external changes.
	DropPacketsTo(addresses, withoutSSH []netip.Addr) error
}

// Routes manages virtual routes in the kernel's tables. It marks its routes and touches no others.
type Routes interface {
	// EnsureRoute adds or corrects a route, and reports whether it had to.
	EnsureRoute(spec.VirtualRoute) (written bool, err error)
	// RemoveRoutes removes routes, and ignores missing ones.
	RemoveRoutes(routes []spec.VirtualRoute) error
	// RetainRoutes removes all of our routes that are not listed.
	RetainRoutes(routes []spec.VirtualRoute) error
}

// Rules manages policy routing rules in the kernel. It marks its rules and touches no others.
type Rules interface {
	// EnsureRule adds a rule if it is missing, and reports whether it was.
	EnsureRule(spec.VirtualRule) (written bool, err error)
	// RemoveRules removes rules, and ignores missing ones.
	RemoveRules(rules []spec.VirtualRule) error
	// RetainRules removes all of our rules that are not listed.
	RetainRules(rules []spec.VirtualRule) error
}

// Scripts provides the results of check scripts.
type Scripts interface {
	// Script returns the last result. known is false before the first one.
	Script(name string) (passing, known bool)
}

// Services provides the health of virtual servers.
type Services interface {
	// Service reports whether a virtual server accepts connections. known is false before its first checks, and if
	// there is no such virtual server.
	Service(name string) (up, known bool)
	// Awaited reports whether a virtual server on one of the addresses has yet to be checked, or any virtual server if
	// there are no addresses. It returns the names that are known.
	Awaited(addresses []netip.Addr) (virtualServers []string, awaited bool)
}

// Network opens sockets for adverts.
type Network interface {
	// Open returns a connection for one address family that has joined the VRRP group on the interface. It may block; the
	// event loop does not call it.
	Open(iface string, index int, family spec.Family) (Conn, error)
	// OpenVirtual returns a connection that sends to the group from a virtual MAC, through the parent interface. While the
	// virtual interface is up, only this connection receives adverts that other routers send from the same MAC. parentConn
	// is the connection on the parent.
	OpenVirtual(l spec.VirtualLink, parent, index int, family spec.Family, parentConn Conn) (Conn, error)
	// Announcements returns the addresses that other hosts announce on the interface, or nil if they cannot be received.
	Announcements(iface string, index int, family spec.Family) (Announcements, error)
	// AwaitStation blocks until the interface receives a frame from another station, or ctx is done.
	AwaitStation(ctx context.Context, iface string, index int) error
	// Scheduler returns the clock and the threads that can wait for these connections.
	Scheduler() realtime.Scheduler
}

// Conn sends and receives complete IP datagrams without blocking.
type Conn socket.Conn

// Announcements yields the addresses in other hosts' gratuitous ARP and unsolicited neighbor advertisements.
type Announcements socket.Announcements
