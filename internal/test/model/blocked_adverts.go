package model

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// secondChannelFaults keep a director from learning, through a partner's API and ARP, that the partner is active.
var secondChannelFaults = []edit.FaultKind{
	edit.APIDown, edit.Unreadable, edit.CannotRead, edit.Wipe, edit.Freeze, edit.Partition, edit.SendOnly, edit.ReceiveOnly,
}

// withoutRelayed cuts each episode of blocked adverts down to the span in which the second channel fails too. At all other
// times, blocked adverts excuse nothing.
func withoutRelayed(episodes []episode, repaired time.Duration) (remaining []episode) {
	for _, e := range episodes {
		if e.Kind != edit.Deaf && e.Kind != edit.Mute {
			remaining = append(remaining, e)
			continue
		}

		unrelayed := period{from: e.to, to: e.from}
		for _, other := range ofKinds(episodes, secondChannelFaults...) {
			if other.Kind == edit.Wipe { // an empty director knows no partner
				other.to = repaired
			}

			// A request that was sent just before the end of the fault still has to time out.
			both := period{max(e.from, other.from), min(e.to, other.to+connectTimeout)}
			if both.from <= both.to {
				unrelayed = period{min(unrelayed.from, both.from), max(unrelayed.to, both.to)}
			}
		}

		if unrelayed.from < unrelayed.to {
			remaining = append(remaining, episode{e.Fault, unrelayed})
		}
	}
	return remaining
}
