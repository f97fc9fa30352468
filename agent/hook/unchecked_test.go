package hook

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestHooksSkipUncheckedFault(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		from, to string
		notified bool
	}{
		{"initialize", "backup", true},
		{"initialize", "fault", true},
		{"initialize", "initialize", true},
		{"backup", "fault", true},
		{"backup", "backup", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := newDirector(t, store.InMemory(), map[string]spec.Hook{"all": script(nil)})
			var got, want []spec.StateChange
			running(t, d.hooks(&recorder{respond: func(_ context.Context, _ spec.HookID, n spec.Notification) (Result, error) {
				got = append(got, *n.Event.State)
				return Delivered, nil
			}}))

			begins, ends := instanceBecame("fault"), instanceBecame(test.to)
			begins.State.From, begins.State.Unchecked = test.from, true
			ends.State.From, ends.State.UncheckedFrom = "fault", spec.InstanceState(test.from)
			d.log.Publish(begins, ends)
			time.Sleep(time.Second)
			synctest.Wait()

			if test.notified {
				want = []spec.StateChange{{From: test.from, To: test.to}}
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%+v (-want +got):\n%s", test, diff)
			}
			if ends.State.From != "fault" {
				t.Error("the event in the log was changed")
			}
		})
	}
}

func TestConvergingHookSkipsUncheckedFault(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{"all": script(func(v *spec.Hook) { v.Retry = true })})
		calls := &recorder{}
		h := d.hooks(calls)
		h.State = func(spec.Subject) *spec.StateChange { return &spec.StateChange{To: "fault", Unchecked: true} }

		d.log.Publish(instanceBecame("fault")) // an earlier fault
		running(t, h)
		time.Sleep(time.Minute)
		if got := calls.lines(); len(got) > 0 {
			t.Errorf("it ran: %q", got)
		}
	})
}
