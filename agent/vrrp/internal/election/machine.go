package election

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Machine is the state machine of one virtual router (RFC 9568 §6.4). It has no clock and no socket: each Step receives the
// time, from any clock that never steps, and returns the actions to execute.
//
// The states and their transitions are:
//
//	initialize, fault -> backup      Startup
//	initialize, fault -> active      Startup of an owner that is not held back, or after Resume
//	backup            -> active      the deadline, unless the router has to wait; GroupActivate
//	active            -> backup      an advert of a better router, GroupYield, or a suspension
//	active            -> initialize  Failover, Yield, GracefulShutdown or a pause; the router awaits a successor
//	any               -> initialize  Shutdown
//	any               -> fault       Fault
//
// A router that awaits a successor is in initialize, but still has a deadline and the addresses. After Failover or Yield,
// it becomes backup at the successor's first advert, or active again at the deadline. After GracefulShutdown, it releases
// the addresses in both cases.
//
// With Parameters.Listening, a router in fault keeps track of the adverts, and has a deadline only to notice a suspension.
//
// An active router always has the addresses, and a backup never does. Both always have a deadline. It is a value rather
// than a running timer, so a deadline that was moved cannot fire.
//
// A Machine is not safe for concurrent use.
type Machine struct {
	params Parameters
	state  spec.InstanceState

	// activeInterval is Active_Adver_Interval, the interval of the active router.
	activeInterval time.Duration
	activeRouter   netip.Addr

	// deadline is Adver_Timer in the active state, Active_Down_Timer in backup, and the end of the wait for a successor in
	// initialize. It is valid only if pending is set.
	deadline time.Duration
	pending  bool

	// failingOver is set while the router has resigned by Failover and keeps the addresses until another router is active.
	// If none takes over, it becomes active again.
	failingOver bool
	// failedOver disables preemption after a Failover.
	failedOver bool

	// defersUntil is when the effect of a Yield expires.
	defersUntil time.Duration
	// advertSeen is set once any advert has arrived.
	advertSeen bool
	// ready is set if only Hold or Grouped keeps a backup from becoming active.
	ready bool
	// following is set if the last advert came from a router that this one does not preempt.
	following bool

	// lowerSeen is set if a router of lower priority has been active since lowerSince.
	lowerSeen  bool
	lowerSince time.Duration

	preemption Preemption
	rival      Rival
	deafness   Deafness
	standoff   Standoff

	// A snapshot omits vacancy and silence, because no advert or verdict arrives during a handover.
	vacancy vacancy
	silence silence
	// It also omits pause, which lasts for a moment.
	pause pause

	// rejoinsFrom is when Rejoin has an effect again.
	rejoinsFrom time.Duration

	// tied is set if another active router has the same priority and a greater address. Its adverts came from tiedAt to
	// tieLastSeen.
	tied                bool
	tiedAt, tieLastSeen time.Duration

	// hasAddresses is set if the last action about the addresses was Acquire.
	hasAddresses bool
	// resuming is set if an earlier process was active, so that Startup enters the active state.
	resuming bool

	// nextExtraAdvert and nextAnnouncement are the earliest times of the next unscheduled advert and the next announcement.
	// announcementDue is set if an announcement is pending.
	nextExtraAdvert, nextAnnouncement time.Duration
	announcementDue                   bool

	// actions and silentFor are the results of the last Step.
	actions   []Action
	silentFor time.Duration
}

// NewMachine returns a Machine in the initialize state.
func NewMachine(p Parameters) *Machine {
	return &Machine{params: p, state: spec.InstanceInitialize, activeInterval: p.Interval}
}

// Step handles an event and returns the actions. The result is valid until the next Step.
func (m *Machine) Step(now time.Duration, ev Event) []Action {
	m.actions = m.actions[:0]

	m.noticePause(now, ev)
	m.listen(now)

	switch ev := ev.(type) {
	case Startup:
		m.startup(now)
	case Rejoin:
		m.rejoin(now)
	case Resume:
		m.hasAddresses = true
		m.resuming = true
	case Shutdown:
		m.leaveElection(spec.InstanceInitialize)
	case GracefulShutdown:
		m.gracefulShutdown(now)
	case Failover:
		m.failover(now)
	case Yield:
		m.defersUntil = now + deferral
		m.resign(now)
	case EndFailover:
		m.failedOver = false
	case GroupActivate:
		if m.Ready() {
			m.toActive(now)
		}
	case GroupYield:
		m.yieldWithGroup(now)
	case Fault:
		m.toFault(now)
	case Reconnected:
		m.reconnected(now)
	case Timer:
		m.timer(now)
	case Configure:
		m.configure(now, ev.Parameters)
	case Readvertise:
		m.readvertise(now)
	case Advert:
		m.advert(now, ev)
	case PlannedAdvert:
		m.rival.excuseDrop(ev.Advert)
		m.advert(now, ev.Advert)
	case Permit:
		m.preemption.Permitted = ev.Granted && m.preemption.Begun
		m.preemption.Vetoed = false
	case Veto:
		m.preemption.Permitted = false
		m.preemption.Vetoed = m.preemption.Begun
	case Succeed:
		m.succeed(now, ev.Since)
	case GiveWay:
		m.giveWay(ev.Since)
	case Doubt:
		m.doubt(ev.Since)
	case Occupied:
		m.stayOut(now, ev)
	case Relisten:
		m.silence = silence{}
	}

	m.listen(now) // the event may have changed the state or the parameters
	m.resumePreemption(now)
	return m.actions
}

// startup implements §6.4.1.
func (m *Machine) startup(now time.Duration) {
	inElection := m.state == spec.InstanceActive || m.state == spec.InstanceBackup
	if inElection || m.failingOver {
		return
	}

	// An owner does not wait for adverts, unless a Failover has moved its addresses away.
	startsAsOwner := m.params.isOwner() && !m.failedOver
	startsActive := startsAsOwner && !m.heldBack()
	if m.resuming || startsActive {
		m.toActive(now)
		return
	}

	m.activeRouter = netip.Addr{}
	m.lowerSeen = false
	m.rival = Rival{}
	m.toBackup(now, m.params.Interval)
	m.creditSilence(now)

	// An owner that is held back becomes active as soon as it is allowed to.
	m.ready = startsAsOwner
}

func (m *Machine) timer(now time.Duration) {
	if m.state == spec.InstanceActive && m.announcementDue {
		m.announceAgain(now)
	}
	if !m.pending || now < m.deadline {
		return
	}

	switch m.state {
	case spec.InstanceBackup:
		m.timerInBackup(now)
	case spec.InstanceActive:
		m.timerInActive(now)
	default:
		m.giveUpOnSuccessor(now)
	}
}

func (m *Machine) advert(now time.Duration, a Advert) {
	m.advertSeen = true

	switch m.state {
	case spec.InstanceBackup:
		m.advertInBackup(now, a)
	case spec.InstanceActive:
		m.advertInActive(now, a)
	case spec.InstanceFault:
		m.advertInFault(now, a)
	case spec.InstanceInitialize:
		awaitsSuccessor := m.pending
		if awaitsSuccessor && a.Priority != packet.PriorityStop {
			m.acceptSuccessor(now, a)
		}
	}
}

func (m *Machine) configure(now time.Duration, p Parameters) {
	old := m.params
	m.params = p

	switch m.state {
	case spec.InstanceBackup:
		m.reconfigureBackup(now, old)
	case spec.InstanceActive:
		m.reconfigureActive(now, old)
	}
}

func (m *Machine) send(priority uint8) {
	m.actions = append(m.actions, SendAdvert{Priority: priority})
}

func (m *Machine) releaseAfterTakeover() {
	if m.hasAddresses {
		m.hasAddresses = false
		m.actions = append(m.actions, ReleaseAfterTakeover{})
	}
}

func (m *Machine) release() {
	if m.hasAddresses {
		m.hasAddresses = false
		m.actions = append(m.actions, Release{})
	}
}

// State returns the current state.
func (m *Machine) State() spec.InstanceState { return m.state }

// Parameters returns the current parameters.
func (m *Machine) Parameters() Parameters { return m.params }

// ActiveRouter returns the address of the active router, or the zero Addr if it is unknown.
func (m *Machine) ActiveRouter() netip.Addr { return m.activeRouter }

// FailingOver reports whether a Failover waits for another router to take over.
func (m *Machine) FailingOver() bool { return m.failingOver }

// FailedOver reports whether a Failover keeps the router from preempting.
func (m *Machine) FailedOver() bool { return m.failedOver }

// Ready reports whether only the sync group keeps a backup from becoming active.
func (m *Machine) Ready() bool {
	return m.state == spec.InstanceBackup && m.ready && !m.params.Hold
}

// Unheard reports whether a backup waits for a sign that its switch port forwards.
func (m *Machine) Unheard() bool { return m.params.Unheard && !m.advertSeen }

// Following reports whether a backup accepts the active router and does not preempt it.
func (m *Machine) Following() bool { return m.state == spec.InstanceBackup && m.following }

// Deadline returns the time of the next Timer event, if there is to be one.
func (m *Machine) Deadline() (time.Duration, bool) {
	if m.silence.listening {
		return m.silence.nextStep(), true
	}
	if m.announcementDue && m.state == spec.InstanceActive {
		return min(m.deadline, m.nextAnnouncement), m.pending
	}
	return m.deadline, m.pending
}

// Repeats reports whether the router sends the same advert again at its deadline, and does nothing else.
func (m *Machine) Repeats() bool {
	willAnnounce := m.announcementDue || m.standoff.owesAnnouncement()
	return m.state == spec.InstanceActive && m.pending && !willAnnounce && !m.isLastResort()
}

// Repeated records that the caller has sent all adverts before next, in place of Timer events.
func (m *Machine) Repeated(next time.Duration) { m.deadline = next }
