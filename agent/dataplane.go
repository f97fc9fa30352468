package agent

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"net"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/hook"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/connreset"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/simhost"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// dataplane is everything outside the agent that it reads and changes: this machine's kernel and network, or fakes that
// need no privileges and send nothing. The parts of the agent are the same with both.
type dataplane struct {
	network vrrp.Network
	// timestamps outlive the process; nil where nothing does.
	timestamps *vrrp.Timestamps
	links      simhost.Links
	table      balance.Kernel
	settings   settingsOf
	prober     check.Prober
	// starter begins checks; nil has the prober do all.
	starter  check.Starter
	notifier hook.Notifier
	// checkProcess reports why processes cannot be looked for here.
	checkProcess func() spec.FieldErrors
	// checkCommand reports why a program may not run here.
	checkCommand func(sandbox.Command) spec.FieldErrors
	// programs are run by prober and notifier; nil where nothing runs.
	programs *sandbox.Sandbox
	// files are the tracked files of check scripts; nil where none is read.
	files *check.Files
	// units are the systemd units of check scripts; nil where none is queried.
	units *check.Units
	// facts are those of the machine, and modules what its kernel's IPVS has; nil where it is not touched.
	facts   func() (spec.Facts, error)
	modules func() (ipvs.Modules, error)
	// interfaces are the machine's network interfaces with their addresses; nil where it is not touched.
	interfaces func() (map[string]spec.NetworkInterface, error)
	// isLocal reports whether the host accepts packets to an address; nil where it is not touched.
	isLocal func(netip.Addr) bool
	// routeProblem says why IPVS cannot send to a real server; nil where the host is not touched.
	routeProblem func(server netip.Addr, direct bool) link.RouteProblem
	// connections reads the connection table; nil where there is none.
	connections func() iter.Seq[conntable.Entry]
	// prepareReset resets the connections of fenced servers; nil without a connection table.
	prepareReset func([]ipvs.Op) (reset func())
	// realKernel reports that the host has nftables, a firewall and /proc.
	realKernel bool
	// newSpeaker returns what announces anycast addresses; nil without routers.
	newSpeaker func(changed func()) bgp.Speaker
	// packets, listen, dial and openSync replace the host's sockets unless they are nil.
	packets  simhost.PacketProber
	listen   func(address string) (net.Listener, error)
	dial     func(ctx context.Context, network, address string) (net.Conn, error)
	openSync func(iface string, group netip.AddrPort) (connsync.Network, error)
	// wakeupLatency says how late the machine wakes threads; nil where it is not touched.
	wakeupLatency *vrrp.WakeupLatency
	close         func() error
}

// ipvsOfMachine is how a machine's IPVS is read and written.
type ipvsOfMachine struct {
	table    balance.Kernel
	settings ipvssettings.IPVS
	modules  func() (ipvs.Modules, error) // nil where there are none
	close    func() error
}

// The names of the ledgers in the store.
const (
	ledgerAddresses = "addresses"
	ledgerServices  = "services"
	ledgerLinks     = "interfaces"
	ledgerSysctls   = "interface_settings"
	ledgerSettings  = "settings"
	ledgerPlaces    = "places"
)

// linkLedgers are the records of what we change on network interfaces.
func linkLedgers(s *store.Store) link.Ledgers {
	return link.Ledgers{
		Addresses: store.LedgerOf[link.ClaimedAddress](s, ledgerAddresses),
		Links:     store.LedgerOf[spec.VirtualLink](s, ledgerLinks),
		Settings:  store.LedgerOf[link.Setting](s, ledgerSysctls),
	}
}

func openDataplane(c config.Config, s *store.Store, log *slog.Logger) (dataplane, error) {
	ledgers := linkLedgers(s)
	programs := newSandbox(c)
	if c.Dataplane == config.DataplaneMemory {
		interfaces, err := link.NewMemory(ledgers.Addresses)
		return dataplane{
			network:      vrrp.NewMemoryNetwork(),
			links:        interfaces,
			table:        ipvs.NewFake(),
			settings:     settingsOf{ipvs: ipvs.NewFakeSettings(), machine: ipvssettings.NewFakeMachine()},
			prober:       check.AlwaysHealthy{},
			notifier:     hook.Discard{},
			checkCommand: programs.CheckPolicy,
			checkProcess: func() spec.FieldErrors { return nil },
			close:        func() error { return nil },
		}, err
	}
	interfaces, err := link.NewKernel(ledgers)
	if err != nil {
		return dataplane{}, fmt.Errorf("open the host's network interfaces: %w", err)
	}
	timestamps, err := openTimestamps(c)
	if err != nil {
		log.Warn("if the agent is killed, it will restart as backup", "error", err)
	}
	balancing := openIPVS()
	settings, err := settingsOfMachine(balancing.settings)
	if err != nil {
		return dataplane{}, err
	}
	wakeupLatency, routes, vips := &vrrp.WakeupLatency{}, &link.ServerRoutes{}, &vipprobe.Prober{}
	connector, err := check.NewConnector()
	if err != nil {
		return dataplane{}, err
	}
	files, units := check.NewFiles(c.TrackedFiles), &check.Units{}
	resetter := connreset.New(log)
	return dataplane{
		network:       vrrp.RawNetwork{},
		timestamps:    timestamps,
		links:         interfaces,
		table:         balancing.table,
		settings:      settings,
		prober:        check.Network{Sandbox: programs, VIPs: vips, Files: files, Units: units},
		units:         units,
		files:         files,
		starter:       connector,
		notifier:      hook.NewNetwork(programs),
		checkCommand:  programs.Check,
		programs:      programs,
		checkProcess:  check.ProcessesVisible,
		facts:         func() (spec.Facts, error) { return facts(wakeupLatency, balancing.modules) },
		interfaces:    link.InterfaceFacts,
		isLocal:       link.IsLocal,
		routeProblem:  routes.Problem,
		connections:   conntable.All,
		realKernel:    true,
		newSpeaker:    func(changed func()) bgp.Speaker { return bgp.NewServer(log, changed) },
		prepareReset:  resetter.Prepare,
		wakeupLatency: wakeupLatency,
		modules:       balancing.modules,
		close: func() error {
			routes.Close()
			vips.Close()
			resetter.Close()
			return errors.Join(programs.Close(), interfaces.Close(), balancing.close(), connector.Close(), files.Close(), units.Close())
		},
	}, nil
}

// facts are those of this machine.
func facts(wakeupLatency *vrrp.WakeupLatency, has func() (ipvs.Modules, error)) (spec.Facts, error) {
	machine, err := link.Facts()
	modules, unknown := has()
	machine.WakeUpJitter = spec.Duration(wakeupLatency.Worst())
	machine.Schedulers = balance.Schedulers(modules)
	return machine, errors.Join(err, unknown)
}
