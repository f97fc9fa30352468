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
//	active            -> initialize  Failover, Yield or GracefulShutdown; the router awaits a successor
//	any               -> initialize  Shutdown
//	any               -> fault       Fault
//
// A router that awaits a successor is in initialize, but still has a deadline and the addresses. After Failover or Yield,
// it becomes backup at the successor's first advert, or active again at the deadline. After GracefulShutdown, it releases
// the addresses in both cases.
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
	// A router that is shutting down must not rejoin the election as a backup.
	shuttingDown := m.state == spec.InstanceInitialize && !m.failingOver
	if !m.pending || shuttingDown {
		return false
	}

	return now-m.deadline > m.params.ActiveDownInterval(m.activeInterval)
}

// startup implements §6.4.1.
func (m *Machine) startup(now time.Duration) {
	inElection := m.state == spec.InstanceActive || m.state == spec.InstanceBackup
	if inElection || m.failingOver {
		return
	}

	// An owner does not wait for adverts, unless a Failover has moved its addresses away.
	claimsAsOwner := m.params.isOwner() && !m.failedOver
	startsActive := claimsAsOwner && !m.heldBack()
	if m.resuming || startsActive {
		m.toActive(now)
		return
	}

	m.activeRouter = netip.Addr{}
	m.lowerSeen = false
	m.rival = Rival{}
	m.toBackup(now, m.params.Interval)

	// An owner that is held back becomes active as soon as it is allowed to.
	m.ready = claimsAsOwner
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

// timerInBackup handles the expiry of Active_Down_Timer (§6.4.2).
func (m *Machine) timerInBackup(now time.Duration) {
	if m.lacksPermit(now) {
		m.postponePreemption()
		return
	}

	if m.heldBack() || m.Unheard() {
		// Silence proves nothing while the switch port may not be forwarding, so it does not make the router ready.
		m.ready = !m.Unheard()
		m.following = false
		m.deadline = now + m.params.ActiveDownInterval(m.activeInterval)
		return
	}

	m.toActive(now)
}

// timerInActive handles the expiry of Adver_Timer (§6.4.3).
func (m *Machine) timerInActive(now time.Duration) {
	m.send(m.params.Priority)

	// The next deadline is based on the last one, so that delays do not add up. Missed adverts are not sent afterward.
	m.deadline += m.params.Interval
	if m.deadline <= now {
		m.deadline = now + m.params.Interval
	}
}

// giveUpOnSuccessor ends a failover or graceful shutdown after which no other router has taken over.
func (m *Machine) giveUpOnSuccessor(now time.Duration) {
	if m.failingOver {
		m.toActive(now)
		return
	}

	m.pending = false
	m.release()
}

func (m *Machine) advert(now time.Duration, a Advert) {
	m.advertSeen = true

	switch m.state {
	case spec.InstanceBackup:
		m.advertInBackup(now, a)
	case spec.InstanceActive:
		m.advertInActive(now, a)
	case spec.InstanceInitialize:
		awaitsSuccessor := m.pending
		if awaitsSuccessor && a.Priority != packet.PriorityStop {
			m.acceptSuccessor(now, a)
		}
	}
}

// acceptSuccessor ends a failover or graceful shutdown, because the sender has taken over.
func (m *Machine) acceptSuccessor(now time.Duration, a Advert) {
	if m.failingOver {
		m.follow(now, a)
		return
	}

	m.activeRouter = a.Source
	m.pending = false
	m.releaseAfterTakeover()
}

// advertInBackup implements §6.4.2.
func (m *Machine) advertInBackup(now time.Duration, a Advert) {
	priorityDropped := m.rival.Source == a.Source && a.Priority < m.rival.Priority
	m.rival.observe(a)

	switch {
	case a.Priority == packet.PriorityStop:
		// The active router has resigned, so taking over is no longer a preemption.
		m.following = false
		m.preemption = Preemption{}
		m.rival = Rival{}
		m.deadline = now + m.successionDelay(now)

	case a.Priority >= m.params.Priority:
		// If the sender's priority has dropped, the drop was too small to move the addresses. Forget it, or it would exempt
		// a later preemption from the permit.
		m.rival.Highest = a.Priority
		m.lowerSeen = false
		m.follow(now, a)

	case m.toleratesLowerPriority(now):
		m.follow(now, a)

		// A hold or PreemptDelay only postpones the preemption, so it does not make the rest of a sync group yield.
		m.following = m.failedOver || !m.params.Preempt

	default:
		m.discard(now, a)

		// Only a drop shortens the wait. A router that has just returned waits as usual, which gives readiness time to decide.
		if priorityDropped && m.params.FastPreempt {
			m.deadline = min(m.deadline, now+m.params.fastSkewTime(a.Interval))
		}
	}
}

// successionDelay returns how long a backup waits after the active router has resigned. That is Skew_Time, but after a
// recent Yield it is that of the lowest priority, so that the other backups go first.
func (m *Machine) successionDelay(now time.Duration) time.Duration {
	p := m.params
	if now < m.defersUntil {
		p.Priority = lowestPriority
	}
	return p.SkewTime(m.activeInterval)
}

// follow accepts the sender as the active router.
func (m *Machine) follow(now time.Duration, a Advert) {
	m.activeRouter = a.Source
	m.releaseAfterTakeover()
	m.toBackup(now, a.Interval)
	m.following = true
}

// toleratesLowerPriority reports whether an active router of lower priority may stay active. An owner always preempts
// it (§6.1), except after a Failover or during a hold. The first advert that could be preempted starts PreemptDelay.
func (m *Machine) toleratesLowerPriority(now time.Duration) bool {
	if m.failedOver || m.params.Hold {
		return true
	}
	if m.params.isOwner() {
		return false
	}

	if !m.lowerSeen {
		m.lowerSeen = true
		m.lowerSince = now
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

	case m.params.Version == packet.Version2:
		// Version 2 does not respond to a lower priority with an advert (RFC 3768 §6.4.3).
		m.announceAgain(now)

	default:
		m.sendExtraAdvert(now)
		m.announceAgain(now)
	}
}

// yieldTo makes the router a backup of the sender. It sends a last advert first: if the other router has not received any
// of ours, it does not know that it has to announce the addresses again.
func (m *Machine) yieldTo(now time.Duration, a Advert) {
	// The rate limit of sendExtraAdvert does not apply, because no regular advert follows.
	m.send(m.params.Priority)
	m.follow(now, a)
}

// losesTie records an advert from a router of equal priority and greater address, and reports whether that router has
// been active for TieDelay.
func (m *Machine) losesTie(now time.Duration) bool {
	sameTie := m.tied && now-m.tieLastSeen <= m.params.ActiveDownInterval(m.params.Interval)
	if !sameTie {
		m.tied = true
		m.tiedAt = now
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
	m.announcementDue = now < m.nextAnnouncement
	if m.announcementDue {
		return
	}

	m.nextAnnouncement = now + announceGap
	m.actions = append(m.actions, Announce{})
}

// toActive sends the advert before anything else, because that is what keeps other routers from taking over.
func (m *Machine) toActive(now time.Duration) {
	m.state = spec.InstanceActive
	m.activeRouter = m.params.Primary
	m.activeInterval = m.params.Interval
	m.deadline = now + m.params.Interval
	m.pending = true

	// Nothing carries over from the previous election.
	m.resuming = false
	m.failingOver = false
	m.failedOver = false
	m.defersUntil = 0
	m.lowerSeen = false
	m.rival = Rival{}
	m.tied = false

	// The announcement below counts toward its rate limit, but the advert does not.
	m.nextExtraAdvert = now
	m.nextAnnouncement = now + announceGap
	m.announcementDue = false

	m.send(m.params.Priority)

	// The addresses are still in place after Resume, or if no successor has taken over.
	if m.hasAddresses {
		m.actions = append(m.actions, Announce{})
		return
	}
	m.hasAddresses = true
	m.actions = append(m.actions, Acquire{})
}

// toBackup enters the backup state or stays in it, and restarts Active_Down_Timer.
func (m *Machine) toBackup(now time.Duration, activeInterval time.Duration) {
	m.release()
	if m.state == spec.InstanceActive && m.activeRouter == m.params.Primary {
		m.activeRouter = netip.Addr{}
	}

	m.state = spec.InstanceBackup
	m.failingOver = false
	m.ready = false
	m.following = false
	m.preemption = Preemption{}

	m.activeInterval = activeInterval
	m.deadline = now + m.params.ActiveDownInterval(activeInterval)
	m.pending = true
}

// yieldWithGroup makes an active router a backup without waiting for a successor's advert.
func (m *Machine) yieldWithGroup(now time.Duration) {
	if m.state != spec.InstanceActive {
		return
	}

	m.send(packet.PriorityStop)
	m.releaseAfterTakeover()
	m.toBackup(now, m.params.Interval)
}

// leaveElection goes to initialize or fault. Only an active router sends priority 0 (§6.4.2, §6.4.3).
func (m *Machine) leaveElection(state spec.InstanceState) {
	if m.state == spec.InstanceActive {
		m.send(packet.PriorityStop)
	}

	m.release()

	m.resuming = false
	m.state = state
	m.pending = false
	m.failingOver = false
	m.activeRouter = netip.Addr{}
}

// maxShutdownWait bounds how long GracefulShutdown keeps the addresses. With long intervals successorTimeout exceeds a
// service manager's stop timeout.
const maxShutdownWait = 5 * time.Second

func (m *Machine) gracefulShutdown(now time.Duration) {
	switch {
	case m.failingOver:
		// Priority 0 was sent already. The wait continues, but the router no longer returns to the election.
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

// deferral is how long a router lets other backups go first after a Yield. It is longer than a successor takes to find
// that it has to yield too.
const deferral = 2 * time.Minute

// resign offers the active role to the other routers, and takes it back if none accepts.
func (m *Machine) resign(now time.Duration) {
	if m.state == spec.InstanceActive {
		m.failingOver = true
		m.awaitSuccessor(now, successorTimeout(m.params.Interval))
	}
}

// awaitSuccessor sends priority 0 but keeps the addresses, because packets need a director until a backup has taken over.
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
		m.reconfigureBackup(now, old)
	case spec.InstanceActive:
		m.reconfigureActive(now, old)
	}
}

// reconfigureBackup adjusts a backup's deadline and preemption after its parameters have changed from old.
func (m *Machine) reconfigureBackup(now time.Duration, old Parameters) {
	p := m.params

	// The timer keeps its start and changes only its length. The configured interval applies until an active router
	// advertises its own.
	oldTimeout := old.ActiveDownInterval(m.activeInterval)
	if !m.activeRouter.IsValid() {
		m.activeInterval = p.Interval
	}
	m.deadline += p.ActiveDownInterval(m.activeInterval) - oldTimeout

	// No advert could arrive before the switch port was forwarding, so the silence counts only from now.
	startedForwarding := old.Unheard && !p.Unheard
	if startedForwarding && !m.advertSeen {
		m.deadline = now + p.ActiveDownInterval(m.activeInterval)
	}

	// This router's gain causes the next preemption. It needs a permit, even if the rival's priority has just dropped.
	if p.Priority > old.Priority && !m.preemption.Begun {
		m.rival.Highest = 0
	}

	// A preemption ends if the tracker that failed on the rival fails here too, or if preemption is switched off. An owner
	// preempts regardless of that setting (§6.1).
	if m.preemption.Begun {
		failsHereToo := p.FastPreempt && p.Priority <= m.rival.Priority
		switchedOff := old.Preempt && !p.Preempt && !p.isOwner()
		if failsHereToo || switchedOff {
			m.cancelPreemption()
		}
	}

	// A ready router has already waited. Only Hold or Grouped kept it from becoming active.
	if m.ready && !m.heldBack() {
		m.deadline = now
	}
}

// reconfigureActive schedules an active router's next advert after its parameters have changed from old.
func (m *Machine) reconfigureActive(now time.Duration, old Parameters) {
	p := m.params
	m.activeRouter = p.Primary
	m.activeInterval = p.Interval

	// Other routers expect the next advert after the old interval, so a longer one starts with that advert. A shorter
	// one starts immediately.
	m.deadline = min(m.deadline, now+p.Interval)

	// A backup can preempt only after it has received the lower priority.
	if p.FastPreempt && p.Priority < old.Priority {
		m.deadline = min(m.deadline, now)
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
