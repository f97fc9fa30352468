package election

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// MachineState has the fields of Machine. A handover passes it to another version of the agent, so the JSON names are fixed.
type MachineState struct {
	Version          uint8              `json:"version"`
	Primary          netip.Addr         `json:"primary"`
	Priority         uint8              `json:"priority"`
	Interval         spec.Duration      `json:"interval"`
	Preempt          bool               `json:"preempt"`
	PreemptDelay     spec.Duration      `json:"preempt_delay"`
	Hold             bool               `json:"hold"`
	Grouped          bool               `json:"grouped"`
	TieDelay         spec.Duration      `json:"tie_delay"`
	State            spec.InstanceState `json:"state"`
	ActiveInterval   spec.Duration      `json:"active_interval"`
	ActiveRouter     netip.Addr         `json:"active_router"`
	Deadline         spec.Duration      `json:"deadline"`
	Pending          bool               `json:"pending"`
	FailingOver      bool               `json:"failing_over"`
	FailedOver       bool               `json:"aside"`
	Ready            bool               `json:"ready"`
	Following        bool               `json:"following"`
	LowerHeard       bool               `json:"challenging"`
	LowerSince       spec.Duration      `json:"challenged_at"`
	Tied             bool               `json:"tied"`
	TiedAt           spec.Duration      `json:"tied_at"`
	TieHeardAt       spec.Duration      `json:"tie_heard_at"`
	HasAddresses     bool               `json:"holding"`
	Resuming         bool               `json:"resuming"`
	NextAnswer       spec.Duration      `json:"answer_from"`
	NextAnnouncement spec.Duration      `json:"announce_from"`
	AnnounceDue      bool               `json:"announce_due,omitzero"`
	NeedsPermit      bool               `json:"needs_permit,omitzero"`
	Restarting       bool               `json:"restarting,omitzero"`
	FastPreempt      bool               `json:"fast_preempt,omitzero"`
	Unheard          bool               `json:"unheard,omitzero"`
	Deaf             bool               `json:"deaf,omitzero"`
	Deafness         Deafness           `json:"deafness,omitzero"`
	Heard            bool               `json:"heard,omitzero"`
	DefersUntil      spec.Duration      `json:"defers_until,omitzero"`
	RejoinsFrom      spec.Duration      `json:"rejoins_from,omitzero"`
	Preemption       Preemption         `json:"preemption,omitzero"`
	Rival            Rival              `json:"rival,omitzero"`
	Listening        bool               `json:"listening,omitzero"`
	Partners         int                `json:"partners,omitzero"`
	MayBeFenced      bool               `json:"may_be_fenced,omitzero"`
	DropsForFault    bool               `json:"drops_for_fault,omitzero"`
	LeavesAfterPause bool               `json:"leaves_after_pause,omitzero"`
	Standoff         Standoff           `json:"standoff,omitzero"`
}

// Snapshot returns the state that outlasts a handover.
func (m *Machine) Snapshot() MachineState {
	p := m.params
	return MachineState{
		Version:          p.Version,
		Primary:          p.Primary,
		Priority:         p.Priority,
		Interval:         spec.Duration(p.Interval),
		Preempt:          p.Preempt,
		PreemptDelay:     spec.Duration(p.PreemptDelay),
		Hold:             p.Hold,
		Grouped:          p.Grouped,
		TieDelay:         spec.Duration(p.TieDelay),
		State:            m.state,
		ActiveInterval:   spec.Duration(m.activeInterval),
		ActiveRouter:     m.activeRouter,
		Deadline:         spec.Duration(m.deadline),
		Pending:          m.pending,
		FailingOver:      m.failingOver,
		FailedOver:       m.failedOver,
		Ready:            m.ready,
		Following:        m.following,
		LowerHeard:       m.lowerSeen,
		LowerSince:       spec.Duration(m.lowerSince),
		Tied:             m.tied,
		TiedAt:           spec.Duration(m.tiedAt),
		TieHeardAt:       spec.Duration(m.tieLastSeen),
		HasAddresses:     m.hasAddresses,
		Resuming:         m.resuming,
		NextAnswer:       spec.Duration(m.nextExtraAdvert),
		NextAnnouncement: spec.Duration(m.nextAnnouncement),
		AnnounceDue:      m.announcementDue,
		NeedsPermit:      p.NeedsPermit,
		Restarting:       p.Restarting,
		FastPreempt:      p.FastPreempt,
		Unheard:          p.Unheard,
		Deaf:             p.Deaf,
		Deafness:         m.deafness,
		Heard:            m.advertSeen,
		DefersUntil:      spec.Duration(m.defersUntil),
		RejoinsFrom:      spec.Duration(m.rejoinsFrom),
		Preemption:       m.preemption,
		Rival:            m.rival,
		Listening:        p.Listening,
		Partners:         p.Partners,
		MayBeFenced:      p.MayBeFenced,
		DropsForFault:    p.DropsForFault,
		LeavesAfterPause: p.LeavesAfterPause,
		Standoff:         m.standoff,
	}
}

// RestoreMachine reverses Snapshot.
func RestoreMachine(s MachineState) *Machine {
	return &Machine{
		params: Parameters{
			Version:          s.Version,
			Primary:          s.Primary,
			Priority:         s.Priority,
			Interval:         s.Interval.Std(),
			Preempt:          s.Preempt,
			PreemptDelay:     s.PreemptDelay.Std(),
			Hold:             s.Hold,
			Grouped:          s.Grouped,
			TieDelay:         s.TieDelay.Std(),
			NeedsPermit:      s.NeedsPermit,
			Restarting:       s.Restarting,
			FastPreempt:      s.FastPreempt,
			Unheard:          s.Unheard,
			Listening:        s.Listening,
			Partners:         s.Partners,
			Deaf:             s.Deaf,
			MayBeFenced:      s.MayBeFenced,
			DropsForFault:    s.DropsForFault,
			LeavesAfterPause: s.LeavesAfterPause,
		},
		state:            s.State,
		activeInterval:   s.ActiveInterval.Std(),
		activeRouter:     s.ActiveRouter,
		deadline:         s.Deadline.Std(),
		pending:          s.Pending,
		failingOver:      s.FailingOver,
		failedOver:       s.FailedOver,
		ready:            s.Ready,
		following:        s.Following,
		lowerSeen:        s.LowerHeard,
		lowerSince:       s.LowerSince.Std(),
		tied:             s.Tied,
		tiedAt:           s.TiedAt.Std(),
		tieLastSeen:      s.TieHeardAt.Std(),
		hasAddresses:     s.HasAddresses,
		resuming:         s.Resuming,
		nextExtraAdvert:  s.NextAnswer.Std(),
		nextAnnouncement: s.NextAnnouncement.Std(),
		announcementDue:  s.AnnounceDue,
		advertSeen:       s.Heard,
		defersUntil:      s.DefersUntil.Std(),
		rejoinsFrom:      s.RejoinsFrom.Std(),
		preemption:       s.Preemption,
		rival:            s.Rival,
		deafness:         s.Deafness,
		standoff:         s.Standoff,
	}
}

// AfterPause returns the state at the end of a suspension from at to now. The adverts of an active router continued at
// their regular times. A backup waits longer by the duration of the suspension, because it did not receive any adverts.
func (s MachineState) AfterPause(at, now time.Duration) MachineState {
	if !s.Pending || now <= at {
		return s
	}

	interval := s.Interval.Std()
	if s.State == spec.InstanceActive && interval > 0 {
		if late := now - s.Deadline.Std(); late >= 0 {
			advertsSent := late/interval + 1
			s.Deadline += spec.Duration(advertsSent * interval)
		}
		return s
	}

	pause := spec.Duration(now - at)
	s.Deadline += pause
	if s.Preemption.Begun {
		s.Preemption.RivalDown += pause
	}
	return s
}
