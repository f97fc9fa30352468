package election

import (
	"net/netip"
	"reflect"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The test fails for a new field of Machine that MachineState lacks.
func TestMachineState_IsComplete(t *testing.T) {
	t.Parallel()
	at := 26*time.Hour + 123456789*time.Nanosecond
	m := &Machine{
		params: Parameters{
			Version:      3,
			Primary:      netip.MustParseAddr("fe80::1%eth0"),
			Priority:     150,
			Interval:     10 * time.Millisecond,
			Preempt:      true,
			PreemptDelay: 5 * time.Second,
			NeedsPermit:  true,
			Restarting:   true,
			FastPreempt:  true,
			Unheard:      true,
			Deaf:         true,
			Hold:         true,
			Grouped:      true,
			Listening:    true,
			Partners:     2,
			MayBeFenced:  true, DropsForFault: true,
			TieDelay: 30 * time.Millisecond, LeavesAfterPause: true,
		},
		state:            spec.InstanceBackup,
		activeInterval:   40950 * time.Millisecond,
		activeRouter:     netip.MustParseAddr("192.0.2.12"),
		deadline:         at,
		pending:          true,
		failingOver:      true,
		advertSeen:       true,
		defersUntil:      at + 7,
		failedOver:       true,
		ready:            true,
		following:        true,
		lowerSeen:        true,
		lowerSince:       at + 1,
		preemption:       Preemption{Begun: true, RivalDown: spec.Duration(at + 6), Permitted: true, Vetoed: true, Overdue: true},
		rival:            Rival{Source: netip.MustParseAddr("192.0.2.12"), Highest: 100, Priority: 40},
		deafness:         Deafness{Muted: true, ClaimsUntil: spec.Duration(at + 8)},
		standoff:         Standoff{Ends: spec.Duration(at + 9), Forgotten: spec.Duration(at + 10), RivalGone: spec.Duration(at + 11)},
		rejoinsFrom:      at + 12,
		tied:             true,
		tiedAt:           at + 2,
		tieLastSeen:      at + 3,
		hasAddresses:     true,
		resuming:         true,
		nextExtraAdvert:  at + 4,
		nextAnnouncement: at + 5,
		announcementDue:  true,
	}
	omitted := map[string]bool{"actions": true, "silentFor": true, "pause": true, "vacancy": true, "silence": true}
	fields := reflect.ValueOf(m).Elem()
	for i := range fields.NumField() {
		if name := fields.Type().Field(i).Name; fields.Field(i).IsZero() && !omitted[name] {
			t.Errorf("%s is not looked at here", name)
		}
	}
	params := reflect.ValueOf(m.params)
	for i := range params.NumField() {
		if params.Field(i).IsZero() {
			t.Errorf("parameter %s is not looked at here", params.Type().Field(i).Name)
		}
	}
	data, err := spec.Encode(m.Snapshot())
	if err != nil {
		t.Fatal(err)
	}
	var got MachineState
	if err := spec.Decode(data, &got); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(
		m,
		RestoreMachine(got),
		cmp.AllowUnexported(Machine{}, pause{}, vacancy{}, silence{}),
		cmp.Comparer(func(a, b netip.Addr) bool { return a == b }),
	); diff != "" {
		t.Error(diff)
	}
}

func TestMachineState_AfterPauseKeepsAdvertTimesAndExtendsTimeouts(t *testing.T) {
	t.Parallel()
	const at, interval = time.Minute, 100 * time.Millisecond
	for name, tt := range map[string]struct {
		state    spec.InstanceState
		deadline time.Duration
		passed   time.Duration
		want     time.Duration
	}{
		"active, in time":              {spec.InstanceActive, at + 30*time.Millisecond, 10 * time.Millisecond, at + 30*time.Millisecond},
		"active, just due":             {spec.InstanceActive, at + 30*time.Millisecond, 30 * time.Millisecond, at + 130*time.Millisecond},
		"active, a little late":        {spec.InstanceActive, at + 30*time.Millisecond, 35 * time.Millisecond, at + 130*time.Millisecond},
		"active, seconds late":         {spec.InstanceActive, at + 30*time.Millisecond, 2 * time.Second, at + 2030*time.Millisecond},
		"backup":                       {spec.InstanceBackup, at + 30*time.Millisecond, 2 * time.Second, at + 2030*time.Millisecond},
		"waiting for its successor":    {spec.InstanceInitialize, at + 30*time.Millisecond, time.Second, at + 1030*time.Millisecond},
		"a clock that does not go on":  {spec.InstanceBackup, at + 30*time.Millisecond, 0, at + 30*time.Millisecond},
		"active, and nothing has gone": {spec.InstanceActive, at + 30*time.Millisecond, 0, at + 30*time.Millisecond},
	} {
		s := MachineState{
			State:    tt.state,
			Pending:  true,
			Deadline: spec.Duration(tt.deadline),
			Interval: spec.Duration(interval),
		}
		if got := s.AfterPause(at, at+tt.passed).Deadline.Std(); got != tt.want {
			t.Errorf("%s: the deadline is %s, want %s", name, got-at, tt.want-at)
		}
	}
	idle := MachineState{State: spec.InstanceFault}
	if got := idle.AfterPause(at, at+time.Second); got != idle {
		t.Errorf("in fault: %+v", got)
	}
}
