package election

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// TieDelay makes the first member by name decide a tie between directors of equal priority. If each member compared the
// addresses of its own network, one director could lose in one network and the other in the next, and both would yield
// again and again. The next member decides once the first one has received nothing for Active_Down_Interval, because it
// may be disconnected.
func TieDelay(p Parameters, rank int) time.Duration {
	return time.Duration(rank) * p.ActiveDownInterval(p.Interval)
}

// GroupDecision is what the members of a sync group do next.
type GroupDecision uint8

const (
	// KeepStates changes nothing.
	KeepStates GroupDecision = iota
	// ActivateAll makes all members active, because each is ready or already active.
	ActivateAll
	// YieldAll makes the active members yield, because another member has to follow another router.
	YieldAll
)

// DecideGroup compares the states of all members.
func DecideGroup(members []*Machine) GroupDecision {
	var active, ready, following int
	for _, m := range members {
		switch {
		case m.State() == spec.InstanceActive:
			active++
		case m.Ready():
			ready++
		case m.Following():
			following++
		}
	}

	switch {
	case following > 0 && active > 0:
		return YieldAll
	case ready > 0 && active+ready == len(members):
		return ActivateAll
	}
	return KeepStates
}
