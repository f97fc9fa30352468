package election

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// When a partition heals, adverts arrive before the directors can read each other. Priority may then choose the router
// that is about to be fenced. So with Parameters.MayBeFenced, two active routers first leave the clients where they are:
// neither yields, and neither announces the addresses.

const (
	// standoffTime lets a request from before the repair time out, and the next one succeed. Priority decides afterward.
	standoffTime = 3 * time.Second
	// standoffMemory exceeds the pause between relayed adverts, so that one split brain has only one standoff.
	standoffMemory = 10 * time.Second
)

// Standoff is what an active router knows about another active one. It has no meaning in other states.
type Standoff struct {
	// Ends is when priority decides. An advert begins a new standoff only from Forgotten on.
	Ends      spec.Duration `json:"ends,omitzero"`
	Forgotten spec.Duration `json:"forgotten,omitzero"`
	// RivalGone is when the other router counts as silent. It is set only if its last advert was not acted on.
	RivalGone spec.Duration `json:"rival_gone,omitzero"`
}

// standsOff records an advert that an active router has received, and reports whether the election has to wait.
func (m *Machine) standsOff(now time.Duration, a Advert) bool {
	s := &m.standoff

	// A router that resigns or is deaf concedes, and needs the announcement immediately.
	concedes := a.Priority == packet.PriorityStop || a.Priority == lowestPriority
	if concedes || !m.params.MayBeFenced {
		*s = Standoff{}
		return false
	}

	if now >= s.Forgotten.Std() {
		s.Ends = spec.Duration(now + standoffTime)
	}
	s.Forgotten = spec.Duration(now + m.params.ActiveDownInterval(a.Interval) + standoffMemory)

	if now >= s.Ends.Std() {
		s.RivalGone = 0
		return false
	}
	s.RivalGone = spec.Duration(now + a.Interval*3/2)
	return true
}

// owesAnnouncement reports whether neighbors may still send to the other router of a standoff.
func (s Standoff) owesAnnouncement() bool { return s.RivalGone != 0 }

// announceIfRivalIsGone covers a router that fails during a standoff, or yields without one.
func (m *Machine) announceIfRivalIsGone(now time.Duration) {
	if m.standoff.owesAnnouncement() && now >= m.standoff.RivalGone.Std() {
		m.standoff.RivalGone = 0
		m.announceAgain(now)
	}
}
