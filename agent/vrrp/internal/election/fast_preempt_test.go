package election

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func fast(priority uint8, change func(*Parameters)) Parameters {
	p := gated(priority)
	p.FastPreempt = true
	if change != nil {
		change(&p)
	}
	return p
}

func TestBackupTakesOverImmediatelyWhenThePriorityDrops(t *testing.T) {
	t.Parallel()
	down := activeDownInterval(100, second)
	for name, c := range map[string]struct {
		own Parameters
		// The peer advertises priority 150, has these events in second 10, and advertises 90 from then on.
		events []Event
		want   time.Duration
	}{
		"drop":              {fast(100, nil), []Event{peer(90)}, 10*second + SkewTime(100, fastSkewInterval)},
		"better backup":     {fast(140, nil), []Event{peer(90)}, 10*second + SkewTime(140, fastSkewInterval)},
		"without a tracker": {gated(100), []Event{peer(90)}, 9*second + down},
		"drop too small":    {fast(80, nil), []Event{peer(90)}, never},
		"preempt off":       {fast(100, func(p *Parameters) { p.Preempt = false }), []Event{peer(90)}, never},
		"held":              {fast(100, func(p *Parameters) { p.Hold = true }), []Event{peer(90)}, never},
		"preempt_delay":     {fast(100, func(p *Parameters) { p.PreemptDelay = 5 * second }), []Event{peer(90)}, 14*second + down},
		"manual failover":   {fast(100, nil), []Event{Failover{}, peer(90)}, never},
		"fails here too":    {fast(100, nil), []Event{peer(90), Configure{fast(40, nil)}}, never},
		"fails to a tie":    {fast(100, nil), []Event{peer(90), Configure{fast(90, nil)}}, never},
		"unrelated change":  {fast(100, nil), []Event{peer(90), Configure{fast(100, nil)}}, 10*second + SkewTime(100, fastSkewInterval)},
	} {
		got := takeoverTime(c.own, func(s int) []Event {
			switch {
			case s < 10:
				return []Event{peer(150)}
			case s == 10:
				return c.events
			}
			return []Event{peer(90)}
		})
		if got != c.want {
			t.Errorf("%s: active at %s, want %s", name, got, c.want)
		}
	}
}

func TestBackupFollowsABetterOneThatWasFaster(t *testing.T) {
	t.Parallel()
	m := NewMachine(fast(100, nil))
	for _, ev := range []Event{Startup{}, peer(150), peer(90), from("192.0.2.129", 140, second)} {
		m.Step(0, ev)
	}
	if at, _ := m.Deadline(); at != activeDownInterval(100, second) {
		t.Errorf("the deadline is %s", at)
	}
}

func TestActiveRouterAdvertisesADropImmediately(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		next Parameters
		due  bool
	}{
		"drop":              {fast(90, nil), true},
		"rise":              {fast(200, nil), false},
		"same priority":     {fast(150, nil), false},
		"without a tracker": {gated(90), false},
	} {
		m, now := NewMachine(fast(150, nil)), activeDownInterval(150, second)
		m.Step(0, Startup{})
		m.Step(now, Timer{})
		now += second / 10
		m.Step(now, Configure{c.next})
		actions := m.Step(now, Timer{})
		if sent := len(actions) == 1 && actions[0] == (SendAdvert{c.next.Priority}); sent != c.due || m.State() != spec.InstanceActive {
			t.Errorf("%s: %v in state %s", name, actions, m.State())
		}
	}
}
