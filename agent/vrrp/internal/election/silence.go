package election

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// silence is what a router in fault knows about the active router.
//
// It is the zero value outside of fault, and while an advert might not arrive. Otherwise the router has listened without
// interruption from since to until, and has received no advert in between.
type silence struct {
	listening    bool
	since, until time.Duration
	// interval is that of the last advert, or the router's own.
	interval time.Duration
	// predecessor sent the last advert. It is the zero Addr if that was this router, or if there was none.
	predecessor netip.Addr
	// resigned is set if the last advert had priority 0.
	resigned bool
}

// maxUnattended is the number of intervals without a step after which the process counts as suspended. In a shorter pause
// it misses no more adverts than a backup tolerates.
const maxUnattended = 2

// nextStep returns when the router has to show that it still runs. Regular adverts arrive earlier, so they leave no timer
// to expire. The time is rounded, so that many routers share a wakeup.
func (s silence) nextStep() time.Duration {
	return (s.until + s.interval + s.interval/2).Truncate(s.interval / 4)
}

// listen extends the silence to now, or begins it again if the router may have missed an advert.
func (m *Machine) listen(now time.Duration) {
	receives := m.params.Listening && !m.Unheard()
	if m.state != spec.InstanceFault || !receives {
		m.silence = silence{}
		return
	}

	suspended := now-m.silence.until > maxUnattended*m.silence.interval
	if !m.silence.listening || suspended {
		m.silence = silence{listening: true, since: now, interval: m.params.Interval}
	}
	m.silence.until = max(m.silence.until, now)
}

// toFault leaves the election, and keeps what the router knows about the active one.
func (m *Machine) toFault(now time.Duration) {
	if m.state == spec.InstanceFault {
		return
	}

	m.silence = silence{listening: true, since: now, until: now, interval: m.activeInterval}
	if m.state == spec.InstanceBackup {
		m.silence.predecessor = m.activeRouter
		m.silence.resigned = m.vacancy.cause == spec.VacancyResigned
	} else {
		m.silence.resigned = m.state == spec.InstanceActive
	}

	m.leaveElection(spec.InstanceFault)
}

func (m *Machine) advertInFault(now time.Duration, a Advert) {
	m.silence = silence{
		listening:   true,
		since:       now,
		until:       max(now, m.silence.until), // a relayed advert is dated from its request
		interval:    a.Interval,
		predecessor: a.Source,
		resigned:    a.Priority == packet.PriorityStop,
	}
}

// creditSilence shortens the timer of a backup that has just left fault by the time that it has listened there.
func (m *Machine) creditSilence(now time.Duration) {
	s := m.silence
	if !s.listening {
		return
	}

	vacantAt := s.since
	if !s.resigned {
		vacantAt += m.params.ActiveDownInterval(s.interval)
	}
	if vacantAt >= m.deadline {
		return
	}

	// The end of a shared failure returns several routers together. If no verdict arrives, Skew_Time orders them.
	ownTurn := now + m.params.SkewTime(m.params.Interval)
	if m.params.Partners > 0 {
		ownTurn += m.verdictTime()
	}

	m.deadline = max(vacantAt, ownTurn)
	m.vacancy = vacancy{cause: spec.VacancyRecovered, since: now, predecessor: s.predecessor, earliest: vacantAt, defers: now < m.defersUntil}
}

// revokeCredit undoes creditSilence and rejoin, so that the backup waits for a whole election.
func (m *Machine) revokeCredit() {
	if m.vacancy.cause == spec.VacancyRecovered || m.vacancy.cause == spec.VacancyRejoined {
		m.deadline = max(m.deadline, m.vacancy.since+m.params.ActiveDownInterval(m.activeInterval))
		m.ready = false
		m.vacancy = vacancy{}
	}
}
