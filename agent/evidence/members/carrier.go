package members

import (
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A direct cable loses its carrier at both ends. If a member still has it, the link is a switched network, which may also lead to the
// servers, so its loss causes a fault after all.

const (
	carrierInterval = time.Second
	// confirmations exceeds 1 because the two ends of a cable do not notice a change at the same moment.
	confirmations = 2
)

// loss counts the consecutive rounds in which a member has had a link that is down here.
type loss struct {
	rounds int
	last   time.Time
}

// compareCarriers updates the losses of the instances whose link is down, and reports whether there are any.
func (w *Watcher) compareCarriers(needed map[string][]Record, ask func(partner string) response) (anyDown bool) {
	before, after := *w.losses.Load(), map[string]loss{}

	for name, records := range needed {
		if !w.hasAll(records) || w.Carrier(records[0].Interface) == nil {
			continue
		}

		l := before[name]
		if isDue := time.Since(l.last) >= carrierInterval; isDue && l.rounds < confirmations {
			l = loss{l.rounds + 1, time.Now()}
			if !slices.ContainsFunc(records, func(r Record) bool { return ask(r.Partner).hasCarrier(name) }) {
				l.rounds = 0
			}
		}
		after[name] = l
	}

	w.losses.Store(&after)
	if !maps.Equal(confirmed(before), confirmed(after)) {
		w.Changed()
	}
	return len(after) > 0
}

func confirmed(losses map[string]loss) map[string]bool {
	all := map[string]bool{}
	for name, l := range losses {
		if l.rounds >= confirmations {
			all[name] = true
		}
	}
	return all
}

// hasCarrier is false for a member that could not take over either.
func (r response) hasCarrier(instance string) bool {
	theirs, isMember := r.own.Counterpart(instance, r.theirs)
	takesPart := theirs.State == spec.InstanceActive || theirs.State == spec.InstanceBackup
	return isMember && takesPart && !theirs.NoCarrier
}
