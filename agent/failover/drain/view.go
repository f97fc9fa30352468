package drain

import (
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// view is one instance on all directors.
type view struct {
	own    spec.ElectionState
	others []counterpart
	// unread are the partners without a current response.
	unread []string
}

// counterpart is the instance on a partner.
type counterpart struct {
	spec.ElectionState
	// drain is the zero value if Drain is nil.
	drain    spec.ElectionDrain
	director string
	read     time.Time
}

func newCounterpart(director string, state spec.ElectionState, read time.Time) counterpart {
	other := counterpart{ElectionState: state, director: director, read: read}
	if state.Drain != nil {
		other.drain = *state.Drain
	}
	return other
}

// released returns when a draining partner released the VIPs, by this director's clock.
func (c counterpart) released() time.Time { return c.read.Add(-c.drain.Age.Std()) }

func (v view) find(matches func(counterpart) bool) (_ counterpart, found bool) {
	if i := slices.IndexFunc(v.others, matches); i >= 0 {
		return v.others[i], true
	}
	return counterpart{}, false
}

func (v view) holder() (_ counterpart, found bool) {
	return v.find(func(c counterpart) bool { return c.State == spec.InstanceActive || c.AwaitsSuccessor })
}

// forwarder returns the partner that passes packets on to this director.
func (v view) forwarder() (_ counterpart, found bool) {
	return v.find(func(c counterpart) bool { return c.drain.ForwardsTo.IsValid() && c.drain.ForwardsTo == v.own.Source })
}

func (v view) includes(source netip.Addr) bool {
	return slices.ContainsFunc(v.others, func(c counterpart) bool { return c.Source == source })
}

// hearsSuccessor reports whether adverts show an active router that is not among the partners that have responded.
func (v view) hearsSuccessor() bool {
	active := v.own.LastActive
	return active.IsValid() && active != v.own.Source && !v.includes(active)
}
