package hook

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestQueuedTakeoverIsReported(t *testing.T) {
	t.Parallel()
	only := func(state string) spec.Hook { return script(func(v *spec.Hook) { v.States = []string{state} }) }
	separate := map[string]spec.Hook{"promote": only("active"), "demote": only("backup")}
	shared := map[string]spec.Hook{"all": script(nil)}
	webhook := map[string]spec.Hook{"pager": {Webhook: &spec.Webhook{}}}

	for name, test := range map[string]struct {
		hooks map[string]spec.Hook
		// The notification of slowState takes that many seconds. now is the instance's state.
		slowState string
		seconds   time.Duration
		now       string

		wantSeconds int
		wantText    string
	}{
		"behind another hook":  {separate, "backup", 100, "active", 90, "promote has waited over 10s for hook demote"},
		"behind itself":        {shared, "backup", 100, "active", 90, "its own earlier run"},
		"behind a short hook":  {separate, "backup", 10, "active", 0, ""},
		"running":              {separate, "active", 100, "active", 0, ""},
		"no longer the holder": {separate, "backup", 100, "fault", 0, ""},
		"a webhook":            {webhook, "backup", 100, "active", 0, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := newDirector(t, store.InMemory(), test.hooks)
			h := d.hooks(&recorder{respond: func(_ context.Context, _ spec.HookID, n spec.Notification) (Result, error) {
				if n.Event.State.To == test.slowState {
					time.Sleep(test.seconds * time.Second)
				}
				return Delivered, nil
			}})
			h.State = func(spec.Subject) *spec.StateChange { return &spec.StateChange{To: test.now} }
			running(t, h)
			d.log.Publish(instanceBecame("backup"), instanceBecame("active"))

			seconds := 0
			time.Sleep(time.Second / 2)
			for range 120 {
				for _, w := range h.Warnings() {
					seconds++
					if w.Code != spec.WarningHookDelayed || !strings.Contains(w.Message, test.wantText) {
						t.Fatalf("%s: %v", name, w)
					}
				}
				time.Sleep(time.Second)
			}
			if seconds != test.wantSeconds {
				t.Errorf("%s: reported for %d s, want %d s", name, seconds, test.wantSeconds)
			}
		})
	}
}

func TestOnlyAnIgnorableExitStatusGetsTheAdvice(t *testing.T) {
	t.Parallel()
	exit := &sandbox.ExitError{Status: 1}
	redacted := withoutSecrets(fmt.Errorf("a-long-password: %w", exit), spec.Hook{Secret: &spec.ProgramSecret{Value: "a-long-password"}})

	for name, test := range map[string]struct {
		result  Result
		err     error
		advises bool
	}{
		"exit 1":        {Delivered, exit, true},
		"with a secret": {Delivered, redacted, true},
		"with retry":    {Undelivered, exit, false},
		"a signal":      {Delivered, &sandbox.ExitError{Status: -1}, false},
		"a timeout":     {Delivered, timeoutError(time.Second), false},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := newDirector(t, store.InMemory(), map[string]spec.Hook{"all": script(nil)})
			repaired := time.Now().Add(time.Minute)
			h := d.hooks(&recorder{respond: func(context.Context, spec.HookID, spec.Notification) (Result, error) {
				if time.Now().Before(repaired) {
					return test.result, test.err
				}
				return Delivered, nil
			}})
			running(t, h)

			d.log.Publish(instanceBecame("backup"))
			time.Sleep(time.Second)
			if got := h.Warnings(); len(got) != 1 || strings.Contains(got[0].Fix, "exit 0") != test.advises {
				t.Errorf("%s: %v", name, got)
			}

			time.Sleep(time.Minute)
			d.log.Publish(instanceBecame("active"))
			time.Sleep(time.Minute)
			if got := h.Warnings(); len(got) > 0 {
				t.Errorf("%s, after a successful run: %v", name, got)
			}
		})
	}
}
