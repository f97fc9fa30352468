package election

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestSplitBrainWaitsForAFence(t *testing.T) {
	priorities := map[rune]uint8{'H': 150, 'L': 50, '0': 0}

	// Each character is a second. The rival sends a higher or a lower priority, or 0. The router announces or yields.
	for name, c := range map[string]struct{ rival, want string }{
		"the higher priority is fenced":    {"HH0...", "..a..."},
		"no verdict, and the rival wins":   {"HHHH", "...y"},
		"no verdict, and the rival loses":  {"LLLL...", "...a..."},
		"the rival yields without waiting": {"L....", "..a.."},
		"the rival dies":                   {"HH....", "...a.."},
		"rare relayed adverts":             {"H....H", "..a..y"},
		"a second partition":               {"H..............HHHH", "..a...............y"},
	} {
		m := NewMachine(Parameters{Version: 3, Primary: netip.MustParseAddr("192.0.2.1"), Priority: 100, Interval: time.Second, MayBeFenced: true})
		m.Step(0, Resume{})
		m.Step(0, Startup{})

		var got []byte
		for i, sent := range c.rival {
			now := time.Duration(i+1) * time.Second
			m = RestoreMachine(m.Snapshot())

			var actions []Action
			if m.Repeats() {
				m.Repeated(now + time.Second)
			} else {
				actions = slices.Clone(m.Step(now, Timer{}))
			}
			if priority, sends := priorities[sent]; sends {
				advert := Advert{Source: netip.MustParseAddr("192.0.2.2"), Priority: priority, Interval: time.Second}
				actions = append(actions, m.Step(now, advert)...)
			}

			switch {
			case m.State() != spec.InstanceActive:
				got = append(got, 'y')
			case slices.Contains(actions, Action(Announce{})):
				got = append(got, 'a')
			default:
				got = append(got, '.')
			}
		}

		if string(got) != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
