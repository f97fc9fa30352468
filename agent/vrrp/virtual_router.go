package vrrp

import (
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// virtualRouter is a VRRP instance on the event loop: it feeds its state machine and carries out the actions. Other
// goroutines may read the atomic fields; all others belong to the event loop.
//
// It never changes addresses itself, but publishes a desired state for the reconciler. That state has three phases:
//
//   - Released: the addresses are not wanted. Acquire leads to serving.
//   - Serving: the addresses are wanted and announced. Resigning or yielding leads to quiet, and Release to released.
//   - Quiet: the addresses stay, but are left to the successor to announce. They are released once it has done so, or
//     after a timeout. If the router becomes active first, it is serving again.
//
// A backup therefore wants its addresses only while pendingRelease is set.
type virtualRouter struct {
	// label changes when the instance is renamed.
	label  atomic.Pointer[label]
	iface  string
	family spec.Family
	vrid   uint8
	// onAddressFailure is called when the addresses could not be added to the interface.
	onAddressFailure func(*virtualRouter, error)
	// These callbacks are those of Config. onDoubt is also called on other goroutines.
	onPreempting, onElected, onPriority, onSuccession, onDoubt func()
	// publish is called on other goroutines.
	publish func(...spec.Event)
	// kernelFailures is written by the reconciler, and read by the status.
	kernelFailures kernelFailures

	machine     *election.Machine
	port        *port // nil until the interface exists
	virtualPort *port // of the interface with the virtual MAC, or nil
	addresses   []netip.Addr
	transport   transport
	// interfaces are those of the desired addresses.
	interfaces map[interfaceFamily]monitoredInterface
	// electionVIPs is shared with the callers of Engine.Election, so it is replaced and never modified.
	electionVIPs []spec.ElectionVIP
	// This router's state on port and virtualPort.
	listenerState, virtualListenerState *listenerState
	limit                               rateLimit

	// established means that the instance has been in its election before. A new one may meet routers that nobody knows of.
	established bool

	reception reception
	lastPeer  lastPeer

	// fault is why the instance is in the fault state, and hold why it is held back. Either may be "".
	fault string
	hold  string
	// unchecked means that the fault is only the lack of a first result.
	unchecked bool
	// lastResort means that a check has dropped the priority to 1 in place of a fault.
	lastResort bool
	// resigning is why the last Yield began, or "".
	resigning string
	// unready is why a preemption has to wait, or "".
	unready string
	// protectedPriority is the machine's ProtectedPriority after the last step.
	protectedPriority uint8
	planned           plannedPriority
	// succession is what onSuccession was last called for.
	succession successionFacts

	// group is the sync group, or "". groupSize is the number of its members.
	group     string
	groupSize int

	// pendingRelease is set while the addresses stay although another router is active. Each release has a pointer of
	// its own.
	pendingRelease *struct{ _ byte }
	rivalry        rivalry
	hookTimeout    time.Duration
	// inService is what the latest advertiseWhenInService waits for, or is nil.
	inService chan struct{}

	// outcomes receive the state at the end of a failover.
	outcomes []chan<- spec.InstanceState
	// resignedActive is set while a failover that found this router active has no outcome.
	resignedActive bool

	state atomic.Pointer[spec.VRRPInstanceState]
	// following is set while repeated adverts of the active router change nothing.
	following atomic.Bool
	desired   atomic.Pointer[desired]
	failure   atomic.Pointer[failure]
	sent      atomic.Uint64
	unsent    atomic.Uint64
	// heardPseudoHeader has the form of checksum in the last advert that was accepted.
	heardPseudoHeader atomic.Bool
	received          atomic.Uint64
	becameActive      atomic.Uint64
	unplannedMoves    unplannedMoves
	drops             dropCounts
	mismatches        mismatchCounts
	droppedRival      droppedRival
	restoredAddresses atomic.Uint64 // missing addresses that were restored
	evictedAddresses  atomic.Uint64 // addresses that were on an interface while not active, and were removed
	// elected is when the router last became active, or received an advert from another active one.
	elected atomic.Int64
	// recalled is set during a term that began although a Failover was in effect, until EndFailover.
	recalled atomic.Bool
	// preemptingSince is when the state machine began to need a permit, or 0.
	preemptingSince atomic.Int64
	// repeater sends adverts while the router is suspended.
	repeater       advertRepeater
	authentication authentication
	// ignoresLink is set with track_primary_interface = false.
	ignoresLink atomic.Bool
	// lastAdvert is the time of the last advert, or 0 while not active. It outlives the process.
	lastAdvert *atomic.Int64
}

// failure keeps a router in fault for a while although its interface is up.
type failure struct {
	err   error
	until time.Time
}

// addressFailureBackoff is how long a router stays in fault if its addresses could not be added to the interface. Another
// router serves meanwhile.
const addressFailureBackoff = 10 * time.Second

func newVirtualRouter(
	name string,
	v spec.VRRPInstance,
	log *slog.Logger,
	onFailure func(*virtualRouter, error),
	lastAdvert *atomic.Int64,
) *virtualRouter {
	params := election.Parameters{Version: uint8(v.Version), Priority: uint8(v.Priority), Interval: v.AdvertisementInterval.Std()}
	r := &virtualRouter{
		iface:            v.Interface,
		family:           v.Family(),
		vrid:             uint8(v.VirtualRouterID),
		onAddressFailure: onFailure,
		machine:          election.NewMachine(params),
		limit:            rateLimit{},
		lastAdvert:       lastAdvert,
	}

	r.setName(name, log)
	r.desired.Store(&desired{
		addresses: placeVIPs(v),
		virtual:   virtualLinkName(v),
		routes:    v.Routes(),
		rules:     v.Rules(),
		garp:      v.GARP,
		move:      r.moveWith(netip.Addr{}),
	})
	r.updateState()
	return r
}

// step passes an event to the state machine, carries out the actions, and then lets the sync group follow. Adverts are
// sent here; everything else is left to other goroutines.
func (r *virtualRouter) step(l *eventLoop, now time.Duration, ev election.Event) {
	r.stepMachine(l, now, ev)
	l.stepSyncGroup(r, now)
}

// stepMachine is step without the sync group.
func (r *virtualRouter) stepMachine(l *eventLoop, now time.Duration, ev election.Event) {
	r.lastPeer.observe(now, ev)

	actions := r.machine.Step(now, r.markPlanned(now, ev))
	if r.machine.SilentFor() > 0 {
		r.resigning = "" // no Yield is the cause
	}

	for _, action := range actions {
		switch action := action.(type) {
		case election.SendAdvert:
			r.advertise(l, now, action.Priority, actions)
			if action.Priority == packet.PriorityStop {
				r.stopAnnouncing(l)
			}
		case election.Acquire:
			r.acquireAddresses(l, now)
		case election.Announce:
			r.announce(l)
		case election.Release:
			r.releaseAddresses(l)
		case election.ReleaseAfterTakeover:
			r.releaseAfterTakeover(l, now)
		}
	}

	r.publishStep(l, now, ev)
	r.noteStanding(l)
	r.reportFailoverOutcome()
}

// send sends an advert to the multicast group, or to every unicast peer.
func (r *virtualRouter) send(l *eventLoop, priority uint8) { r.sendFrom(l, r.groupPort(), priority) }

func (r *virtualRouter) sendFrom(l *eventLoop, groupPort *port, priority uint8) {
	if !r.canSend() {
		return
	}

	advert := r.advert(priority)
	if len(r.transport.peers) == 0 {
		r.sendTo(l, groupPort.conn, packet.MulticastGroup(r.transport.family), advert)
	}
	for _, peer := range r.transport.peers {
		r.sendTo(l, r.port.conn, peer, advert)
	}
}

// canSend reports whether the router has a port and a source address.
func (r *virtualRouter) canSend() bool {
	return r.port != nil && r.machine.Parameters().Primary.IsValid()
}

// groupPort is the port that adverts to the multicast group leave from.
func (r *virtualRouter) groupPort() *port {
	if r.virtualPort != nil {
		return r.virtualPort
	}
	return r.port
}

// advert builds an advert with the given priority.
func (r *virtualRouter) advert(priority uint8) packet.Packet {
	p := r.machine.Parameters()
	return packet.Packet{
		Version:         p.Version,
		VirtualRouterID: r.vrid,
		Priority:        priority,
		Interval:        p.Interval,
		Addresses:       r.addresses,
		Authentication:  r.transport.authentication,
	}
}

// encodeAdvert returns the datagram of an advert, signed if so configured. It overwrites the buffer.
func (r *virtualRouter) encodeAdvert(buffer []byte, destination netip.Addr, advert packet.Packet) []byte {
	source := r.machine.Parameters().Primary
	checksum := r.transport.checksum
	if r.transport.followsChecksum && r.heardPseudoHeader.Load() {
		checksum = packet.ChecksumPseudoHeader
	}

	datagram := packet.AppendDatagram(buffer[:0], source, destination, r.transport.ttl, advert, checksum)
	return r.authentication.sign(datagram, source, r.transport.timeWindow)
}

func (r *virtualRouter) sendTo(l *eventLoop, conn Conn, destination netip.Addr, advert packet.Packet) {
	l.out = r.encodeAdvert(l.out, destination, advert)
	if err := conn.Send(l.out); err != nil {
		r.unsent.Add(1)
		if r.limit.allow("send", l.now) {
			l.log(logEntry{
				log:     r.log(),
				level:   slog.LevelWarn,
				message: "unable to send an advert",
				attrs:   []slog.Attr{slog.Any("error", err)},
			})
		}
		return
	}

	r.sent.Add(1)

	// After priority 0 another router takes over, so the next process must not resume as active.
	if advert.Priority == packet.PriorityStop {
		r.lastAdvert.Store(0)
	} else {
		r.lastAdvert.Store(int64(l.now))
	}
}

// apply changes the configuration.
func (r *virtualRouter) apply(l *eventLoop, now time.Duration, in instanceInput) {
	if r.changesAdverts(in) {
		r.mismatches.clearWarnings()
		r.noteNewAdverts(now, in.params.Interval)
		r.onDoubt()
	}
	readvertises := r.machine.Parameters().Interval != in.params.Interval || !slices.Equal(r.addresses, addrs(in.addresses))

	if r.machine.State() == spec.InstanceFault && r.changesReception(in) {
		r.machine.Step(now, election.Relisten{}) // a router in fault has no actions
	}

	r.addresses = addrs(in.addresses)
	r.transport = in.transport
	r.authentication.configure(in)
	r.ignoresLink.Store(in.ignoresLink)

	r.listenerState = r.moveListener(r.port, in.port, r.listenerState, in.params)
	r.virtualListenerState = r.moveListener(r.virtualPort, in.virtualPort, r.virtualListenerState, in.params)
	r.port, r.virtualPort = in.port, in.virtualPort

	r.configureAddresses(l, &in)

	// Neighbors keep sending to an interface's previous MAC until the addresses are announced again.
	if w := r.desired.Load(); w.active && !w.quiet && r.hasNewMAC(in.interfaces) {
		r.announce(l)
	}

	r.interfaces = in.interfaces
	r.electionVIPs = in.electionVIPs
	r.fault = in.fault
	r.unchecked = in.unchecked != ""
	r.hold = in.hold
	r.hookTimeout = in.hookTimeout
	r.groupSize = in.groupSize
	l.groups.move(r, in.group)

	r.beginLastResort(l, in.replacedFault)
	defer r.endLastResort(l, in.replacedFault)

	r.step(l, now, election.Configure{Parameters: in.params})
	if readvertises && r.machine.State() == spec.InstanceActive {
		r.step(l, now, election.Readvertise{})
	}
	l.updateBatchPause()

	// Neither event has an effect if it is repeated, so the previous input does not matter.
	if in.fault != "" {
		r.step(l, now, election.Fault{})
	} else {
		r.join(l, now)
	}
}

// join enters the election, unless the router is in it.
func (r *virtualRouter) join(l *eventLoop, now time.Duration) {
	returns := r.established && r.machine.State() != spec.InstanceBackup
	r.established = true

	r.step(l, now, election.Startup{})
	if returns && r.machine.State() == spec.InstanceBackup {
		r.step(l, now, election.Rejoin{})
	}
}

// hasNewMAC reports whether the MAC of one of the interfaces has changed.
func (r *virtualRouter) hasNewMAC(interfaces map[interfaceFamily]monitoredInterface) bool {
	for on, is := range interfaces {
		if was := r.interfaces[on]; was.hardware != "" && was.hardware != is.hardware {
			return true
		}
	}
	return false
}

// changesAdverts reports whether the new configuration changes what other routers' adverts are compared with.
func (r *virtualRouter) changesAdverts(in instanceInput) bool {
	was := r.machine.Parameters()
	sameHeader := was.Version == in.params.Version && was.Interval == in.params.Interval
	return !sameHeader || !slices.Equal(r.addresses, addrs(in.addresses)) || !r.transport.equal(&in.transport)
}

// changesReception reports whether the new configuration may accept adverts that have not reached the router so far.
func (r *virtualRouter) changesReception(in instanceInput) bool {
	return r.changesAdverts(in) || r.port != in.port || r.machine.Parameters().Primary != in.params.Primary
}

// moveListener moves the router from one port to another; both may be nil. The listener state stays if the port does.
// Another router may have taken the VRID on the old port.
func (r *virtualRouter) moveListener(from, to *port, state *listenerState, own election.Parameters) *listenerState {
	if from != to {
		state = &listenerState{limit: rateLimit{}}
		if from != nil && from.routers[r.vrid] == r {
			delete(from.routers, r.vrid)
			from.listeners[r.vrid].Store(nil)
		}
		if to != nil {
			to.routers[r.vrid] = r
		}
	}

	if to != nil {
		to.listeners[r.vrid].Store(&listener{
			router:        r,
			own:           own,
			transport:     r.transport,
			addresses:     r.addresses,
			keys:          auth.NewKeys(r.transport.hmac),
			listenerState: state,
		})
	}
	return state
}

// resumeAfterKill makes the router resume as active if an earlier process was active and sent its last advert so recently
// that no other router has taken over. It is called before the router is shared with other goroutines.
func (r *virtualRouter) resumeAfterKill(now time.Duration) {
	last := time.Duration(r.lastAdvert.Load())
	p := r.machine.Parameters()
	activeInThisBoot := last != 0 && last <= now
	if !activeInThisBoot || now-last >= p.ActiveDownInterval(p.Interval) {
		r.lastAdvert.Store(0)
		return
	}

	r.machine.Step(now, election.Resume{})
	w := *r.desired.Load()
	w.active = true
	r.desired.Store(&w)
	r.log().Info("staying active: its last advert is recent enough", "ago", now-last)
}

// deadline returns the state machine's deadline. A timeout is deferred while unread datagrams could still cancel it.
func (r *virtualRouter) deadline(now time.Duration) (_ time.Duration, pending bool) {
	for _, p := range [...]*port{r.port, r.virtualPort} {
		if p != nil && p.silenceUncertain && r.actsOnSilence(now) {
			return 0, false
		}
	}
	return r.machine.Deadline()
}

// actsOnSilence reports whether the state machine's deadline has passed and it would act because no advert came. An active
// router that is on time only sends.
func (r *virtualRouter) actsOnSilence(now time.Duration) bool {
	deadline, pending := r.machine.Deadline()
	if !pending || deadline > now {
		return false
	}
	return r.machine.State() != spec.InstanceActive || now-deadline > r.machine.Parameters().Interval
}
