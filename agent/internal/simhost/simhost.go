// Package simhost declares what a simulated host gives an agent in place of a kernel, a disk and a network.
package simhost

import (
	"context"
	"iter"
	"net"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Host is a simulated host, from one boot to its shutdown. It has no netfilter and runs no hooks.
type Host interface {
	check.Prober
	PacketProber

	// WriteToDisk runs a transaction of the state file when the disk is ready for it.
	WriteToDisk(transaction func() error) error
	Listen(address string) (net.Listener, error)
	// Dial connects to another director.
	Dial(ctx context.Context, network, address string) (net.Conn, error)

	Links(link.Ledger) (Links, error)
	Interfaces() (map[string]spec.NetworkInterface, error)
	IsLocal(netip.Addr) bool
	Adverts() vrrp.Network
	// Speaker returns a BGP speaker, which calls changed when a session changes.
	Speaker(changed func()) bgp.Speaker

	Table() balance.Kernel
	Modules() (ipvs.Modules, error)
	Settings() (_ ipvssettings.IPVS, _ ipvssettings.Machine, bootID string)
	Connections() iter.Seq[conntable.Entry]
	// OpenSync joins a connection sync group.
	OpenSync(iface string, group netip.AddrPort) (connsync.Network, error)
}

// PacketProber asks the network about a configuration. Package doctor describes both probes.
type PacketProber interface {
	Unforwardable(context.Context, spec.Desired) error
	AddressConflict(context.Context, spec.Desired) error
}

// Links are the network interfaces of a host, simulated or not.
type Links interface {
	vrrp.Interfaces
	vrrp.Addresses
	vrrp.Routes
	vrrp.Rules
	vrrp.VirtualLinks
	vrrp.PacketFilter
	bgp.Routes
	// SourceWhileDown is Source for an interface that may be down or without carrier.
	SourceWhileDown(iface string, family spec.Family) (index int, primary netip.Addr, err error)
	// Check reports why this host cannot have the instance. Interfaces and addresses that stored instances use may be
	// missing for the moment.
	Check(v spec.VRRPInstance, stored ...map[string]spec.VRRPInstance) spec.FieldErrors
}
