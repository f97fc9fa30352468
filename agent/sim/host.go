package sim

import (
	"cmp"
	"context"
	"iter"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	agenthost "github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/hook"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/agent/sim/membgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// stallStep is how often a stalled disk or thread looks whether its fault is over.
const stallStep = 250 * time.Millisecond

// host implements agenthost.Simulation. It is a director from one boot until it loses power.
type host struct {
	director *director
	world    *world
	log      *slog.Logger
	bootID   string
	links    *links
	kernel   *kernel
	adverts  *vrrp.MemoryNetwork
	bgp      *membgp.Process
	filter   atomic.Pointer[clientFilter]
	sockets  sockets
	observer atomic.Pointer[func(neighbor.Reply)]
	*detours

	agent *daemon.Agent
	stop  context.CancelFunc
	exit  chan error
	off   atomic.Bool
}

func newHost(d *director, log *slog.Logger) *host {
	h := &host{director: d, world: d.world, log: log, bootID: cmp.Or(d.sameBoot, time.Now().String()), adverts: d.world.adverts.Host(d.name), exit: make(chan error, 1)}
	h.adverts.SetForwarding(func() bool { return d.receivesOn(lan) })
	h.sockets.open = map[*connection]bool{}
	h.detours = newDetours(h)
	if h.kernel = d.sameKernel; h.kernel == nil {
		h.kernel = newKernel(d)
	}
	h.bgp = d.world.bgp.Start(d.name, func() []netip.Addr {
		return []netip.Addr{h.address(), model.HostAddress(100 + d.number), linkLocal(d.number)}
	})
	return h
}

func (h *host) address() netip.Addr { return model.HostAddress(h.director.number) }

func (h *host) powerOff() {
	h.off.Store(true)
	h.kernel.connections.PowerOff()
	h.bgp.Kill()
	h.stop()
}

func (h *host) freeze() {
	for ; h.director.has(edit.Freeze); time.Sleep(stallStep) {
		h.adverts.Stall(stallStep + time.Millisecond)
	}
}

func (h *host) WriteToDisk(transaction func() error) error {
	time.Sleep(h.world.jitter([]byte(h.director.name), 5*time.Millisecond))
	for h.director.has(edit.DiskStall) && !h.off.Load() {
		time.Sleep(stallStep)
	}
	switch {
	case h.off.Load():
		return syscall.EIO
	case h.director.has(edit.DiskFull):
		return syscall.ENOSPC
	}
	return transaction()
}

func (h *host) Jitter() float64 {
	return h.world.jitter([]byte(h.director.name), time.Second).Seconds()
}

func (h *host) Listen(address string) (net.Listener, error) {
	at := h.director.api()
	if strings.HasPrefix(address, "unix://") {
		at = netip.AddrPortFrom(at.Addr(), localPort)
	}
	return h.world.streams.Listen(at)
}

func (h *host) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	return h.world.streams.Dial(ctx, h.director.caller(), netip.AddrPortFrom(to.Addr(), localPort))
}

func (h *host) Notify(ctx context.Context, _ spec.HookID, v spec.Hook, _ spec.Notification) (hook.Result, error) {
	if program := h.director.program.Load(); program != nil && len(v.Command) > 0 {
		h.director.programRuns.Add(1)
		(*program)(ctx)
	}
	return hook.Delivered, nil
}

func (h *host) Adverts() vrrp.Network                  { return h.adverts }
func (h *host) Speaker(changed func()) bgp.Speaker     { return bgp.NewServerOn(h.bgp, h.log, changed) }
func (h *host) Table() balance.Kernel                  { return h.kernel }
func (h *host) Connections() iter.Seq[conntable.Entry] { return h.kernel.connections.All() }

func (*host) Modules() (ipvs.Modules, error) {
	return ipvs.Modules{"rr", "wrr", "lc", "wlc", "sed", "sh", "mh", "pe_sip"}, nil
}

func (h *host) Settings() agenthost.Settings {
	return agenthost.Settings{IPVS: h.kernel.settings, Machine: h.kernel.sysctls, BootID: h.bootID}
}

// InterfaceTo knows only the routes to the APIs, which have loopback addresses but share the faults of the LAN.
func (*host) InterfaceTo(to netip.Addr) string {
	if to.IsLoopback() {
		return lan
	}
	return ""
}

func (*host) RouteRank(netip.Addr) (bits, metric int) { return 0, 0 }

func (*host) RouteProblem(netip.Addr, bool) link.RouteProblem { return link.RouteProblem{} }

func (h *host) Sync() connsync.Host { return h.kernel.connections }
