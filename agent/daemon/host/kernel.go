package host

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/discovery"
	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/forwarding"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/onlink"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/hook"
	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/migration"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/connreset"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rtwatch"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockdiag"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// kernelIPVS is how the kernel's IPVS is read and written.
type kernelIPVS struct {
	table    balance.Kernel
	settings ipvssettings.IPVS
	modules  func() (ipvs.Modules, error)
	close    func() error
	inMemory bool
}

// Kernel returns this host, in the agent's network namespace.
func Kernel(c config.Config, s *store.Store, log *slog.Logger) (*Host, error) {
	links, err := link.NewKernel(LinkLedgers(s))
	if err != nil {
		return nil, fmt.Errorf("open the host's network interfaces: %w", err)
	}
	links.SetAddressLifetime(c.AddressLifetime, log)

	timestamps, err := openTimestamps(c)
	if err != nil {
		log.Warn("if the agent is killed, it will restart as backup", "error", err)
	}

	balancing := openIPVS()
	settings, err := KernelSettings(balancing.settings)
	if err != nil {
		return nil, err
	}

	connector, err := probe.NewConnector()
	if err != nil {
		return nil, err
	}

	latency := &vrrp.WakeupLatency{}
	routes := &link.ServerRoutes{}
	interfaces := link.NewInterfaceCache()
	rules := &firewall.Cache{Run: sandbox.SystemOutput, Log: log}
	firewallRoutes := flows.NewRouteReader()
	vips := &vipprobe.Prober{}
	neighbors := neighbor.NewKernel(links)
	programs := NewSandbox(c)
	notifier := hook.NewNetwork(programs, log)
	files := probe.NewFiles(c.TrackedFiles)
	units := &probe.Units{}
	resetter := connreset.New(log)
	detours := detour.NewKernel()

	h := &Host{
		Network:   kernelNetwork{routes, interfaces, vips},
		Sync:      connsync.Sockets{},
		Forwards:  true,
		Balances:  !balancing.inMemory,
		Netfilter: true,

		ExpireFirewall: rules.Expire,
		WatchFirewall: func(changed func()) *flows.Watch {
			rules.Changed = changed
			return &flows.Watch{Rules: rules.Rules, Host: func() (flows.Director, error) {
				all, err := interfaces.Get()
				routes, errRoutes := firewallRoutes.Read()
				return flows.Director{Interfaces: all, Routes: routes}, errors.Join(err, errRoutes)
			}}
		},

		Adverts: vrrp.RawNetwork{},
		Links:   links,

		Trace: vips.Trace,

		HasActivePeer:       onlink.HasActivePeer,
		RouteObstacles:      links.RouteObstacles,
		DefaultRoutes:       neighbors.DefaultRoutes,
		RecentNeighbors:     neighbors.Recent,
		UnresolvedNeighbors: neighbors.Unresolved,
		UseOwnSource:        neighbors.UseOwnSource,

		LacksFTPHelper: ipvs.LacksFTPHelper,

		Table:        balancing.table,
		Modules:      balancing.modules,
		Settings:     settings,
		Connections:  conntable.All,
		PrepareReset: resetter.Prepare,
		CloseSockets: sockdiag.Close,
		Clients:      sockdiag.Clients,
		Served:       sockdiag.Served,

		Prober: probe.Network{
			Sandbox: programs, VIPs: vips, Retries: &probe.Retries{}, Files: files, Units: units, Listeners: sockdiag.Listeners,
		},
		Starter:  connector,
		Jitter:   rand.Float64,
		Notifier: notifier,
		Sources:  discovery.HostSources(files.Read),

		CheckCommand:     programs.Check,
		CheckProcess:     probe.ProcessesVisible,
		CheckFile:        files.Check,
		Keepalived:       migration.NewGuard(),
		CheckUnits:       units.Check,
		IntervalWarnings: latency.IntervalWarnings,

		Optional: Optional{
			Neighbors: neighbors, ARPBudget: neighbors.Budget, Detours: detours, VIPs: vips, Visit: vips.Visit,
			Timestamps: timestamps, WakeupLatency: latency, Files: files, Units: units, LastTick: housekeeping.Floor,
		},

		NewSpeaker: func(changed func()) bgp.Speaker { return bgp.NewServer(log, changed) },
		Reload:     func(c config.Config) { files.Allow(c.TrackedFiles) },
		Facts: func() (spec.Facts, error) {
			facts, err := link.Facts()
			modules, unknown := balancing.modules()
			facts.WakeUpJitter = spec.Duration(latency.Worst())
			facts.Schedulers = balance.Schedulers(modules)
			return facts, errors.Join(err, unknown)
		},
		Close: func() error {
			routes.Close()
			interfaces.Close()
			firewallRoutes.Close()
			vips.Close()
			resetter.Close()
			detours.Close()
			return errors.Join(programs.Close(), links.Close(), balancing.close(), connector.Close(), files.Close(), units.Close(),
				neighbors.Close())
		},
	}

	h.UsePrograms(programs)
	return h, nil
}

// KernelSettings returns the settings of this host.
func KernelSettings(kernel ipvssettings.IPVS) (Settings, error) {
	bootID, err := ipvssettings.LocalMachine{}.Identity()
	if err != nil {
		return Settings{}, fmt.Errorf("read the boot ID of this host: %w", err)
	}
	return Settings{IPVS: kernel, Machine: ipvssettings.LocalMachine{}, BootID: bootID}, nil
}

type kernelNetwork struct {
	routes     *link.ServerRoutes
	interfaces *rtwatch.Cache[map[string]spec.NetworkInterface]
	*vipprobe.Prober
}

func (kernelNetwork) NextHop(from, to netip.Addr) (vipprobe.Hop, bool) {
	return vipprobe.NextHop(from, to)
}

func (kernelNetwork) Responds(ctx context.Context, h vipprobe.Hop) bool { return h.Responds(ctx) }

func (n kernelNetwork) Interfaces() (map[string]spec.NetworkInterface, error) {
	return n.interfaces.Get()
}

func (kernelNetwork) IsLocal(address netip.Addr) bool { return link.IsLocal(address) }

func (n kernelNetwork) RouteProblem(server netip.Addr, direct bool) link.RouteProblem {
	return n.routes.Problem(server, direct)
}

func (n kernelNetwork) InterfaceTo(server netip.Addr) string { return n.routes.InterfaceTo(server) }

func (n kernelNetwork) RouteRank(server netip.Addr) (bits, metric int) {
	return n.routes.RouteRank(server)
}

func (kernelNetwork) Unforwardable(ctx context.Context, d spec.Desired, translating bool, notClients ...netip.Addr) error {
	return forwarding.Director{Desired: d, Interfaces: currentInterfaces(), Translating: translating}.Unforwardable(ctx, notClients)
}

func (kernelNetwork) Unanswered(ctx context.Context, d spec.Desired, clients []netip.Addr) map[netip.AddrPort]spec.Warning {
	return forwarding.Director{Desired: d, Interfaces: currentInterfaces()}.Unanswered(ctx, clients)
}

func (kernelNetwork) IgnoredVIPs(ctx context.Context, d spec.Desired) spec.Warnings {
	return forwarding.Director{Desired: d, Interfaces: currentInterfaces()}.IgnoredVIPs(ctx)
}

func (kernelNetwork) AddressConflict(ctx context.Context, d spec.Desired) error {
	return onlink.Director{Desired: d, Interfaces: currentInterfaces()}.AddressConflict(ctx)
}

func currentInterfaces() map[string]spec.NetworkInterface {
	interfaces, _ := link.InterfaceFacts() // without them, less can be probed
	return interfaces
}
