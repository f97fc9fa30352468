package migration

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// busySuccessor is a backup whose hooks are all busy for a while, except the one named promote.
type busySuccessor struct {
	desired spec.Desired
	until   time.Time
	failure string
}

func (s busySuccessor) Snapshot(context.Context) (*spec.Snapshot, error) {
	return st.Snapshot(s.desired), nil
}

func (s busySuccessor) Status(context.Context) (*spec.Status, error) {
	hooks := map[string]spec.HookStatus{}
	for _, id := range s.desired.AllHooks() {
		status := spec.HookStatus{Reason: s.failure}
		if id.Name != "promote" && time.Now().Before(s.until) {
			status.Waiting = 1
		}
		hooks[id.String()] = status
	}
	return &spec.Status{Hooks: hooks}, nil
}

func TestTakeoverWaitsForHooksThatWouldDelayIt(t *testing.T) {
	const (
		promote = `"promote":{"command":["/p"],"states":["active"]}`
		demote  = `"slow":{"command":["/d"],"states":["backup"]}`
		retried = `"slow":{"command":["/d"],"states":["backup"],"retry":true}`
		webhook = `"slow":{"webhook":{"url":"https://hooks.example.com"}}`
		four    = `"slow":{"command":["/d"]},"x":{"command":["/d"]},"y":{"command":["/d"]},"z":{"command":["/d"]}`
		sleep   = 100 * time.Second
	)

	for name, test := range map[string]struct {
		hooks, otherHooks, failure string
		busy, wantWait             time.Duration
	}{
		"within the limit":      {hooks: promote + "," + demote, busy: sleep, wantWait: sleep},
		"beyond the limit":      {hooks: promote + "," + demote, busy: time.Hour, wantWait: HookTimeout},
		"one hook for all":      {hooks: `"slow":{"command":["/d"]}`, busy: sleep, wantWait: sleep},
		"it always exits 1":     {hooks: promote + "," + demote, failure: "exit status 1", busy: sleep, wantWait: sleep},
		"it is being retried":   {hooks: promote + "," + retried, failure: "exit status 1", busy: sleep},
		"no takeover program":   {hooks: demote, busy: sleep},
		"a webhook":             {hooks: promote + "," + webhook, busy: sleep},
		"another instance":      {hooks: promote, otherHooks: demote, busy: sleep},
		"others use every slot": {hooks: promote, otherHooks: four, busy: sleep, wantWait: sleep},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := st.With(spec.Desired{},
				st.Instance("vi", 100, `"notify":{`+test.hooks+`}`), st.Instance("other", 101, `"notify":{`+test.otherHooks+`}`))
			began := time.Now()
			successor := busySuccessor{desired: d, until: began.Add(test.busy), failure: test.failure}
			var progress strings.Builder

			takeover := Takeover{Successor: successor, Managed: d, Held: d.VRRPInstances["vi"].VIPs(), Progress: &progress}
			err := takeover.AwaitReady(t.Context(), HookTimeout)

			if waited := time.Since(began); waited != test.wantWait {
				t.Errorf("%s: waited %s, want %s", name, waited, test.wantWait)
			}
			if namedOnce := strings.Count(progress.String(), "/slow") == 1; namedOnce != (test.wantWait > 0) {
				t.Errorf("%s: printed %q", name, progress.String())
			}

			_, busy := errors.AsType[*BusyHookError](err)
			namesHook := busy && strings.Contains(err.Error(), "vrrp_instance/vi/slow")
			if wantError := test.busy > HookTimeout; namesHook != wantError || (err != nil) != wantError {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}
