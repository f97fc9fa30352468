package host

import (
	"context"
	"errors"
	"iter"
	"math/rand/v2"
	"net"
	"net/netip"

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
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Memory returns a host that runs nothing, and sends only the DNS queries of discovery. Every health check passes.
func Memory(c config.Config, s *store.Store) (*Host, error) {
	links, err := link.NewMemory(LinkLedgers(s).Addresses)
	files := probe.NewFiles(c.TrackedFiles)

	return &Host{
		Network:  noNetwork{},
		Adverts:  vrrp.NewMemoryNetwork(),
		Links:    links,
		Table:    ipvs.NewFake(),
		Settings: Settings{IPVS: ipvs.NewFakeSettings(), Machine: ipvssettings.NewFakeMachine()},
		Prober:   check.AlwaysHealthy{},
		Starter:  check.NoStarter(),
		Jitter:   rand.Float64,
		Notifier: hook.Discard{},
		Sources:  discovery.HostSources(files.Read),

		LacksFTPHelper: func() bool { return false },

		Modules:      func() (ipvs.Modules, error) { return nil, nil },
		PrepareReset: func([]ipvs.Op) func() { return func() {} },

		CheckCommand:     NewSandbox(c).CheckPolicy,
		CheckProcess:     func() spec.FieldErrors { return nil },
		CheckFile:        func(string) spec.FieldErrors { return nil },
		CheckUnits:       func(context.Context) spec.FieldErrors { return nil },
		IntervalWarnings: func(spec.VRRPInstance) spec.Warnings { return nil },
		Reload:           func(c config.Config) { files.Allow(c.TrackedFiles) },
		GrantErrors:      func() []error { return nil },
		Facts:            func() (spec.Facts, error) { return spec.Facts{}, nil },
		Close:            func() error { return nil },
		NewSpeaker:       func(func()) bgp.Speaker { return bgp.NewMemory() },
		Sync:             connsync.Sockets{}, // never opened without Forwards
		Keepalived:       migration.NoKeepalived(),

		DefaultRoutes:       func([]netip.Addr, spec.DefaultRoutes) (spec.DefaultRoutes, error) { return nil, errors.ErrUnsupported },
		RecentNeighbors:     func(string) ([]netip.Addr, error) { return nil, nil },
		UnresolvedNeighbors: func(string) int { return 0 },
		UseOwnSource:        func(map[spec.Family][]string) error { return nil },
		Clients:             func([]netip.AddrPort) (map[netip.AddrPort][]netip.AddrPort, error) { return nil, nil },
		Served:              func(map[netip.Addr]bool) ([]netip.Addr, error) { return nil, nil },
		Trace:               traceNothing,

		CloseSockets:   func([]netip.AddrPort) (int, error) { return 0, nil },
		RouteObstacles: func([]spec.VirtualRoute, []netip.Prefix) []spec.RouteError { return nil },
		HasActivePeer:  func(context.Context, spec.VRRPInstance) bool { return false },
		Connections:    func() iter.Seq[conntable.Entry] { return func(func(conntable.Entry) bool) {} },
		WatchFirewall:  func(func()) *flows.Watch { return &flows.Watch{Rules: func() *firewall.Host { return nil }} },
		ExpireFirewall: func() {},
	}, err
}

func traceNothing() (stop func() map[vipprobe.Ports]vipprobe.Progress) {
	return func() map[vipprobe.Ports]vipprobe.Progress { return nil }
}

// noNetwork has no interfaces, and no objection to any address.
type noNetwork struct{}

func (noNetwork) Interfaces() (map[string]spec.NetworkInterface, error)   { return nil, nil }
func (noNetwork) IsLocal(netip.Addr) bool                                 { return true }
func (noNetwork) RouteProblem(netip.Addr, bool) link.RouteProblem         { return link.RouteProblem{} }
func (noNetwork) RouteRank(netip.Addr) (bits, metric int)                 { return 0, 0 }
func (noNetwork) InterfaceTo(netip.Addr) string                           { return "" }
func (noNetwork) IgnoredVIPs(context.Context, spec.Desired) spec.Warnings { return nil }
func (noNetwork) AddressConflict(context.Context, spec.Desired) error     { return nil }

func (noNetwork) Unforwardable(context.Context, spec.Desired, bool, ...netip.Addr) error {
	return nil
}

func (noNetwork) Unanswered(context.Context, spec.Desired, []netip.Addr) map[netip.AddrPort]spec.Warning {
	return nil
}

func (noNetwork) NextHop(_, _ netip.Addr) (vipprobe.Hop, bool) { return vipprobe.Hop{}, false }
func (noNetwork) Responds(context.Context, vipprobe.Hop) bool  { return true }
func (noNetwork) Sockets() []Socket                            { return nil }

func (noNetwork) Handshakes(context.Context, netip.AddrPort, int, map[netip.Addr]bool) spec.Handshakes {
	return spec.Unusable("it has no network")
}

// Simulation is a simulated host, from one boot to its shutdown. It has no netfilter.
type Simulation interface {
	check.Prober
	VIPs() ServerProber
	hook.Notifier
	Network
	neighbor.Network
	detour.Network

	HasActivePeer(context.Context, spec.VRRPInstance) bool

	// WriteToDisk runs a transaction of the state file when the disk is ready for it.
	WriteToDisk(transaction func() error) error

	// Jitter is that of check.Config.
	Jitter() float64

	Listen(address string) (net.Listener, error)
	Dial(ctx context.Context, network, address string) (net.Conn, error)
	Sync() connsync.Host

	Sources() discovery.Sources
	Links(link.Ledger) (Links, error)
	Adverts() vrrp.Network
	Speaker(changed func()) bgp.Speaker

	Table() balance.Kernel
	Modules() (ipvs.Modules, error)
	Settings() Settings
	Connections() iter.Seq[conntable.Entry]
	SetClientFilters(restricted []spec.VirtualServer, witnesses []netip.Addr)
	Firewall() *flows.Watch
}

// Simulated returns the host of a simulation.
func Simulated(c config.Config, s *store.Store, sim Simulation) (*Host, error) {
	h, err := Memory(c, store.InMemory())
	if err != nil {
		return nil, err
	}
	s.WrapWrites(sim.WriteToDisk)

	h.Network = sim
	h.Neighbors = sim
	h.ARPBudget = neighbor.NewBudget(func(iface string) string { return iface })
	h.Detours = sim
	h.Forwards = true
	h.Adverts = sim.Adverts()
	h.NewSpeaker = sim.Speaker
	h.Prober, h.VIPs = sim, sim.VIPs()
	h.Jitter = sim.Jitter
	h.Notifier = sim
	h.HasActivePeer = sim.HasActivePeer

	h.Balances = true
	h.Table = sim.Table()
	h.Modules = sim.Modules
	h.Settings = sim.Settings()
	h.Connections = sim.Connections

	h.Listen = sim.Listen
	h.Dial = sim.Dial
	h.Sync = sim.Sync()
	h.Sources = sim.Sources()
	h.SimulateFilters = sim.SetClientFilters
	h.WatchFirewall = func(func()) *flows.Watch { return sim.Firewall() }
	h.Facts = func() (f spec.Facts, err error) {
		f.Interfaces, err = sim.Interfaces()
		return f, err
	}

	h.Links, err = sim.Links(LinkLedgers(s).Addresses)
	return h, err
}
