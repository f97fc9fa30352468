package vrrp

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestRivalry_EndsWhenTheOtherRouterIsSilent(t *testing.T) {
	t.Parallel()
	advert := election.Advert{Priority: 100, Interval: time.Second}
	for name, test := range map[string]struct {
		adverts []time.Duration
		state   spec.InstanceState // after the last of them
		ended   []time.Duration
	}{
		"nobody else":                         {nil, spec.InstanceActive, nil},
		"the one that was preempted":          {[]time.Duration{100 * time.Millisecond}, spec.InstanceActive, nil},
		"one that was active for a while":     {[]time.Duration{5 * time.Second, 6 * time.Second}, spec.InstanceActive, []time.Duration{8 * time.Second}},
		"one that came twice":                 {[]time.Duration{5 * time.Second, 15 * time.Second}, spec.InstanceActive, []time.Duration{7 * time.Second, 17 * time.Second}},
		"one that this router has yielded to": {[]time.Duration{5 * time.Second}, spec.InstanceBackup, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var r rivalry
			var ended []time.Duration
			r.step(0, election.Timer{}, spec.InstanceActive, time.Second, 0)
			left := test.adverts
			state := spec.InstanceActive
			for now := time.Duration(0); now < 20*time.Second; now += 100 * time.Millisecond {
				if len(left) > 0 && left[0] == now {
					if left = left[1:]; len(left) == 0 {
						state = test.state
					}
					if r.step(now, advert, state, time.Second, 0) {
						t.Errorf("an advert ended it at %s", now)
					}
					continue
				}
				if r.step(now, election.Timer{}, state, time.Second, 0) {
					ended = append(ended, now)
				}
			}
			if len(ended) != len(test.ended) || len(ended) > 0 && ended[0] != test.ended[0] {
				t.Errorf("it ended at %s, want %s", ended, test.ended)
			}
		})
	}
}

func TestRivalry_OutlastsTheOtherRoutersHook(t *testing.T) {
	t.Parallel()
	timeout := longestHookTimeout(map[string]spec.Hook{
		"move": {States: []string{"active"}, Timeout: spec.Duration(30 * time.Second)},
		"stop": {States: []string{"backup"}, Timeout: spec.Duration(time.Minute)},
	})
	var r rivalry
	step := func(seconds time.Duration, ev election.Event) bool {
		return r.step(seconds*time.Second, ev, spec.InstanceActive, time.Second, timeout)
	}
	step(0, election.Timer{})
	step(10, election.Advert{Priority: 100, Interval: time.Second})
	if early, due := step(41, election.Timer{}), step(42, election.Timer{}); early || !due {
		t.Errorf("ended after 31 s: %t, after 32 s: %t", early, due)
	}
}
