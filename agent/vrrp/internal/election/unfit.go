package election

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// With Parameters.DropsForFault, a router whose check fails stays in the election, because the check may be wrong. That must cost
// no more than the fault would: it displaces no other router, and any other may displace it.

// Occupied reports that another host responds for the addresses, although its adverts are missing. The next report takes at most
// Within.
type Occupied struct{ Within time.Duration }

func (Occupied) event() {}

// Unfit reports whether the router is a backup that should take over only if no other host has the addresses.
func (m *Machine) Unfit() bool {
	return m.state == spec.InstanceBackup && m.params.DropsForFault && m.params.Priority == lowestPriority
}

// stayOut postpones the takeover of an unfit router. One that has resigned responds until it has a successor, so it does not count.
func (m *Machine) stayOut(now time.Duration, o Occupied) {
	if m.Unfit() && m.vacancy.cause != spec.VacancyResigned {
		m.ready = false
		m.deadline = max(m.deadline, now+o.Within+m.params.Interval)
	}
}

// rivalIsUnfit reports whether the active router would have resigned, had it not dropped its priority instead.
func (m *Machine) rivalIsUnfit() bool {
	return m.params.DropsForFault && m.rival.Priority == lowestPriority && m.rival.Highest > lowestPriority
}
