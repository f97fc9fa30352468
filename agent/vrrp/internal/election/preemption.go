package election

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Preemption is a backup's attempt to take over from a working router. With Parameters.NeedsPermit it waits for a Permit.
// Nothing else does: a takeover from a silent router happens at the protocol's time.
//
// It begins with the first discarded advert, and becomes overdue if the backup's timer expires before the permit arrives.
// Permitted, Vetoed and Overdue imply Begun. It is reset when the backup accepts an active router, when that router resigns,
// or when new parameters cancel it. It has no meaning outside the backup state.
type Preemption struct {
	// Begun is set while adverts are discarded. The active router counts as down at RivalDown.
	Begun     bool          `json:"begun,omitzero"`
	RivalDown spec.Duration `json:"rival_down,omitzero"`
	Permitted bool          `json:"permitted,omitzero"`
	// Vetoed means that a drop of the rival's priority does not replace the permit.
	Vetoed bool `json:"vetoed,omitzero"`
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

	r.Highest = max(r.Highest, a.Priority)
	r.Priority = a.Priority
}

// excuseDrop makes the advert's priority the usual one. A preemption then needs a permit, as if the backup's had been raised.
func (r *Rival) excuseDrop(a Advert) {
	if r.Source == a.Source && a.Priority < r.Priority {
		r.Highest, r.Priority = a.Priority, a.Priority
	}
}

// AwaitsPermit reports whether the router is preempting, and does so only with a Permit. An owner needs none. Nor does a
// takeover from a router whose priority has dropped, which is how weighted trackers fail, unless there is a Veto or this router
// is Restarting.
func (m *Machine) AwaitsPermit() bool {
	preempting := m.state == spec.InstanceBackup && m.preemption.Begun
	if !preempting || !m.params.NeedsPermit {
		return false
	}

	rivalDropped := m.rival.Priority < m.rival.Highest
	waived := rivalDropped && !m.preemption.Vetoed && !m.params.Restarting
	return !m.params.isOwner() && !waived
}

// ProtectedPriority returns the priority of the active router that a Veto protects, or 0.
func (m *Machine) ProtectedPriority() uint8 {
	if !m.preemption.Vetoed {
		return 0
	}
	return m.rival.Priority
}

// discard ignores the advert of a router of lower priority, so that the timer expires and this router takes over.
func (m *Machine) discard(now time.Duration, a Advert) {
	m.activeRouter = a.Source
	m.preemption.Begun = true
	m.preemption.RivalDown = spec.Duration(now + m.params.ActiveDownInterval(a.Interval))
}

// lacksPermit reports whether the takeover has to wait for a permit. It never does once the rival has fallen silent.
func (m *Machine) lacksPermit(now time.Duration) bool {
	rivalAlive := now < m.preemption.RivalDown.Std()
	return m.AwaitsPermit() && !m.preemption.Permitted && rivalAlive
}

// postponePreemption waits for the permit, but only until the rival counts as down.
func (m *Machine) postponePreemption() {
	m.preemption.Overdue = true
	m.vacancy = vacancy{}
	m.ready = false
	m.deadline = m.preemption.RivalDown.Std()
}

// cancelPreemption sets the deadline that would apply if the rival's last advert had been accepted.
func (m *Machine) cancelPreemption() {
	m.ready = false
	m.deadline = m.preemption.RivalDown.Std()
	m.preemption = Preemption{}
	m.vacancy = vacancy{}
}

// resumePreemption makes an overdue preemption happen now, if nothing keeps it waiting anymore.
func (m *Machine) resumePreemption(now time.Duration) {
	if !m.preemption.Overdue || m.state != spec.InstanceBackup {
		return
	}

	if m.preemption.Permitted || !m.AwaitsPermit() {
		m.preemption.Overdue = false
		m.deadline = min(m.deadline, now)
	}
}
