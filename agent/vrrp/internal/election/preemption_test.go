package election

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func gated(priority uint8) Parameters {
	p := own(priority)
	p.NeedsPermit = true
	return p
}

func edited(priority uint8) Event { return PlannedAdvert{peer(priority)} }

// takeoverTime runs a state machine for a minute, with events by second, and returns when it becomes active.
func takeoverTime(p Parameters, events func(second int) []Event) time.Duration {
	m := NewMachine(p)
	m.Step(0, Startup{})
	for s := range 60 {
		for _, ev := range events(s) {
			m.Step(time.Duration(s)*second, ev)
		}
		for at, _ := m.Deadline(); at < time.Duration(s+1)*second; at, _ = m.Deadline() {
			if m.Step(at, Timer{}); m.State() == spec.InstanceActive {
				return at
			}
		}
	}
	return never
}

func TestPreemptionWaitsForAPermitAndNoOtherTakeoverDoes(t *testing.T) {
	t.Parallel()
	down, patient := activeDownInterval(150, second), gated(150)
	patient.Preempt = false
	for name, c := range map[string]struct {
		// at has the events of a second. Otherwise the peer advertises priority 100, and from second 10 on later, if set.
		at    map[int][]Event
		later []Event
		want  time.Duration
	}{
		"no permit":                         {want: never},
		"early permit":                      {at: map[int][]Event{1: {Permit{true}}}, want: down},
		"late permit":                       {at: map[int][]Event{20: {Permit{true}}}, want: 20 * second},
		"revoked permit":                    {at: map[int][]Event{1: {Permit{true}}, 2: {Permit{false}}}, want: never},
		"permit before any advert":          {at: map[int][]Event{0: {Permit{true}}}, want: never},
		"permit of an earlier try":          {at: map[int][]Event{1: {Permit{true}, Fault{}, Startup{}}}, want: never},
		"peer crashes":                      {later: []Event{}, want: 9*second + down},
		"peer stops":                        {at: map[int][]Event{10: {peer(packet.PriorityStop)}}, later: []Event{}, want: 10*second + SkewTime(150, second)},
		"peer's tracker fails":              {later: []Event{peer(40)}, want: 10 * second},
		"peer is edited":                    {later: []Event{edited(40)}, want: never},
		"peer is edited, with a permit":     {at: map[int][]Event{20: {Permit{true}}}, later: []Event{edited(40)}, want: 20 * second},
		"edited peer's tracker fails":       {at: map[int][]Event{20: {peer(30)}}, later: []Event{edited(40)}, want: 20 * second},
		"peer's tracker recovers":           {later: []Event{peer(120)}, want: never},
		"peer lost priority long ago":       {at: map[int][]Event{0: {Configure{gated(50)}, peer(120)}, 5: {Configure{gated(150)}}}, want: never},
		"peer has just lost priority":       {at: map[int][]Event{0: {Configure{gated(50)}, peer(120), Configure{gated(150)}}}, want: never},
		"preempt is turned off":             {at: map[int][]Event{20: {Configure{patient}, Permit{true}}}, want: never},
		"peer's tracker fails under a veto": {at: map[int][]Event{1: {Veto{}}}, later: []Event{peer(40)}, want: never},
		"veto revokes a permit":             {at: map[int][]Event{1: {Permit{true}}, 2: {Veto{}}}, want: never},
		"veto is lifted":                    {at: map[int][]Event{1: {Veto{}}, 20: {Permit{false}}}, later: []Event{peer(40)}, want: 20 * second},
		"peer crashes under a veto":         {at: map[int][]Event{1: {Veto{}}}, later: []Event{}, want: 9*second + down},
		"peer stops under a veto":           {at: map[int][]Event{1: {Veto{}}, 10: {peer(packet.PriorityStop)}}, later: []Event{}, want: 10*second + SkewTime(150, second)},
		"another, lower peer is next":       {later: []Event{from("192.0.2.129", 40, second)}, want: never},
	} {
		got := takeoverTime(gated(150), func(s int) []Event {
			switch events, set := c.at[s]; {
			case set:
				return events
			case s >= 10 && c.later != nil:
				return c.later
			}
			return []Event{peer(100)}
		})
		if got != c.want {
			t.Errorf("%s: active after %s, want %s", name, got, c.want)
		}
	}
}

func TestOwnerNeedsNoPermit(t *testing.T) {
	t.Parallel()
	got := takeoverTime(gated(150), func(s int) []Event {
		if s == 10 {
			return []Event{Configure{gated(packet.PriorityOwner)}}
		}
		return []Event{peer(100)}
	})
	if got != 10*second {
		t.Errorf("active after %s", got)
	}
}

func TestOnlyAPreemptingBackupAwaitsAPermit(t *testing.T) {
	t.Parallel()
	for priority, want := range map[uint8]bool{100: true, 200: false} {
		m := NewMachine(gated(150))
		m.Step(0, Startup{})
		if m.Step(second, peer(priority)); m.AwaitsPermit() != want || m.Repeats() {
			t.Errorf("peer with priority %d: awaits a permit: %t, repeats adverts: %t", priority, m.AwaitsPermit(), m.Repeats())
		}
	}
}

func TestPauseDelaysTheTimersOfABackup(t *testing.T) {
	t.Parallel()
	const before, after = spec.Duration(4 * second), spec.Duration(9 * second)
	var s MachineState
	s.State, s.Pending, s.Interval, s.Deadline = spec.InstanceBackup, true, spec.Duration(second), before
	s.Preemption.Begun, s.Preemption.RivalDown = true, before
	if s = s.AfterPause(second, 6*second); s.Deadline != after || s.Preemption.RivalDown != after {
		t.Errorf("the deadlines are %s and %s, want %s", s.Deadline, s.Preemption.RivalDown, after)
	}
}

func TestSilenceCountsOnlyOnceThePortForwards(t *testing.T) {
	t.Parallel()
	forwarding := own(150)
	forwarding.Preempt = false
	blocked, down := forwarding, activeDownInterval(150, second)
	blocked.Unheard = true
	for name, c := range map[string]struct {
		at   map[int][]Event
		want time.Duration
	}{
		"port stays blocked":      {want: never},
		"a station is heard":      {map[int][]Event{20: {Configure{forwarding}}}, 20*second + down},
		"an advert follows":       {map[int][]Event{20: {Configure{forwarding}}, 22: {peer(100)}}, 22*second + down},
		"an advert comes first":   {map[int][]Event{20: {peer(100)}, 21: {Configure{forwarding}}}, 20*second + down},
		"the active router stops": {map[int][]Event{20: {peer(packet.PriorityStop), Configure{forwarding}}}, 20*second + SkewTime(150, second)},
	} {
		if got := takeoverTime(blocked, func(s int) []Event { return c.at[s] }); got != c.want {
			t.Errorf("%s: active after %s, want %s", name, got, c.want)
		}
	}
}

func TestRouterThatYieldedLetsOtherBackupsGoFirst(t *testing.T) {
	t.Parallel()
	for resigns, priority := range map[time.Duration]uint8{10 * second: 1, deferral + 10*second: 150} {
		m := NewMachine(gated(150))
		m.Step(0, Startup{})
		m.Step(4*second, Timer{})
		m.Step(4*second, Yield{})
		for now := 5 * second; now < resigns; now += second {
			m.Step(now, peer(100))
			m.Step(now, Timer{})
		}
		if m.FailedOver() || !m.AwaitsPermit() {
			t.Fatalf("after a yield, it is %s and does not ask to preempt", m.State())
		}
		m.Step(resigns, peer(packet.PriorityStop))
		if at, _ := m.Deadline(); at != resigns+SkewTime(priority, second) {
			t.Errorf("the successor resigns at %s, and it takes over at %s", resigns, at)
		}
	}
}

func TestRecoveredTrackerEndsTheDeferralAfterAYield(t *testing.T) {
	t.Parallel()
	failing := gated(140)
	failing.FastPreempt = true

	for priority, want := range map[uint8]time.Duration{140: SkewTime(lowestPriority, second), 200: SkewTime(200, second)} {
		later := failing
		later.Priority = priority

		m := NewMachine(failing)
		for _, ev := range []Event{Resume{}, Startup{}, Yield{}, peer(100), Configure{later}, peer(packet.PriorityStop)} {
			m.Step(0, ev)
		}

		if got, _ := m.Deadline(); got != want {
			t.Errorf("with priority %d, it takes over after %s, want %s", priority, got, want)
		}
	}
}

func TestVetoReportsThePriorityThatItProtects(t *testing.T) {
	t.Parallel()
	m := NewMachine(gated(150))

	for _, step := range []struct {
		event Event
		want  uint8
	}{
		{event: Startup{}},
		{event: Veto{}},
		{event: peer(100)},
		{event: Veto{}, want: 100},
		{event: peer(40), want: 40},
		{event: Permit{}},
	} {
		m.Step(0, step.event)
		if got := m.ProtectedPriority(); got != step.want {
			t.Errorf("after %#v, it is %d, want %d", step.event, got, step.want)
		}
	}
}
