package election

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Preemption is a backup's attempt to take over from a working router. With Parameters.NeedsPermit it waits for a Permit.
// Nothing else does: a takeover from a silent router happens at the protocol's time.
type Preemption struct {
	// Begun is set while adverts are discarded. The active router counts as down at RivalDown.
	Begun     bool          `json:"begun,omitzero"`
	RivalDown spec.Duration `json:"rival_down,omitzero"`
	Permitted bool          `json:"permitted,omitzero"`
	// Overdue means that only the permit is missing.
	Overdue bool `json:"overdue,omitzero"`
}

// Rival is the last router from which a backup received an advert.
type Rival struct {
	Source netip.Addr `json:"source,omitzero"`
	// Priority is that of its latest advert, and Highest the highest since it last outranked this router.
	Highest  uint8 `json:"highest,omitzero"`
	Priority uint8 `json:"priority,omitzero"`
}

func (r *Rival) observe(a Advert) {
	if r.Source != a.Source {
		*r = Rival{Source: a.Source}
	}
	r.Highest, r.Priority = max(r.Highest, a.Priority), a.Priority
}

// AwaitsPermit reports whether the router is preempting, and does so only with a Permit. An owner needs none. Nor does a
// takeover from a router whose priority has dropped, which is how weighted trackers fail.
func (m *Machine) AwaitsPermit() bool {
	return m.state == spec.InstanceBackup && m.preemption.Begun && m.params.NeedsPermit &&
		m.params.Priority != packet.PriorityOwner && m.rival.Priority >= m.rival.Highest
}

// discard ignores the advert of a router of lower priority, so that the timer expires and this router takes over.
func (m *Machine) discard(now time.Duration, a Advert) {
	m.activeRouter = a.Source
	m.preemption.Begun, m.preemption.RivalDown = true, spec.Duration(now+m.params.ActiveDownInterval(a.Interval))
}

// postpone moves the deadline if the permit is missing and the active router is still advertising.
func (m *Machine) postpone(now time.Duration) (postponed bool) {
	if !m.AwaitsPermit() || m.preemption.Permitted || now >= m.preemption.RivalDown.Std() {
		return false
	}
	m.preemption.Overdue, m.ready, m.deadline = true, false, m.preemption.RivalDown.Std()
	return true
}

// resumePreemption makes an overdue preemption happen now, if nothing keeps it waiting anymore.
func (m *Machine) resumePreemption(now time.Duration) {
	if m.preemption.Overdue && m.state == spec.InstanceBackup && (m.preemption.Permitted || !m.AwaitsPermit()) {
		m.preemption.Overdue, m.deadline = false, min(m.deadline, now)
	}
}
