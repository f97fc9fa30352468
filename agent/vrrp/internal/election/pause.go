package election

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// pause is a silence after which a router cannot tell whether it has a successor. That depends on the backups' priorities. So it reads
// its queue until listensUntil, and then sends its advert. The zero value means that there is none.
type pause struct{ silence, listensUntil time.Duration }

const (
	// Every working backup has taken over after certainTakeover intervals.
	certainTakeover = 4
	// A router listens for a share of its interval, and at most for maxListening. A backup may take over meanwhile.
	listeningShare, maxListening = 8, 125 * time.Millisecond
)

// noticePause runs before each event, so that a router whose process or host was stopped does not act on what it knew before.
func (m *Machine) noticePause(now time.Duration, ev Event) {
	isActive := m.state == spec.InstanceActive
	silence := now - m.deadline + m.params.Interval
	m.silentFor = 0

	if isActive && m.leavesAfter(silence) {
		m.pause = pause{silence: silence, listensUntil: now + min(m.params.Interval/listeningShare, maxListening)}
		m.deadline = m.pause.listensUntil
	}

	switch isListening := isActive && now < m.pause.listensUntil; {
	case isListening && (showsSuccessor(ev) || m.pause.silence >= certainTakeover*m.params.Interval):
		// Priority 0 makes a successor respond and announce the VIPs again. Without one, the router never gives them up.
		m.silentFor, m.pause = m.pause.silence, pause{}
		m.resign(now)

	case m.wasSuspended(now):
		// Another router has taken over meanwhile, so any event finds a backup. The kernel may have kept responding to ARP
		// for the VIPs. Priority 0 makes the other router announce them again, and does not preempt it.
		if isActive {
			m.silentFor = silence
			m.send(packet.PriorityStop)
		}
		m.toBackup(now, m.activeInterval)
	}
}

func showsSuccessor(ev Event) bool {
	a, isAdvert := ev.(Advert)
	return isAdvert && a.Priority > lowestPriority // a deaf router sends that one
}

// leavesAfter reports whether an active router must look for a successor before it sends another advert. No backup of a lower
// priority takes over before this router's own Active_Down_Interval. An owner would return without a Permit anyway.
func (m *Machine) leavesAfter(silence time.Duration) bool {
	p := m.params
	mayHaveSuccessor := silence >= p.ActiveDownInterval(p.Interval)
	return p.LeavesAfterPause && mayHaveSuccessor && !p.isOwner() && !m.isLastResort()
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

// SilentFor returns for how long the router had sent no advert, if that has ended its active state in the last Step. Otherwise it is 0.
func (m *Machine) SilentFor() time.Duration { return m.silentFor }
