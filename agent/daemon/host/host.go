// Package host is everything outside the agent that it reads or changes: the kernel, the network and other programs.
// [Kernel] is the real host, [Memory] a fake that needs no privileges, and [Simulated] a host in a simulated cluster. The
// components are the same on all three.
package host

import (
	"context"
	"iter"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/discovery"
	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/hook"
	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/migration"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Host is what the components run on. Only the fields of Optional may be nil.
type Host struct {
	Network
	Adverts  vrrp.Network
	Links    Links
	Table    balance.Kernel
	Settings Settings
	Prober   check.Prober
	Starter  check.Starter
	Jitter   func() float64 // that of check.Config
	Notifier hook.Notifier
	Sources  discovery.Sources
	Sync     connsync.Host

	// Forwards is false if no packet passes through the host, and Netfilter if it has no nftables and no firewall.
	Forwards, Netfilter bool
	// Balances is false if the IPVS table has no effect on packets.
	Balances bool
	// WatchFirewall returns a watch of the host's firewall. It calls changed when a query has found other rules.
	WatchFirewall func(changed func()) *flows.Watch
	// ExpireFirewall makes the next query read the rules, however much that costs.
	ExpireFirewall func()

	// CheckCommand, CheckProcess, CheckFile and CheckUnits report why a kind of check script or hook cannot work here.
	CheckCommand func(sandbox.Command) spec.FieldErrors
	CheckProcess func() spec.FieldErrors
	CheckFile    func(path string) spec.FieldErrors
	CheckUnits   func(context.Context) spec.FieldErrors
	// Keepalived keeps the agent off what a keepalived on this host manages.
	Keepalived *migration.Guard
	// IntervalWarnings reports an advertisement interval that is too short for this host.
	IntervalWarnings func(spec.VRRPInstance) spec.Warnings
	// Reload applies the program blocks and tracked files of a configuration. GrantErrors returns the unusable blocks.
	Reload      func(config.Config)
	GrantErrors func() []error
	Close       func() error

	// LacksFTPHelper is that of package ipvs.
	LacksFTPHelper func() bool

	// Modules and PrepareReset are those of balance.Config.
	Modules      func() (ipvs.Modules, error)
	PrepareReset func([]ipvs.Op) (reset func())

	// These four are the methods of neighbor.Kernel.
	DefaultRoutes       func(vips []netip.Addr, former spec.DefaultRoutes) (spec.DefaultRoutes, error)
	RecentNeighbors     func(iface string) ([]netip.Addr, error)
	UnresolvedNeighbors func(iface string) int
	UseOwnSource        func(interfaces map[spec.Family][]string) error
	// Clients and Served are those of sockdiag, and Trace is the method of vipprobe.Prober.
	Clients func(local []netip.AddrPort) (map[netip.AddrPort][]netip.AddrPort, error)
	Served  func(local map[netip.Addr]bool) ([]netip.Addr, error)
	Trace   func() (stop func() map[vipprobe.Ports]vipprobe.Progress)

	// CloseSockets is sockdiag.Close, and RouteObstacles is the method of link.Kernel.
	CloseSockets   func(local []netip.AddrPort) (closed int, _ error)
	RouteObstacles func(routes []spec.VirtualRoute, vips []netip.Prefix) []spec.RouteError
	// HasActivePeer is that of package onlink.
	HasActivePeer func(context.Context, spec.VRRPInstance) bool

	Facts       func() (spec.Facts, error)
	Connections func() iter.Seq[conntable.Entry]
	// NewSpeaker returns a BGP speaker, which calls changed when a session changes.
	NewSpeaker func(changed func()) bgp.Speaker

	Optional
}

// Optional has what only some hosts offer. These are passed to components, which do not run without them, or omit that part of their job.
type Optional struct {
	Neighbors     neighbor.Network
	ARPBudget     *neighbor.Budget
	Timestamps    *vrrp.Timestamps
	WakeupLatency *vrrp.WakeupLatency
	Files         *probe.Files
	Units         *probe.Units
	// LastTick is housekeeping.Floor. Simulated hosts have none, because they share a process and would all have one phase.
	LastTick func(time.Time, time.Duration) time.Time
	// Detours drains the connections of a VIP.
	Detours detour.Network
	// VIPs sends the derived probes of real servers, and Visit is the method of vipprobe.Prober. Both need packet sockets.
	VIPs  ServerProber
	Visit func(context.Context, vipprobe.Visit) spec.Handshakes

	// A simulation replaces the client filters of ruleset.Config, and the sockets of the API.
	SimulateFilters func(restricted []spec.VirtualServer, witnesses []netip.Addr)
	Listen          func(address string) (net.Listener, error)
	Dial            func(ctx context.Context, network, address string) (net.Conn, error)
}

// ServerProber has the methods of vipprobe.Prober that reach a real server on the clients' path.
type ServerProber interface {
	probe.VIPProber
	Query(ctx context.Context, server netip.Addr, path spec.VIPPath, payload []byte) spec.Handshakes
	WatchRefusals(ctx context.Context, family netip.Addr, report func(from netip.AddrPort, to netip.Addr))
}

// Network inspects the host's addresses, routes and neighbors.
type Network interface {
	// Interfaces returns a map that the caller must not modify.
	Interfaces() (map[string]spec.NetworkInterface, error)
	// IsLocal reports whether the host accepts packets to an address.
	IsLocal(netip.Addr) bool
	// RouteProblem returns why IPVS cannot send to a real server.
	RouteProblem(server netip.Addr, direct bool) link.RouteProblem
	recommended.HostRoutes
	// Unforwardable, Unanswered and IgnoredVIPs are those of package forwarding, and AddressConflict is that of onlink.
	// Unforwardable does not take the addresses in notClients for clients.
	Unforwardable(ctx context.Context, d spec.Desired, translating bool, notClients ...netip.Addr) error
	Unanswered(ctx context.Context, d spec.Desired, clients []netip.Addr) map[netip.AddrPort]spec.Warning
	IgnoredVIPs(context.Context, spec.Desired) spec.Warnings
	AddressConflict(context.Context, spec.Desired) error
	// Handshakes and NextHop are those of package vipprobe, and Responds is its Hop.Responds.
	Handshakes(ctx context.Context, to netip.AddrPort, count int, virtual map[netip.Addr]bool) spec.Handshakes
	NextHop(from, to netip.Addr) (_ vipprobe.Hop, leaves bool)
	Responds(context.Context, vipprobe.Hop) bool
	Sockets() []Socket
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
	// AdmitServices exempts the ports of the virtual servers from the PacketFilter.
	AdmitServices(spec.Desired) error
	// CannotFilter reports whether the kernel has rejected the table of the PacketFilter. It does not block.
	CannotFilter() bool
	// SuspendRenewal leaves the renewal of address lifetimes to the next agent.
	SuspendRenewal() (resume func())
	// Check reports why this host cannot have the instance. Interfaces and addresses that stored instances use may be
	// missing for the moment.
	Check(v spec.VRRPInstance, stored map[string]spec.VRRPInstance) spec.FieldErrors
}

// Settings is where the IPVS settings are read and written.
type Settings struct {
	IPVS    ipvssettings.IPVS
	Machine ipvssettings.Machine
	BootID  string
}

// Open returns the host that the configuration's dataplane selects.
func Open(c config.Config, s *store.Store, log *slog.Logger) (*Host, error) {
	if c.Dataplane == config.DataplaneMemory {
		return Memory(c, s)
	}
	return Kernel(c, s, log)
}

// LinkLedgers returns the records of what the agent has changed on network interfaces.
func LinkLedgers(s *store.Store) link.Ledgers {
	return link.Ledgers{
		Addresses: store.LedgerOf[link.ClaimedAddress](s, "addresses"),
		Links:     store.LedgerOf[spec.VirtualLink](s, "interfaces"),
		Settings:  store.LedgerOf[link.Setting](s, "interface_settings"),
	}
}
