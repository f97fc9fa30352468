package hook

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// cloud is a floating IP whose API can fail, with the VRRP instance that moves it.
type cloud struct {
	*director
	hooks *Hooks

	mu    sync.Mutex
	state string
	down  bool
	calls int
}

var move = spec.HookID{Kind: spec.KindVRRPInstance, Object: "web", Name: "move"}

func moveHook(retry bool, repeat time.Duration) map[string]spec.Hook {
	return map[string]spec.Hook{"move": script(func(v *spec.Hook) {
		v.States, v.Retry, v.Repeat = []string{"active"}, retry, spec.Duration(repeat)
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
	if c.calls++; c.down {
		return Undelivered, errors.New("status 503")
	}
	return Delivered, nil
}

func (c *cloud) set(state string, down bool) {
	c.mu.Lock()
	changed := c.state != state
	c.state, c.down = state, down
	c.mu.Unlock()
	if changed {
		c.log.Publish(instanceBecame(state))
	}
}

// expect lets time pass, and checks the number of calls since the last expect, and the outcome.
func (c *cloud) expect(t *testing.T, d time.Duration, least, most int, succeeded bool, failure string) {
	t.Helper()
	time.Sleep(d)
	synctest.Wait()
	gotSuccess, gotFailure := c.hooks.Outcome(move)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls < least || c.calls > most || gotSuccess != succeeded || gotFailure != failure {
		t.Errorf("%d calls, succeeded %t, failure %q; want %d to %d, %t, %q", c.calls, gotSuccess, gotFailure, least, most, succeeded, failure)
	}
	c.calls = 0
}

func TestRetryStopsOnSuccessOrStateChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t, "backup", moveHook(true, 0))
		c.expect(t, time.Minute, 0, 0, false, "")
		c.set("active", true)
		c.expect(t, 10*time.Minute, 40, 90, false, "status 503")
		c.set("active", false)
		c.expect(t, maxConvergeDelay, 1, 1, true, "")
		c.expect(t, time.Hour, 0, 0, true, "")

		c.set("backup", true)
		c.expect(t, time.Second, 0, 0, false, "")
		c.set("active", true)
		c.expect(t, 100*time.Millisecond, 1, 1, false, "status 503")
		c.set("backup", false)
		c.expect(t, time.Hour, 0, 0, false, "")
		if status := c.hooks.Status()[move.String()]; status.Waiting != 0 || status.Reason != "" || status.Lost != 0 {
			t.Errorf("on the backup, the status is %+v", status)
		}
	})
}

func TestRepeatLastsAsLongAsTheState(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t, "active", moveHook(true, time.Minute)) // as after an upgrade, without an event
		c.expect(t, time.Second, 1, 1, true, "")
		c.expect(t, 10*time.Minute, 9, 10, true, "")
		c.set("active", true)
		c.expect(t, 2*time.Minute, 2, 20, true, "status 503")
		c.set("fault", false)
		c.expect(t, time.Hour, 0, 0, false, "")
	})
}

func TestChangedHookRunsAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCloud(t, "active", nil)
		notify := moveHook(true, 0)
		c.put(t, notify)
		c.expect(t, time.Minute, 1, 1, true, "")
		c.put(t, notify)
		c.expect(t, time.Minute, 0, 0, true, "")
		c.put(t, moveHook(true, time.Hour))
		c.expect(t, time.Minute, 1, 1, true, "")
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
