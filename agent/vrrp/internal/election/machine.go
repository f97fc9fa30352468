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
// There is at most one deadline. It is a value rather than a running timer, so a deadline that was moved cannot fire.
type Machine struct {
	params Parameters
	state  spec.InstanceState

	// activeInterval is Active_Adver_Interval, the interval of the active router.
	activeInterval time.Duration
	activeRouter   netip.Addr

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

	actions []Action
}

// NewMachine returns a Machine in the initialize state.
func NewMachine(p Parameters) *Machine {
	return &Machine{params: p, state: spec.InstanceInitialize, activeInterval: p.Interval}
}

// Step handles an event and returns the actions. The result is valid until the next Step.
func (m *Machine) Step(now time.Duration, ev Event) []Action {
	m.actions = m.actions[:0]
	if m.wasSuspended(now) {
		// Another router has taken over meanwhile, so any event finds a backup. The kernel may have kept responding to ARP
		// for the VIPs. Priority 0 makes the other router announce them again, and does not preempt it.
		if m.state == spec.InstanceActive {
			m.send(packet.PriorityStop)
		}
		m.toBackup(now, m.activeInterval)
	}
	switch ev := ev.(type) {
	case Startup:
		m.startup(now)
	case Resume:
		m.hasAddresses, m.resuming = true, true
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
		if m.state == spec.InstanceActive {
			m.send(packet.PriorityStop)
			m.releaseAfterTakeover()
			m.toBackup(now, m.params.Interval)
		}
	case Fault:
		if m.state != spec.InstanceFault {
			m.leaveElection(spec.InstanceFault)
		}
	case Timer:
		m.timer(now)
	case Configure:
		m.configure(now, ev.Parameters)
	case Advert:
		m.advert(now, ev)
	case Permit:
		m.preemption.Permitted = ev.Granted && m.preemption.Begun
	}
	m.resumePreemption(now)
	return m.actions
}

// wasSuspended reports whether the deadline passed longer ago than Active_Down_Interval. Load does not explain that: the
// process or the host was stopped, and the others have elected another router.
func (m *Machine) wasSuspended(now time.Duration) bool {
	if !m.pending || m.state == spec.InstanceInitialize && !m.failingOver {
		return false
	}
	return now-m.deadline > m.params.ActiveDownInterval(m.activeInterval)
}

// startup implements §6.4.1.
func (m *Machine) startup(now time.Duration) {
	if m.state == spec.InstanceActive || m.state == spec.InstanceBackup || m.failingOver {
		return
	}
	owns := m.params.Priority == packet.PriorityOwner && !m.failedOver
	if m.resuming || owns && !m.heldBack() {
		m.toActive(now)
		return
	}
	m.activeRouter, m.lowerSeen, m.rival = netip.Addr{}, false, Rival{}
	m.toBackup(now, m.params.Interval)
	m.ready = owns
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
		if m.postpone(now) {
			return
		}
		if m.heldBack() || m.Unheard() {
			m.ready, m.following = !m.Unheard(), false
			m.deadline = now + m.params.ActiveDownInterval(m.activeInterval)
			return
		}
		m.toActive(now)
	case spec.InstanceActive:
		m.send(m.params.Priority)
		// Based on the last deadline, so that delays do not add up.
		if m.deadline += m.params.Interval; m.deadline <= now {
			m.deadline = now + m.params.Interval
		}
	default: // after a graceful shutdown or failover that no other router followed
		if m.failingOver {
			m.toActive(now)
			return
		}
		m.pending = false
		m.release()
	}
}

func (m *Machine) advert(now time.Duration, a Advert) {
	m.advertSeen = true
	switch m.state {
	case spec.InstanceBackup:
		m.advertInBackup(now, a)
	case spec.InstanceActive:
		m.advertInActive(now, a)
	case spec.InstanceInitialize:
		if m.pending && a.Priority != packet.PriorityStop { // the successor of a graceful shutdown or failover
			if m.failingOver {
				m.follow(now, a)
				return
			}
			m.activeRouter = a.Source
			m.pending = false
			m.releaseAfterTakeover()
		}
	}
}

// advertInBackup implements §6.4.2.
func (m *Machine) advertInBackup(now time.Duration, a Advert) {
	dropped := m.rival.Source == a.Source && a.Priority < m.rival.Priority
	m.rival.observe(a)
	switch {
	case a.Priority == packet.PriorityStop:
		m.following, m.preemption, m.rival = false, Preemption{}, Rival{}
		p := m.params
		if now < m.defersUntil {
			p.Priority = 1
		}
		m.deadline = now + p.SkewTime(m.activeInterval)
	case a.Priority >= m.params.Priority:
		m.lowerSeen, m.rival.Highest = false, a.Priority // a drop that moved nothing excuses no later preemption
		m.follow(now, a)
	case m.toleratesLowerPriority(now):
		m.follow(now, a)
		m.following = m.failedOver || !m.params.Preempt
	default:
		m.discard(now, a)
		if dropped && m.params.FastPreempt {
			m.deadline = min(m.deadline, now+m.params.fastSkewTime(a.Interval))
		}
	}
}

// follow accepts the sender as the active router.
func (m *Machine) follow(now time.Duration, a Advert) {
	m.activeRouter = a.Source
	m.releaseAfterTakeover()
	m.toBackup(now, a.Interval)
	m.following = true
}

// toleratesLowerPriority reports whether an active router of lower priority may stay active. An owner always preempts
// it (§6.1), except after a Failover.
func (m *Machine) toleratesLowerPriority(now time.Duration) bool {
	if m.failedOver || m.params.Hold {
		return true
	}
	if m.params.Priority == packet.PriorityOwner {
		return false
	}
	if !m.lowerSeen {
		m.lowerSeen, m.lowerSince = true, now
	}
	return !m.params.Preempt || now-m.lowerSince < m.params.PreemptDelay
}

// advertInActive implements §6.4.3. Addresses are compared as unsigned numbers in network order.
//
// The sender is or was active at the same time, for example during a network partition. Neighbors may have learned the
// addresses from the router that yields, so the one that stays active announces them again.
func (m *Machine) advertInActive(now time.Duration, a Advert) {
	switch {
	case a.Priority == packet.PriorityStop:
		m.sendExtraAdvert(now)
		m.announceAgain(now)
	case a.Priority > m.params.Priority:
		m.yieldTo(now, a)
	case a.Priority == m.params.Priority && m.params.Primary.Less(a.Source):
		if m.losesTie(now) {
			m.yieldTo(now, a)
		}
	case m.params.Version == packet.Version2: // no advert is sent (RFC 3768 §6.4.3)
		m.announceAgain(now)
	default:
		m.sendExtraAdvert(now)
		m.announceAgain(now)
	}
}

// yieldTo makes the router a backup of the sender. It sends a last advert first: if the other router has not received any
// of ours, it does not know that it has to announce the addresses again.
func (m *Machine) yieldTo(now time.Duration, a Advert) {
	m.send(m.params.Priority) // even if one was just sent, because no later one follows
	m.follow(now, a)
}

// losesTie reports whether a router of equal priority and greater address has been active for TieDelay.
func (m *Machine) losesTie(now time.Duration) bool {
	if !m.tied || now-m.tieLastSeen > m.params.ActiveDownInterval(m.params.Interval) {
		m.tied, m.tiedAt = true, now
	}
	m.tieLastSeen = now
	return now-m.tiedAt >= m.params.TieDelay
}

// sendExtraAdvert sends an unscheduled advert, at most once per interval. A burst of adverts gets one response, and the
// next regular advert covers the rest.
func (m *Machine) sendExtraAdvert(now time.Duration) {
	if now < m.nextExtraAdvert {
		return
	}
	m.nextExtraAdvert = now + m.params.Interval
	m.send(m.params.Priority)
	m.deadline = now + m.params.Interval
}

// announceGap is the minimum time between two announcements that other routers' adverts cause.
const announceGap = 100 * time.Millisecond

// announceAgain announces the addresses now, or at the end of announceGap. It must not skip the last advert of a router
// that yields: until then neighbors may have learned the addresses from there.
func (m *Machine) announceAgain(now time.Duration) {
	if m.announcementDue = now < m.nextAnnouncement; m.announcementDue {
		return
	}
	m.nextAnnouncement = now + announceGap
	m.actions = append(m.actions, Announce{})
}

// toActive sends the advert before anything else, because that is what keeps other routers from taking over.
func (m *Machine) toActive(now time.Duration) {
	m.state, m.resuming, m.lowerSeen, m.failingOver, m.failedOver = spec.InstanceActive, false, false, false, false
	m.activeRouter, m.activeInterval, m.rival, m.defersUntil = m.params.Primary, m.params.Interval, Rival{}, 0
	m.deadline, m.pending = now+m.params.Interval, true
	m.nextExtraAdvert, m.nextAnnouncement, m.announcementDue, m.tied = now, now+announceGap, false, false
	m.send(m.params.Priority)
	if m.hasAddresses { // no other router has taken over
		m.actions = append(m.actions, Announce{})
		return
	}
	m.hasAddresses = true
	m.actions = append(m.actions, Acquire{})
}

func (m *Machine) toBackup(now time.Duration, activeInterval time.Duration) {
	m.release()
	if m.state == spec.InstanceActive && m.activeRouter == m.params.Primary {
		m.activeRouter = netip.Addr{}
	}
	m.state, m.failingOver = spec.InstanceBackup, false
	m.ready, m.following, m.preemption = false, false, Preemption{}
	m.activeInterval = activeInterval
	m.deadline, m.pending = now+m.params.ActiveDownInterval(activeInterval), true
}

// leaveElection goes to initialize or fault. Only an active router sends priority 0 (§6.4.2, §6.4.3).
func (m *Machine) leaveElection(state spec.InstanceState) {
	if m.state == spec.InstanceActive {
		m.send(packet.PriorityStop)
	}
	m.release()
	m.resuming = false
	m.state = state
	m.pending, m.failingOver = false, false
	m.activeRouter = netip.Addr{}
}

// maxShutdownWait bounds how long GracefulShutdown keeps the addresses. With long intervals successorTimeout exceeds a
// service manager's stop timeout.
const maxShutdownWait = 5 * time.Second

func (m *Machine) gracefulShutdown(now time.Duration) {
	switch {
	case m.failingOver: // priority 0 was sent already
		m.failingOver = false
		m.deadline = min(m.deadline, now+maxShutdownWait)
	case m.state != spec.InstanceActive:
		m.leaveElection(spec.InstanceInitialize)
	default:
		m.awaitSuccessor(now, min(successorTimeout(m.params.Interval), maxShutdownWait))
	}
}

func (m *Machine) failover(now time.Duration) {
	m.failedOver = true
	m.resign(now)
}

// deferral is longer than a successor takes to find that it has to yield too.
const deferral = 2 * time.Minute

func (m *Machine) resign(now time.Duration) {
	if m.state == spec.InstanceActive {
		m.failingOver = true
		m.awaitSuccessor(now, successorTimeout(m.params.Interval))
	}
}

func (m *Machine) awaitSuccessor(now, atMost time.Duration) {
	m.send(packet.PriorityStop)
	m.state = spec.InstanceInitialize
	m.activeRouter = netip.Addr{}
	m.deadline = now + atMost
}

func (m *Machine) configure(now time.Duration, p Parameters) {
	old := m.params
	m.params = p
	switch m.state {
	case spec.InstanceBackup:
		before := old.ActiveDownInterval(m.activeInterval)
		if !m.activeRouter.IsValid() {
			m.activeInterval = p.Interval // no active router has set another one
		}
		m.deadline += p.ActiveDownInterval(m.activeInterval) - before
		if old.Unheard && !p.Unheard && !m.advertSeen {
			m.deadline = now + p.ActiveDownInterval(m.activeInterval) // only now could an advert arrive
		}
		if p.Priority > old.Priority && !m.preemption.Begun {
			m.rival.Highest = 0 // this router's gain causes the next preemption, whatever the other has just lost
		}
		failsHereToo := p.FastPreempt && p.Priority <= m.rival.Priority
		if m.preemption.Begun && (failsHereToo || old.Preempt && !p.Preempt && p.Priority != packet.PriorityOwner) {
			m.ready, m.deadline, m.preemption = false, m.preemption.RivalDown.Std(), Preemption{}
		}
		if m.ready && !m.heldBack() { // only Hold or Grouped kept it from being active
			m.deadline = now
		}
	case spec.InstanceActive:
		m.activeRouter, m.activeInterval = p.Primary, p.Interval
		// Other routers expect the next advert after the old interval, so a longer one starts with that advert. A shorter
		// one starts immediately.
		m.deadline = min(m.deadline, now+p.Interval)
		if p.FastPreempt && p.Priority < old.Priority {
			m.deadline = min(m.deadline, now)
		}
	}
}

// heldBack reports whether the router may not become active by itself.
func (m *Machine) heldBack() bool { return m.params.Hold || m.params.Grouped }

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
	if m.announcementDue && m.state == spec.InstanceActive {
		return min(m.deadline, m.nextAnnouncement), m.pending
	}
	return m.deadline, m.pending
}

// Repeats reports whether the router sends the same advert again at its deadline, and does nothing else.
func (m *Machine) Repeats() bool {
	return m.state == spec.InstanceActive && m.pending && !m.announcementDue
}

// Repeated records that the caller has sent all adverts before next, in place of Timer events.
func (m *Machine) Repeated(next time.Duration) { m.deadline = next }
