package hook

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// batching is a director that holds its events back, so that the test decides which of them Hooks reads together.
type batching struct {
	*director
	hooks   *Hooks
	pending []spec.Event

	mu sync.Mutex
	// received has the states that the hook of each instance was given.
	received map[string][]string
}

func newBatching(t *testing.T, capacity int) *batching {
	b := &batching{director: &director{log: event.New(capacity, 0), store: store.InMemory()}, received: map[string][]string{}}
	b.hooks = b.director.hooks(b)
	b.hooks.State = func(spec.Subject) *spec.StateChange { return &spec.StateChange{To: "active"} }
	b.store.OnRecorded(func(after spec.Desired, changes []spec.Change, _ spec.HistoryEntry) {
		b.hooks.Committed(after, changes)
		for _, c := range changes {
			b.pending = append(b.pending, c.Kind.Named(c.Key).Event(spec.EventSpecChanged))
		}
	})
	running(t, b.hooks)
	synctest.Wait()
	return b
}

func (b *batching) Notify(_ context.Context, id spec.HookID, _ spec.Hook, n spec.Notification) (Result, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if n.Event.State != nil {
		b.received[id.Object] = append(b.received[id.Object], n.Event.State.To)
	}
	return Delivered, nil
}

func (b *batching) commit(t *testing.T, changes ...spec.Change) {
	t.Helper()
	if _, err := b.store.Update(func(spec.Desired) ([]spec.Change, error) { return changes, nil }); err != nil {
		t.Fatal(err)
	}
}

// flush publishes the pending events as one batch, and waits for their deliveries.
func (b *batching) flush() {
	b.log.Publish(b.pending...)
	b.pending = nil
	synctest.Wait()
}

func instanceWith(name string, notify map[string]spec.Hook) spec.Change {
	return spec.Change{Kind: spec.KindVRRPInstance, Key: name, Value: spec.VRRPInstance{Notify: notify}}
}

func TestEveryStateIsDeliveredInAnyBatching(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		synctest.Test(t, func(t *testing.T) {
			random, b := rand.New(rand.NewPCG(seed, 0)), newBatching(t, event.Capacity)
			names, want := []string{"a", "b", "c"}, map[string][]string{}
			for step := range 40 {
				d := b.store.Desired()
				name, other := names[random.IntN(len(names))], names[random.IntN(len(names))]
				_, exists := d.VRRPInstances[name]
				_, otherExists := d.VRRPInstances[other]
				switch action := random.IntN(4); {
				case !exists:
					b.commit(t, instanceWith(name, map[string]spec.Hook{"pager": script(nil)}))
				case action == 0:
					b.commit(t, spec.Change{Kind: spec.KindVRRPInstance, Key: name})
				case action == 1 && !otherExists:
					b.commit(t, spec.VRRPInstanceKind.Rename(d, name, other)...)
				}

				// Also for a deleted instance, which makes its last transition after the commit.
				state := fmt.Sprint("state ", step)
				b.pending = append(b.pending, became(spec.KindVRRPInstance, name, "", state))
				want[name] = append(want[name], state)
				if random.IntN(5) == 0 {
					b.flush()
				}
			}
			b.flush()

			if diff := cmp.Diff(want, b.received); diff != "" {
				t.Errorf("seed %d: states (-want +got):\n%s", seed, diff)
			}
			for id := range b.hooks.queues {
				if _, exists := b.store.Desired().Hook(id); !exists {
					t.Errorf("seed %d: the queue of %s was not removed", seed, id)
				}
			}
		})
	}
}

func TestHookThatIsRemovedJustBeforeItsObjectIsNotCalled(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := newBatching(t, event.Capacity)
		b.commit(t, instanceWith("web", map[string]spec.Hook{"pager": script(nil)}))
		b.flush()

		b.commit(t, instanceWith("web", nil))
		b.commit(t, spec.Change{Kind: spec.KindVRRPInstance, Key: "web"})
		b.pending = append(b.pending, instanceBecame("initialize"))
		b.flush()
		if len(b.received) > 0 {
			t.Errorf("the hook received %v", b.received)
		}
	})
}

func TestConvergingHookRunsIfTheEventOfItsCreationIsLost(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := newBatching(t, 1)
		b.commit(t, instanceWith("web", moveHook(noRepeat)))
		b.commit(t, instanceWith("other", nil))
		b.flush()

		time.Sleep(2 * convergeInterval)
		synctest.Wait()
		if diff := cmp.Diff(map[string][]string{"web": {"active"}}, b.received); diff != "" {
			t.Errorf("states (-want +got):\n%s", diff)
		}
	})
}
