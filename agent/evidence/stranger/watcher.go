// Package stranger finds other hosts that respond to ARP or NDP for a VIP. It only reports them, and never moves a VIP.
// docs/decisions/network.md has the design.
package stranger

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// sweepSize bounds the probes of one wakeup, and maxSuspects those of one round.
	sweepSize   = 8
	maxSuspects = 32
	// A round waits replyTime for replies, and is followed by roundPause.
	replyTime  = 300 * time.Millisecond
	roundPause = 500 * time.Millisecond
	// A stranger is reported after confirmAfter rounds with a reply, which outlast a move, and gone after clearAfter without one.
	confirmAfter = 4
	clearAfter   = 3
)

// Config is what a Watcher needs.
type Config struct {
	// Network is nil on a host without one, where nothing is watched.
	Network Network
	// States, Status and Reannounce are the methods of vrrp.Engine.
	Status     func(instance string) (spec.VRRPInstanceStatus, bool)
	States     func() map[string]spec.InstanceState
	Reannounce func(instance string)
	// HasActivePeer reports whether another router sends adverts for an instance that need not run here.
	HasActivePeer func(context.Context, spec.VRRPInstance) bool
	// OnPartner reports whether another director manages a VIP.
	OnPartner func(context.Context, netip.Addr) bool
	// Desired returns the objects of this director.
	Desired func() spec.Desired
	// Changed is called when a result of Warnings has changed. It must not block.
	Changed func()
	Log     *slog.Logger
}

// Watcher watches the VIPs that this director holds. Any reply for one of them makes it a suspect, and only suspects are probed
// in rounds. Without one, the Watcher sets no timer of its own.
//
// mu is never held during a call of Network, whose readers take it.
type Watcher struct {
	Config
	wake chan struct{}
	// previews counts the calls of Preview that are probing.
	previews atomic.Int32
	// unswept belongs to Run. It has the VIPs that the present sweep has yet to probe.
	unswept []vip

	mu sync.Mutex
	// vips is replaced and never modified.
	vips     map[netip.Addr]vip
	suspects map[netip.Addr]suspect
	// excuses has the time at which each one expires.
	excuses map[excuse]time.Time
}

// suspect is the evidence against one VIP. misses counts the rounds since the last reply.
type suspect struct {
	mac             string
	replies, misses int
	// term is when the instance entered the state in which the replies arrived.
	term time.Time
	identity
}

func (s suspect) isConfirmed() bool { return s.replies >= confirmAfter }

// New returns a Watcher that watches nothing before Run.
func New(c Config) *Watcher {
	return &Watcher{Config: c, wake: make(chan struct{}, 1), suspects: map[netip.Addr]suspect{}, excuses: map[excuse]time.Time{}}
}

// SetInstances takes the VRRP instances of each new state.
func (w *Watcher) SetInstances(instances map[string]spec.VRRPInstance) {
	if w.Network == nil {
		return
	}

	vips := map[netip.Addr]vip{}
	for name, instance := range instances {
		for _, v := range vipsOf(name, instance) {
			_, v.shared = vips[v.address]
			vips[v.address] = v
		}
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.vips = vips
}

// Warnings returns a warning for each VIP of an active instance that a stranger has.
func (w *Watcher) Warnings(instance string) (all spec.Warnings) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, address := range slices.SortedFunc(maps.Keys(w.suspects), netip.Addr.Compare) {
		if v, s := w.vips[address], w.suspects[address]; v.instance == instance && s.isConfirmed() {
			all = append(all, v.warning(s))
		}
	}
	return all
}

func (v vip) warning(s suspect) spec.Warning {
	w := spec.Warning{
		Code: spec.WarningDuplicateAddress, Object: spec.KindVRRPInstance.Named(v.instance), Pointer: v.pointer,
		Message: fmt.Sprintf("another host (%s) also has %s on %s, so clients may reach that host instead", s.mac, v.address, v.iface),
		Fix: "find that MAC address in `ip neighbor` or on the switch; " + spec.KeepVIPOnServers +
			"; a director needs a running agent that receives adverts; any other host must give the address up",
	}

	if s.server.IsValid() {
		w.Message = fmt.Sprintf("real server %s (%s) replies to ARP or neighbor discovery for %s, so clients may bypass the director",
			s.server, s.mac, v.address)
		w.Fix = spec.FixServerExposesVIP(v.address)
	}
	return w
}

// Run works until the context is done.
func (w *Watcher) Run(ctx context.Context) error {
	if w.Network == nil {
		return nil
	}
	w.Network.Observe(w.observe)

	due := housekeeping.Next(housekeeping.Interval)
	for {
		select {
		case <-ctx.Done():
			return nil

		case <-due:
			due = housekeeping.Next(housekeeping.Interval)
			w.sweep(ctx)

		case <-w.wake:
			// A reply is normal during a move, which should not have to share the CPU with a round.
			if goroutine.Sleep(ctx, roundPause) {
				w.round(ctx)
			}
		}
	}
}

// sweep probes the next few VIPs, because a stranger need not announce itself.
func (w *Watcher) sweep(ctx context.Context) {
	if len(w.unswept) == 0 {
		states := w.States()

		w.mu.Lock()
		for _, v := range w.vips {
			if v.isHeld(states) {
				w.unswept = append(w.unswept, v)
			}
		}
		w.mu.Unlock()
	}

	n := min(len(w.unswept), sweepSize)
	for _, v := range w.unswept[:n] {
		_ = w.Network.Probe(ctx, v.iface, v.address) // the instance reports an interface that cannot send
	}
	w.unswept = w.unswept[n:]
}

func (w *Watcher) observe(r neighbor.Reply) {
	w.mu.Lock()
	defer w.mu.Unlock()

	_, isVIP := w.vips[r.Address]
	_, known := w.suspects[r.Address]
	if !isVIP || known || len(w.suspects) >= maxSuspects {
		return
	}

	if time.Now().After(w.excuses[excuse{address: r.Address, mac: r.MAC.String()}]) {
		w.suspects[r.Address] = suspect{}
		goroutine.Wake(w.wake)
	}
}

// round probes the suspects that this director holds, and forgets the others.
func (w *Watcher) round(ctx context.Context) {
	states := w.States()

	var held []vip
	w.mu.Lock()
	for address := range w.suspects {
		if v := w.vips[address]; v.isHeld(states) {
			held = append(held, v)
		} else {
			delete(w.suspects, address)
		}
	}
	w.mu.Unlock()

	found := w.find(ctx, held, replyTime)
	for _, v := range held {
		status, _ := w.Status(v.instance)

		who := w.identify(ctx, v, found[v.address])

		switch before, after := w.record(v.address, found[v.address], who, status.Since); {
		case after.isConfirmed() && !before.isConfirmed():
			w.Log.Warn(v.warning(after).Message, "code", string(spec.WarningDuplicateAddress))
			w.Changed()

		case before.isConfirmed() && !after.isConfirmed():
			// The neighbors would keep the stranger's MAC address until their entries expire.
			w.Reannounce(v.instance)
			w.Changed()

		case after.isConfirmed() && after.server != before.server:
			w.Changed()
		}
	}
}

// record adds the result of a round, and requests another one unless the VIP is cleared. mac is "" without a reply.
func (w *Watcher) record(address netip.Addr, mac string, who identity, term time.Time) (before, after suspect) {
	w.mu.Lock()
	defer w.mu.Unlock()

	before = w.suspects[address]
	after = before
	if !before.isConfirmed() && !before.term.Equal(term) {
		// A partner replies during each move, so several moves must not add up to a stranger.
		after = suspect{term: term}
	}

	if mac == "" {
		after.misses++
	} else {
		after.mac, after.replies, after.misses = mac, after.replies+1, 0
		after.identity = who
	}

	if after.misses >= clearAfter {
		delete(w.suspects, address)
		return before, suspect{}
	}
	w.suspects[address] = after
	goroutine.Wake(w.wake)
	return before, after
}
