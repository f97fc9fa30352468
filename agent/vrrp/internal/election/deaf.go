package election

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A router that receives nothing cannot know whether it is cut off or alone. If it is cut off, its adverts keep a working backup
// from taking over. If it is alone, it must keep the addresses. So it resigns, and then stays active in silence.

// Deafness is the state of an active router that has or recently had Parameters.Deaf. It has no meaning in other states.
type Deafness struct {
	// Muted means that the router has resigned, and sends neither adverts nor announcements.
	Muted bool `json:"muted,omitzero"`
	// MutedAt is when it resigned.
	MutedAt spec.Duration `json:"muted_at,omitzero"`
	// ClaimsUntil is set if the router was already deaf when it took over. It is muted at that time.
	ClaimsUntil spec.Duration `json:"claims_until,omitzero"`
}

// announceTime is how long a deaf router has to announce the addresses after a takeover. It ends before the first repetition.
const announceTime = 800 * time.Millisecond

// Muted reports whether the router is active in silence.
func (m *Machine) Muted() bool { return m.state == spec.InstanceActive && m.deafness.Muted }

// isLastResort reports whether an active router leaves the addresses to any router that receives.
func (m *Machine) isLastResort() bool { return m.params.Deaf || m.deafness != Deafness{} }

// toLastResort completes toActive for a deaf router. The active router may really have failed, so the addresses are announced.
func (m *Machine) toLastResort(now time.Duration) {
	if m.hasAddresses {
		m.mute(now)
		return
	}

	m.deafness.ClaimsUntil = spec.Duration(now + announceTime)
	m.timerAsLastResort(now)
	m.hasAddresses = true
	m.actions = append(m.actions, Acquire{})
}

func (m *Machine) timerAsLastResort(now time.Duration) {
	switch {
	case !m.params.Deaf:
		m.toActive(now)

	case m.deafness.Muted:
		m.deadline = now + m.params.Interval

	case now < m.deafness.ClaimsUntil.Std():
		// The lowest priority displaces no router, and each advert makes a working one announce the addresses again.
		m.send(lowestPriority)
		m.deadline = now + min(announceGap, m.params.Interval)

	default:
		m.mute(now)
	}
}

func (m *Machine) mute(now time.Duration) {
	m.send(packet.PriorityStop)
	m.deafness.Muted, m.deafness.MutedAt = true, spec.Duration(now)
	m.announcementDue = false
	m.deadline = now + m.params.Interval
}

// advertAsLastResort accepts a successor of any priority.
func (m *Machine) advertAsLastResort(now time.Duration, a Advert) {
	if a.Priority == packet.PriorityStop {
		return
	}

	// The kernel may have responded to ARP since the repair, so the successor has to announce the addresses again.
	m.send(lowestPriority)
	m.follow(now, a)
}

func (m *Machine) reconfigureLastResort(now time.Duration, old Parameters) {
	p := m.params
	recovers := old.Deaf && !p.Deaf && m.deafness.Muted

	switch {
	case p.Deaf && !old.Deaf && !m.deafness.Muted:
		m.mute(now)

	case recovers && m.deafness.ClaimsUntil != 0:
		// After a failure of the whole network, the router that was active before it goes first. A router that boots must
		// still receive an advert before its timer expires, or it would take over without being ready.
		m.deadline = now + 2*p.Interval + p.SkewTime(p.Interval)/4

	case recovers && now-m.deafness.MutedAt.Std() < p.Interval:
		// Plain VRRP would have ridden out so short a failure, and the timers of the backups are about to expire.
		m.deadline = now

	case recovers:
		// That is enough to receive an advert of a successor, and less than a returning backup waits.
		m.deadline = now + p.Interval + p.Interval/2
	}
}
