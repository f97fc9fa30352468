package election

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// vacancy is an active role that several backups may be about to take. Their timers order them slowly, and hardly at all if
// their priorities are close. So the caller may compare them in another way, and send a verdict: Succeed, GiveWay or Doubt.
//
// Only a backup has one, and its timer runs whether a verdict arrives or not. The vacancy ends with a successor's advert.
// The zero value means that there is none.
type vacancy struct {
	cause spec.VacancyCause
	// since identifies the vacancy, so that a late verdict cannot apply to the next one.
	since time.Duration
	// predecessor was the active router. It is the zero Addr if that is unknown, or was this router.
	predecessor netip.Addr

	// earliest is the deadline after Succeed.
	earliest time.Duration
	// defers is set if the router has recently yielded, or had a Veto against the predecessor.
	defers bool
	// conceded is set by GiveWay.
	conceded bool
}

// Succeed reports that no other backup takes the vacancy that began at Since, so that this one need not wait for its turn.
type Succeed struct{ Since time.Duration }

// GiveWay reports that another router takes the vacancy that began at Since. This one still takes over if that fails.
type GiveWay struct{ Since time.Duration }

// Doubt reports that a router may have been active during the silence that led to the vacancy that began at Since.
type Doubt struct{ Since time.Duration }

// Relisten reports that the router accepts other adverts than before, so that the silence so far proves nothing.
type Relisten struct{}

func (Succeed) event() {}

func (GiveWay) event() {}

func (Doubt) event() {}

func (Relisten) event() {}

// maxVerdictTime is enough for a TLS handshake and a few requests on a LAN.
const maxVerdictTime = 100 * time.Millisecond

// verdictTime is how long a timer waits for a verdict. It is at most half an interval, so that a backup that has given way
// still takes over within a resigning router's successorTimeout.
func (m *Machine) verdictTime() time.Duration { return min(maxVerdictTime, m.activeInterval/2) }

// Claim returns the vacancy that the router would take after Succeed, or the zero value.
func (m *Machine) Claim() spec.ElectionClaim {
	v := m.vacancy
	vetoed := v.cause == spec.VacancyDropped && m.preemption.Vetoed
	mustWait := vetoed || m.params.Hold || m.Unheard()
	if mustWait || v.conceded {
		return spec.ElectionClaim{}
	}

	return spec.ElectionClaim{Cause: v.cause, Since: spec.Duration(v.since), Predecessor: v.predecessor, Defers: v.defers}
}

// Claims reports whether a verdict on the vacancy that began at since still applies.
func (m *Machine) Claims(since time.Duration) bool {
	return m.Claim().Exists() && m.vacancy.since == since
}

// GaveWay reports whether the router has left a vacancy to another one.
func (m *Machine) GaveWay() bool { return m.vacancy.conceded }

// LastActive returns the router that was last known to be active, also in fault. It may be the zero Addr.
func (m *Machine) LastActive() netip.Addr {
	if m.state == spec.InstanceFault {
		return m.silence.predecessor
	}
	return m.activeRouter
}

// noteResignation opens a vacancy if the sender was the active router. Priority 0 from any other router ends a split brain,
// and the one that stays active needs time to respond.
func (m *Machine) noteResignation(now time.Duration, a Advert) {
	otherIsActive := m.activeRouter.IsValid() && m.activeRouter != a.Source
	if otherIsActive {
		return
	}

	defers := now < m.defersUntil || m.preemption.Vetoed
	if repeated := m.vacancy.cause == spec.VacancyResigned; repeated {
		defers = m.vacancy.defers
	}
	m.vacancy = vacancy{cause: spec.VacancyResigned, since: now, predecessor: a.Source, earliest: now, defers: defers}
}

// noteDrop shortens the timer and opens a vacancy, because the active router's priority has dropped below this router's.
func (m *Machine) noteDrop(now time.Duration, a Advert) {
	// Not even Succeed skips this wait, in which the same tracker may fail here too.
	earliest := now + m.params.fastSkewTime(a.Interval)

	// The only backup of a pair needs no verdict.
	if m.params.Partners <= 1 {
		m.deadline = min(m.deadline, earliest)
		return
	}

	m.deadline = min(m.deadline, earliest+m.verdictTime())
	m.vacancy = vacancy{cause: spec.VacancyDropped, since: now, predecessor: a.Source, earliest: earliest, defers: now < m.defersUntil}
}

// noteActive ends the vacancy, unless the advert only repeats the priority that caused it.
func (m *Machine) noteActive(a Advert) {
	// The silence in fault must not shorten a preemption, whose wait gives readiness time to decide.
	m.revokeCredit()

	repeated := m.vacancy.cause == spec.VacancyDropped && m.vacancy.predecessor == a.Source
	if !repeated {
		m.vacancy = vacancy{}
	}
}

// succeed only moves the deadline, so that everything that can stop a takeover still applies.
func (m *Machine) succeed(now, since time.Duration) {
	if !m.Claims(since) {
		return
	}

	m.deadline = min(m.deadline, max(now, m.vacancy.earliest))
	if m.vacancy.cause == spec.VacancyRejoined {
		m.rejoinsFrom = now + rejoinGap
	}
}

// giveWay postpones the timer, which could otherwise expire before that of a successor with the same or a lower priority.
func (m *Machine) giveWay(since time.Duration) {
	if m.Claims(since) {
		m.vacancy.conceded = true
		m.deadline += m.verdictTime()
	}
}

func (m *Machine) doubt(since time.Duration) {
	if m.Claims(since) {
		m.revokeCredit()
	}
}
