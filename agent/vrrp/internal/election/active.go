package election

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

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
	m.vacancy = vacancy{}
	m.tied = false
	m.standoff = Standoff{}
	m.deafness = Deafness{}

	// The announcement below counts toward its rate limit, but the advert does not.
	m.nextExtraAdvert = now
	m.nextAnnouncement = now + announceGap
	m.announcementDue = false

	if m.params.Deaf {
		m.toLastResort(now)
		return
	}

	m.send(m.params.Priority)

	// The addresses are still in place after Resume, or if no successor has taken over.
	if m.hasAddresses {
		m.actions = append(m.actions, Announce{})
		return
	}
	m.hasAddresses = true
	m.actions = append(m.actions, Acquire{})
}

// timerInActive handles the expiry of Adver_Timer (§6.4.3).
func (m *Machine) timerInActive(now time.Duration) {
	if m.isLastResort() {
		m.timerAsLastResort(now)
		return
	}

	m.send(m.params.Priority)
	m.announceIfRivalIsGone(now)

	// The next deadline is based on the last one, so that delays do not add up. Missed adverts are not sent afterward.
	m.deadline += m.params.Interval
	if m.deadline <= now {
		m.deadline = now + m.params.Interval
	}
}

// advertInActive implements §6.4.3. Addresses are compared as unsigned numbers in network order.
//
// The sender is or was active at the same time, for example during a network partition. Neighbors may have learned the
// addresses from the router that yields, so the one that stays active announces them again.
func (m *Machine) advertInActive(now time.Duration, a Advert) {
	switch {
	case m.isLastResort():
		m.advertAsLastResort(now, a)

	case m.standsOff(now, a):
		// The advert makes the other director read this one.
		m.sendExtraAdvert(now)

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

// yieldWithGroup makes an active router a backup without waiting for a successor's advert.
func (m *Machine) yieldWithGroup(now time.Duration) {
	if m.state != spec.InstanceActive {
		return
	}

	m.send(packet.PriorityStop)
	m.releaseAfterTakeover()
	m.toBackup(now, m.params.Interval)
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

// reconnected sends an advert ahead of the announcement. After a partition, a better router responds to it and keeps its clients.
func (m *Machine) reconnected(now time.Duration) {
	switch {
	case m.state != spec.InstanceActive, m.Muted():
	case m.isLastResort():
		m.actions = append(m.actions, Announce{})
	default:
		m.send(m.params.Priority)
		m.nextAnnouncement = now + announceGap
		m.announcementDue = true
	}
}

// reconfigureActive schedules an active router's next advert after its parameters have changed from old.
func (m *Machine) reconfigureActive(now time.Duration, old Parameters) {
	p := m.params
	m.activeRouter = p.Primary
	m.activeInterval = p.Interval

	if m.isLastResort() {
		m.reconfigureLastResort(now, old)
		return
	}

	// Other routers expect the next advert after the old interval, so a longer one starts with that advert. A shorter
	// one starts immediately.
	m.deadline = min(m.deadline, now+p.Interval)

	// A backup can preempt only after it has received the lower priority.
	if p.FastPreempt && p.Priority < old.Priority {
		m.deadline = min(m.deadline, now)
	}
}

// readvertise ends the mismatch that backups report if they were changed first. A last resort has its own schedule.
func (m *Machine) readvertise(now time.Duration) {
	if m.state == spec.InstanceActive && !m.isLastResort() {
		m.deadline = min(m.deadline, now)
	}
}
