package hook

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// waitTimeout is the timeout for expected events. It is long because the host may be busy.
const waitTimeout = 20 * time.Second

// became returns the event of a new state.
func became(kind spec.Kind, name, server, to string) spec.Event {
	return spec.Event{
		Type:   spec.EventStateChanged,
		Kind:   kind,
		Name:   name,
		Server: server,
		State:  &spec.StateChange{To: to},
	}
}

func instanceBecame(to string) spec.Event { return became(spec.KindVRRPInstance, "web", "", to) }

// await waits for a condition, up to waitTimeout.
func await(so func() bool) {
	for deadline := time.Now().Add(waitTimeout); !so() && time.Now().Before(deadline); {
		time.Sleep(time.Millisecond)
	}
}

// script returns a hook with a program, which the test's notifier replaces.
func script(change func(*spec.Hook)) spec.Hook {
	v := spec.DefaultHook()
	v.Command = []string{"/scripts/told"}
	if change != nil {
		change(&v)
	}
	return v
}

// director provides the dependencies of Hooks.
type director struct {
	log   *event.Log
	store *store.Store
}

func newDirector(t *testing.T, s *store.Store, notify map[string]spec.Hook) *director {
	t.Helper()
	d := &director{log: event.New(event.Capacity, 0), store: s}
	d.put(t, notify)
	return d
}

// put sets the hooks of a VRRP instance and of a virtual server, both named web.
func (d *director) put(t *testing.T, notify map[string]spec.Hook) {
	t.Helper()
	_, err := d.store.Update(func(spec.Desired) ([]spec.Change, error) {
		return []spec.Change{
			{Kind: spec.KindVRRPInstance, Key: "web", Value: spec.VRRPInstance{SyncGroup: "all", Notify: notify}},
			{Kind: spec.KindVirtualServer, Key: "web", Value: spec.VirtualServer{Notify: notify}},
		}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	d.log.Publish(spec.Event{Type: spec.EventSpecChanged, Kind: spec.KindVRRPInstance, Name: "web"})
}

// config returns a complete Config, in which no object has a state.
func (d *director) config(notifier Notifier) Config {
	return Config{
		Director: "d1",
		Events:   d.log,
		Desired:  d.store.Desired,
		Store:    store.NotificationsOf(d.store),
		Notifier: notifier,
		State:    func(spec.Subject) *spec.StateChange { return nil },
		Log:      slog.New(slog.DiscardHandler),
	}
}

func (d *director) hooks(notifier Notifier) *Hooks { return New(d.config(notifier)) }

// running runs Hooks until the test ends or stop is called.
func running(t *testing.T, h *Hooks) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := h.Run(ctx); err != nil {
			t.Error(err)
		}
	}()
	stop = func() { cancel(); <-done }
	t.Cleanup(stop)
	return stop
}

// recorder is a Notifier that records its calls. The test provides the results.
type recorder struct {
	respond func(ctx context.Context, id spec.HookID, n spec.Notification) (Result, error)

	mu       sync.Mutex
	received []string
}

func (r *recorder) Notify(ctx context.Context, id spec.HookID, _ spec.Hook, n spec.Notification) (Result, error) {
	result, err := Delivered, error(nil)
	if r.respond != nil {
		result, err = r.respond(ctx, id, n)
	}
	words := []string{"untold", "told", "refused"}
	line := fmt.Sprintf("%s %s %s", id, words[result], n.Event.Type)
	if n.Event.State != nil {
		line = fmt.Sprintf("%s %s %s", id, words[result], n.Event.State.To)
	}
	if n.Lost > 0 {
		line += fmt.Sprintf(" lost %d", n.Lost)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.received = append(r.received, line)
	return result, err
}

func (r *recorder) lines() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.received)
}

func TestHooksReceiveSubscribedEvents(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{
			"all":  script(nil),
			"some": script(func(v *spec.Hook) { v.States = []string{"active", "unhealthy"} }),
		})
		teller := &recorder{}
		running(t, d.hooks(teller))
		for _, e := range []spec.Event{
			instanceBecame("backup"), instanceBecame("active"),
			became(spec.KindVirtualServer, "web", "", "up"), became(spec.KindRealServer, "web", "192.0.2.21:80", "unhealthy"),
			became(spec.KindVRRPInstance, "other", "", "active"), became(spec.KindCheckScript, "web", "", "passing"),
			{Type: spec.EventFailoverBegun, Kind: spec.KindVRRPInstance, Name: "web"},
			{Type: spec.EventLost, Kind: spec.KindVRRPInstance},
		} {
			d.log.Publish(e)
			synctest.Wait()
		}
		want := []string{
			"vrrp_instance/web/all told backup",
			"vrrp_instance/web/all told active", "vrrp_instance/web/some told active",
			"virtual_server/web/all told up",
			"virtual_server/web/all told unhealthy", "virtual_server/web/some told unhealthy",
			"vrrp_instance/web/all told events_lost", "vrrp_instance/web/some told events_lost",
		}
		slices.Sort(want)
		got := teller.lines()
		slices.Sort(got) // different hooks have no order
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("told (-want +got):\n%s", diff)
		}
	})
}

// A failing hook is retried after increasing delays, and its other events wait. Other hooks do not.
func TestSlowHookGetsEventsInOrder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{"bad": script(nil), "good": script(nil)})
		begin, failures := time.Now(), atomic.Uint64{}
		teller := &recorder{respond: func(_ context.Context, id spec.HookID, _ spec.Notification) (Result, error) {
			if id.Name == "bad" && time.Since(begin) < 10*time.Minute {
				failures.Add(1)
				return Undelivered, errors.New("connection refused")
			}
			return Delivered, nil
		}}
		h := d.hooks(teller)
		running(t, h)
		d.log.Publish(instanceBecame("backup"), instanceBecame("active"))
		synctest.Wait()
		want := map[string]spec.HookStatus{
			"vrrp_instance/web/bad":  {Waiting: 2, Failures: 1, Reason: "connection refused"},
			"vrrp_instance/web/good": {Delivered: 2},
		}
		if diff := cmp.Diff(want, h.Status()); diff != "" {
			t.Errorf("status at first (-want +got):\n%s", diff)
		}
		time.Sleep(12 * time.Minute)
		if n := failures.Load(); n < 10 || n > 30 {
			t.Errorf("it was tried %d times in 10 minutes", n)
		}
		want["vrrp_instance/web/bad"] = spec.HookStatus{Delivered: 2, Failures: failures.Load()}
		if diff := cmp.Diff(want, h.Status()); diff != "" {
			t.Errorf("status at last (-want +got):\n%s", diff)
		}
		lines := teller.lines()
		if diff := cmp.Diff(
			[]string{"vrrp_instance/web/bad told backup", "vrrp_instance/web/bad told active"},
			lines[len(lines)-2:],
		); diff != "" {
			t.Errorf("told at last (-want +got):\n%s", diff)
		}
	})
}

func TestChangedHookIsRetriedImmediately(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{"pager": script(nil)})
		var fixed atomic.Bool
		teller := &recorder{respond: func(context.Context, spec.HookID, spec.Notification) (Result, error) {
			if fixed.Load() {
				return Delivered, nil
			}
			return Undelivered, errors.New("404 Not Found")
		}}
		h := d.hooks(teller)
		running(t, h)
		d.log.Publish(instanceBecame("active"))
		time.Sleep(time.Hour)
		fixed.Store(true)
		d.put(t, map[string]spec.Hook{"pager": script(nil)})
		synctest.Wait()
		if got := h.Status()["vrrp_instance/web/pager"]; got.Delivered != 1 || got.Reason != "" {
			t.Errorf("%+v", got)
		}
	})
}

func TestDeletedHookGetsNothingMore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{"pager": script(nil)})
		teller := &recorder{respond: func(context.Context, spec.HookID, spec.Notification) (Result, error) {
			return Undelivered, errors.New("404 Not Found")
		}}
		h := d.hooks(teller)
		running(t, h)
		d.log.Publish(instanceBecame("active"))
		synctest.Wait()
		d.put(t, nil)
		synctest.Wait()
		tries := len(teller.lines())
		time.Sleep(time.Hour)
		if got := len(teller.lines()); got != tries {
			t.Errorf("it was tried %d times more", got-tries)
		}
		if len(h.queues) != 0 {
			t.Errorf("it is remembered: %v", h.queues)
		}
	})
}

// The engine publishes the last change of state after the instance was deleted. A hook that has announced a route needs
// that event.
func TestHookOfADeletedInstanceGetsItsLastEvent(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{"route": script(nil), "deaf": script(nil)})
		var groups []string
		teller := &recorder{respond: func(_ context.Context, id spec.HookID, n spec.Notification) (Result, error) {
			if id.Name == "deaf" {
				return Undelivered, errors.New("connection refused")
			}
			groups = append(groups, n.SyncGroup)
			return Delivered, nil
		}}
		h := d.hooks(teller)
		running(t, h)
		d.log.Publish(instanceBecame("active"))
		synctest.Wait()
		if _, err := d.store.Update(func(spec.Desired) ([]spec.Change, error) {
			return []spec.Change{{Kind: spec.KindVRRPInstance, Key: "web"}}, nil
		}); err != nil {
			t.Fatal(err)
		}
		d.log.Publish(instanceBecame("fault")) // the event after its deletion
		synctest.Wait()
		d.log.Publish(spec.Event{Type: spec.EventSpecChanged, Kind: spec.KindVRRPInstance, Name: "web"})
		synctest.Wait()
		time.Sleep(time.Second)
		d.log.Publish(instanceBecame("initialize"))
		synctest.Wait()
		var received []string
		for _, line := range teller.lines() {
			if line != "vrrp_instance/web/deaf untold active" {
				received = append(received, line)
			}
		}
		want := []string{
			"vrrp_instance/web/route told active",
			"vrrp_instance/web/route told fault",
			"vrrp_instance/web/route told initialize",
		}
		if diff := cmp.Diff(want, received); diff != "" {
			t.Errorf("told (-want +got):\n%s", diff)
		}
		if diff := cmp.Diff([]string{"all", "all", "all"}, groups); diff != "" {
			t.Errorf("sync groups (-want +got):\n%s", diff)
		}

		time.Sleep(time.Hour)
		before := len(teller.lines())
		d.log.Publish(instanceBecame("active"))
		time.Sleep(time.Hour)
		synctest.Wait()
		if after := len(teller.lines()); after != before {
			t.Errorf("told %d times more of what is long gone", after-before)
		}
		if len(h.queues) != 0 || len(h.definitions.until) != 0 ||
			h.definitions.previous[object{spec.KindVRRPInstance, "web"}].Objects() > 0 {
			t.Errorf("remembered: %v, %v", h.queues, h.definitions)
		}
	})
}

// Other notifications must not wait behind one that will never be accepted.
func TestRejectedNotificationIsDroppedAndReported(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{"pager": script(nil)})
		teller := &recorder{respond: func(_ context.Context, _ spec.HookID, n spec.Notification) (Result, error) {
			if n.Event.State.To == "backup" {
				return Rejected, errors.New("400 Bad Request")
			}
			return Delivered, nil
		}}
		h := d.hooks(teller)
		running(t, h)
		d.log.Publish(instanceBecame("backup"), instanceBecame("backup"), instanceBecame("active"))
		synctest.Wait()
		want := []string{
			"vrrp_instance/web/pager refused backup",
			"vrrp_instance/web/pager refused backup lost 1",
			"vrrp_instance/web/pager told active lost 2",
		}
		if diff := cmp.Diff(want, teller.lines()); diff != "" {
			t.Errorf("told (-want +got):\n%s", diff)
		}
		if diff := cmp.Diff(
			spec.HookStatus{Delivered: 1, Failures: 2, Lost: 2},
			h.Status()["vrrp_instance/web/pager"],
		); diff != "" {
			t.Errorf("status (-want +got):\n%s", diff)
		}
	})
}

func TestQueueIsBoundedAndCountsLosses(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{"pager": script(nil)})
		hang := make(chan struct{})
		teller := &recorder{respond: func(_ context.Context, _ spec.HookID, n spec.Notification) (Result, error) {
			if n.Event.State.To == "first" {
				<-hang
			}
			return Delivered, nil
		}}
		h := d.hooks(teller)
		disk := queue{}
		h.Store = disk
		running(t, h)
		d.log.Publish(instanceBecame("first"))
		synctest.Wait()
		for range Capacity + 5 {
			d.log.Publish(instanceBecame("backup"))
		}
		synctest.Wait()
		if got := h.Status()["vrrp_instance/web/pager"]; got.Waiting != Capacity || got.Lost != 6 {
			t.Errorf("%+v", got)
		}
		if len(disk) != Capacity {
			t.Errorf("%d are on disk, want no more than wait", len(disk))
		}
		close(hang)
		synctest.Wait()
		lines := teller.lines()
		if diff := cmp.Diff(
			[]string{
				"vrrp_instance/web/pager told first",
				"vrrp_instance/web/pager told backup lost 6",
				"vrrp_instance/web/pager told backup",
			},
			lines[:3],
		); diff != "" {
			t.Errorf("told (-want +got):\n%s", diff)
		}
		if len(lines) != Capacity {
			t.Errorf("told %d, want %d", len(lines), Capacity)
		}
	})
}

// queue is a NotificationStore in memory, by hook and revision.
type queue map[string]spec.Notification

func (q queue) Notifications() (map[spec.HookID][]spec.Notification, error) { return nil, nil }

func (q queue) Change(keep, forget map[spec.HookID][]spec.Notification) error {
	for id, all := range keep {
		for _, n := range all {
			q[fmt.Sprint(id, n.Event.Revision)] = n
		}
	}
	for id, all := range forget {
		for _, n := range all {
			delete(q, fmt.Sprint(id, n.Event.Revision))
		}
	}
	return nil
}

// Programs and requests must not take the processors from the thread that sends adverts.
func TestConcurrentDeliveriesAreLimited(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		hook spec.Hook
		most int64
	}{
		"programs": {script(nil), maxPrograms},
		"webhooks": {webhook("http://127.0.0.1/"), maxWebhooks},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				all := map[string]spec.Hook{}
				for n := range 3 * maxWebhooks {
					all[fmt.Sprint("hook", n)] = tt.hook
				}
				d := newDirector(t, store.InMemory(), all)
				var now atomic.Int64
				teller := &recorder{respond: func(context.Context, spec.HookID, spec.Notification) (Result, error) {
					if n := now.Add(1); n > tt.most {
						t.Errorf("%d at once", n)
					}
					time.Sleep(time.Second)
					now.Add(-1)
					return Delivered, nil
				}}
				running(t, d.hooks(teller))
				d.log.Publish(instanceBecame("active"))
				synctest.Wait()
				if n := now.Load(); n != tt.most {
					t.Errorf("%d at once, want %d", n, tt.most)
				}
				time.Sleep(time.Minute)
				synctest.Wait()
				if n := len(teller.lines()); n != len(all) {
					t.Errorf("%d were told", n)
				}
			})
		})
	}
}

func TestFailingHooksDoNotDelayOthers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		all := map[string]spec.Hook{"good": webhook("http://127.0.0.1/")}
		for n := range 10 * maxWebhooks {
			all[fmt.Sprint("silent", n)] = webhook("http://192.0.2.1/")
		}
		d := newDirector(t, store.InMemory(), all)
		teller := &recorder{respond: func(_ context.Context, id spec.HookID, _ spec.Notification) (Result, error) {
			if id.Name == "good" {
				return Delivered, nil
			}
			time.Sleep(10 * time.Second)
			return Undelivered, errors.New("not done within 10s")
		}}
		h := d.hooks(teller)
		running(t, h)
		d.log.Publish(instanceBecame("backup"))
		time.Sleep(time.Hour)
		for n := range uint64(100) {
			d.log.Publish(instanceBecame("active"))
			synctest.Wait()
			if got := h.Status()["vrrp_instance/web/good"]; got.Delivered != n+2 {
				t.Fatalf("%d were told at once, want %d", got.Delivered, n+2)
			}
			time.Sleep(time.Second)
		}
	})
}

// After a delivery, the next failure counts as the first one.
func TestRetryDelayIsResetAfterADelivery(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{"pager": script(nil)})
		begin, second := time.Now(), 0
		var failed, again time.Time
		teller := &recorder{respond: func(_ context.Context, _ spec.HookID, n spec.Notification) (Result, error) {
			if n.Event.State.To == "backup" {
				if time.Since(begin) < time.Hour {
					return Undelivered, errors.New("connection refused")
				}
				return Delivered, nil
			}
			if second++; second == 1 {
				failed = time.Now()
				return Undelivered, errors.New("connection refused")
			}
			again = time.Now()
			return Delivered, nil
		}}
		running(t, d.hooks(teller))
		d.log.Publish(instanceBecame("backup"), instanceBecame("active"))
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		if pause := again.Sub(failed); pause <= 0 || pause > firstRetryDelay {
			t.Errorf("it was tried again after %s", pause)
		}
	})
}

// Hooks that are too slow for the event log get an event that others were lost.
func TestLostEventsAreReported(t *testing.T) {
	t.Parallel()
	d := newDirector(t, store.InMemory(), map[string]spec.Hook{"pager": script(nil)})
	all := d.log
	d.log = event.New(2, all.Status().Revision)
	h := d.hooks(&recorder{})
	reader := &behind{Log: d.log, publish: func() {
		d.log.Publish(instanceBecame("backup"), instanceBecame("active"), instanceBecame("backup"))
	}}
	h.Events = reader
	teller := h.Notifier.(*recorder)
	stop := running(t, h)
	await(func() bool { return len(teller.lines()) >= 4 })
	stop()
	got := teller.lines()
	slices.Sort(got)
	want := []string{
		"virtual_server/web/pager told events_lost",
		"vrrp_instance/web/pager told active",
		"vrrp_instance/web/pager told backup",
		"vrrp_instance/web/pager told events_lost",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("told (-want +got):\n%s", diff)
	}
}

// behind is a log in which many events happen right after a reader has requested the first revision.
type behind struct {
	*event.Log
	publish func()
	once    sync.Once
}

func (b *behind) Read(after uint64) ([]spec.Event, <-chan struct{}, bool) {
	b.once.Do(b.publish)
	return b.Log.Read(after)
}

// Final events, such as leaving the active state, are delivered before the agent exits.
func TestStopDeliversPendingEvents(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{"pager": script(nil)})
		teller := &recorder{respond: func(context.Context, spec.HookID, spec.Notification) (Result, error) {
			time.Sleep(time.Second)
			return Delivered, nil
		}}
		stop := running(t, d.hooks(teller))
		synctest.Wait()
		d.log.Publish(instanceBecame("initialize"))
		stop()
		if diff := cmp.Diff([]string{"vrrp_instance/web/pager told initialize"}, teller.lines()); diff != "" {
			t.Errorf("told (-want +got):\n%s", diff)
		}
	})
}

func TestStopWaitsForHooksUpToALimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{"hangs": script(nil), "fails": script(nil)})
		stop := running(
			t,
			d.hooks(&recorder{respond: func(ctx context.Context, id spec.HookID, _ spec.Notification) (Result, error) {
				if id.Name == "hangs" {
					<-ctx.Done()
				}
				return Undelivered, errors.New("no")
			}}),
		)
		d.log.Publish(instanceBecame("initialize"))
		synctest.Wait()
		begin := time.Now()
		stop()
		if took := time.Since(begin); took > stopGrace {
			t.Errorf("it took %s", took)
		}
	})
}

// A killed agent leaves its file as it is. The next one delivers what is left, and repeats what may have been
// delivered.
func TestNextAgentDeliversWhatAKilledOneLeft(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		file := filepath.Join(dir, "state.db")
		s, err := store.Open(file)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		d := newDirector(t, s, map[string]spec.Hook{"pager": script(nil)})
		reached := make(chan struct{})
		h := d.hooks(&recorder{respond: func(ctx context.Context, _ spec.HookID, n spec.Notification) (Result, error) {
			if n.Event.State.To == "active" {
				close(reached)
				<-ctx.Done()
				return Undelivered, ctx.Err()
			}
			return Delivered, nil
		}})
		running(t, h)
		d.log.Publish(instanceBecame("backup"), instanceBecame("active"), instanceBecame("fault"))
		select {
		case <-reached:
		case <-time.After(waitTimeout):
			t.Fatal("the second notification was not tried")
		}

		content, err := os.ReadFile(file) // no write is in progress
		if err != nil {
			t.Fatal(err)
		}
		after := filepath.Join(dir, "after.db")
		if err := os.WriteFile(after, content, 0o600); err != nil {
			t.Fatal(err)
		}
		next, err := store.Open(after)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = next.Close() })
		teller := &recorder{}
		stop := running(t, (&director{log: event.New(event.Capacity, 1<<32), store: next}).hooks(teller))
		stop()
		if diff := cmp.Diff(
			[]string{"vrrp_instance/web/pager told active", "vrrp_instance/web/pager told fault"},
			teller.lines(),
		); diff != "" {
			t.Errorf("told by the next (-want +got):\n%s", diff)
		}
		left, err := store.NotificationsOf(next).Notifications()
		if err != nil || len(left) != 0 {
			t.Errorf("still kept: %v, %v", left, err)
		}
	})
}
