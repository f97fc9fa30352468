package election

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Rejoin follows the Startup of a router that has been in this election before. It has had no chance to hear an active router,
// so its timer runs in full. But it opens a vacancy, for which the caller may send Succeed if it knows the state of all routers.
type Rejoin struct{}

func (Rejoin) event() {}

// rejoinGap is the least time between two elections that a router skips. A link that keeps flapping thus loses the addresses.
const rejoinGap = 10 * time.Minute

func (m *Machine) rejoin(now time.Duration) {
	if m.state != spec.InstanceBackup || m.params.Partners == 0 {
		return
	}

	// A verdict on a proven silence is easier to get, because the predecessor need not respond.
	v := m.vacancy
	hasListened := v.cause != "" && v.earliest < m.deadline
	mayBeUnfit := m.params.Deaf || m.failedOver || now < m.rejoinsFrom
	if hasListened || v.predecessor.IsValid() || mayBeUnfit {
		return
	}

	m.vacancy = vacancy{cause: spec.VacancyRejoined, since: now, earliest: now, defers: now < m.defersUntil}
}
