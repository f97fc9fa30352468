package hook

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// cloud is a floating IP whose API can fail, with the VRRP instance that moves it.
type cloud struct {
	*director
	hooks *Hooks

	mu    sync.Mutex
	state string
	api   apiState
	calls int
}

type apiState int

const (
	apiUp apiState = iota
	apiDown
)

var move = spec.HookID{Kind: spec.KindVRRPInstance, Object: "web", Name: "move"}

const noRepeat time.Duration = 0

// moveHook returns a hook for the active state that is retried until it succeeds.
func moveHook(repeat time.Duration) map[string]spec.Hook {
	return map[string]spec.Hook{"move": script(func(v *spec.Hook) {
		v.States = []string{"active"}
		v.Retry = true
		v.Repeat = spec.Duration(repeat)
	})}
}

func newCloud(t *testing.T, state string, notify map[string]spec.Hook) *cloud {
	t.Helper()
	c := &cloud{director: newDirector(t, store.InMemory(), notify), state: state}
	c.hooks = c.director.hooks(c)
	c.hooks.State = func(object spec.Subject) *spec.StateChange {
		c.mu.Lock()
		defer c.mu.Unlock()
		if object.Kind != spec.KindVRRPInstance {
			return nil
		}
		return &spec.StateChange{To: c.state}
	}
	running(t, c.hooks)
	synctest.Wait()
	return c
}

func (c *cloud) Notify(context.Context, spec.HookID, spec.Hook, spec.Notification) (Result, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls++
	if c.api == apiDown {
		return Undelivered, errors.New("status 503")
	}
	return Delivered, nil
}

func (c *cloud) set(state string, api apiState) {
	c.mu.Lock()
	changed := c.state != state
	c.state = state
	c.api = api
	c.mu.Unlock()
	if changed {
		c.log.Publish(instanceBecame(state))
	}
}

// activity is how often the hook is called in a period, and its outcome afterward.
type activity struct {
	minCalls, maxCalls int
	succeeded          bool
	failure            string
}

// expect lets time pass, and checks the number of calls since the last expect, and the outcome.
func (c *cloud) expect(t *testing.T, d time.Duration, want activity) {
	t.Helper()
	time.Sleep(d)
	synctest.Wait()
	gotSuccess, gotFailure := c.hooks.Outcome(move)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls < want.minCalls || c.calls > want.maxCalls || gotSuccess != want.succeeded || gotFailure != want.failure {
		t.Errorf("%d calls, succeeded %t, failure %q; want %+v", c.calls, gotSuccess, gotFailure, want)
	}
	c.calls = 0
}

func TestRetryStopsOnSuccessOrStateChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t, "backup", moveHook(noRepeat))
		c.expect(t, time.Minute, activity{maxCalls: 0})
		c.set("active", apiDown)
		c.expect(t, 10*time.Minute, activity{minCalls: 40, maxCalls: 90, failure: "status 503"})
		c.set("active", apiUp)
		c.expect(t, maxConvergeDelay, activity{minCalls: 1, maxCalls: 1, succeeded: true})
		c.expect(t, time.Hour, activity{maxCalls: 0, succeeded: true})

		c.set("backup", apiDown)
		c.expect(t, time.Second, activity{maxCalls: 0})
		c.set("active", apiDown)
		c.expect(t, 100*time.Millisecond, activity{minCalls: 1, maxCalls: 1, failure: "status 503"})
		c.set("backup", apiUp)
		c.expect(t, time.Hour, activity{maxCalls: 0})
		if status := c.hooks.Status()[move.String()]; status.Waiting != 0 || status.Reason != "" || status.Lost != 0 {
			t.Errorf("on the backup, the status is %+v", status)
		}
	})
}

func TestRepeatLastsAsLongAsTheState(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t, "active", moveHook(time.Minute)) // as after an upgrade, without an event
		c.expect(t, time.Second, activity{minCalls: 1, maxCalls: 1, succeeded: true})
		c.expect(t, 10*time.Minute, activity{minCalls: 9, maxCalls: 10, succeeded: true})
		c.set("active", apiDown)
		c.expect(t, 2*time.Minute, activity{minCalls: 2, maxCalls: 20, succeeded: true, failure: "status 503"})
		c.set("fault", apiUp)
		c.expect(t, time.Hour, activity{maxCalls: 0})
	})
}

func TestChangedHookRunsAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t, "active", nil)
		notify := moveHook(noRepeat)
		c.put(t, notify)
		c.expect(t, time.Minute, activity{minCalls: 1, maxCalls: 1, succeeded: true})
		c.put(t, notify)
		c.expect(t, time.Minute, activity{maxCalls: 0, succeeded: true})
		c.put(t, moveHook(time.Hour))
		c.expect(t, time.Minute, activity{minCalls: 1, maxCalls: 1, succeeded: true})
	})
}

func TestProgramWithRetryMustSucceedAndKeepsItsSecret(t *testing.T) {
	t.Parallel()
	w, path, _ := scripts(t, `[ "$LVS_SECRET" = right-token ] || { echo "rejected: $LVS_SECRET" >&2; exit 1; }`)
	for _, c := range []struct {
		secret spec.Secret
		retry  bool
		want   Result
	}{{"right-token", true, Delivered}, {"wrong-token", true, Undelivered}, {"wrong-token", false, Delivered}} {
		v := script(func(v *spec.Hook) {
			v.Command, v.Retry, v.Secret = []string{path}, c.retry, &spec.ProgramSecret{Value: c.secret}
		})
		result, err := w.Notify(t.Context(), move, v, notification)
		if result != c.want || (err == nil) != (c.secret == "right-token") || err != nil && !strings.HasSuffix(err.Error(), "rejected: (secret)") {
			t.Errorf("%s, retry %t: %d, %v", string(c.secret), c.retry, result, err)
		}
	}
}
