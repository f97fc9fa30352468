package election

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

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
	m.vacancy = vacancy{}

	m.activeInterval = activeInterval
	m.deadline = now + m.params.ActiveDownInterval(activeInterval)
	m.pending = true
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

// advertInBackup implements §6.4.2.
func (m *Machine) advertInBackup(now time.Duration, a Advert) {
	priorityDropped := m.rival.Source == a.Source && a.Priority < m.rival.Priority
	m.rival.observe(a)

	if a.Priority == packet.PriorityStop {
		m.noteResignation(now, a)
	} else {
		m.noteActive(a)
	}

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
			m.noteDrop(now, a)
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
	staysAway := m.failedOver && !m.rivalIsUnfit()
	if staysAway || m.params.Hold {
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

	// A local tracker has recovered, so the router no longer has to let the others go first. If all of them kept doing that,
	// the one with the highest priority would succeed each yield, fit or not.
	if p.FastPreempt && p.Priority > old.Priority {
		m.defersUntil = 0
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

// heldBack reports whether the router may not become active by itself.
func (m *Machine) heldBack() bool { return m.params.Hold || m.params.Grouped }
