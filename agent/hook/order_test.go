package hook

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestProgramsOfDifferentRolesRunInOrder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		only := func(state string) spec.Hook { return script(func(v *spec.Hook) { v.States = []string{state} }) }
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{"up": only("active"), "down": only("backup"), "broken": only("fault"), "all": script(nil)})
		var order []string
		running(t, d.hooks(&recorder{respond: func(_ context.Context, id spec.HookID, _ spec.Notification) (Result, error) {
			switch id.Name {
			case "broken":
				return Undelivered, errors.New("no such file")
			case "all":
				time.Sleep(9 * time.Second)
				return Delivered, nil
			case "up":
				time.Sleep(3 * time.Second)
			}
			order = append(order, id.Name+time.Now().Format(" 5"))
			return Delivered, nil
		}}))
		d.log.Publish(instanceBecame("fault"), instanceBecame("active"), instanceBecame("backup"), instanceBecame("active"))
		time.Sleep(time.Minute)
		synctest.Wait()
		if diff := cmp.Diff([]string{"up 3", "down 3", "up 6"}, order); diff != "" {
			t.Errorf("programs and the seconds at which they ended (-want +got):\n%s", diff)
		}
	})
}

func TestProgramsOfAVirtualServerRunInOrderForEachSubject(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		takes := map[string]time.Duration{"down": 3 * time.Second, "up": time.Second, "unhealthy": 5 * time.Second, "healthy": time.Second}
		hooks := map[string]spec.Hook{}
		for state := range takes {
			hooks[state] = script(func(v *spec.Hook) { v.States = []string{state} })
		}
		d := newDirector(t, store.InMemory(), hooks)
		var mu sync.Mutex
		var order []string
		running(t, d.hooks(&recorder{respond: func(_ context.Context, id spec.HookID, n spec.Notification) (Result, error) {
			time.Sleep(takes[id.Name])
			mu.Lock()
			defer mu.Unlock()
			order = append(order, strings.TrimSpace(n.Event.Server+" "+id.Name)+time.Now().Format(" 5"))
			return Delivered, nil
		}}))
		server := func(name, to string) spec.Event { return became(spec.KindRealServer, "web", name, to) }
		service := func(to string) spec.Event { return became(spec.KindVirtualServer, "web", "", to) }
		d.log.Publish(server("a", "unhealthy"), server("b", "unhealthy"), service("down"),
			server("c", "healthy"), server("b", "healthy"), service("up"))
		time.Sleep(time.Minute)
		synctest.Wait()
		want := []string{"c healthy 1", "down 3", "up 4", "a unhealthy 5", "b unhealthy 10", "b healthy 11"}
		if diff := cmp.Diff(want, order); diff != "" {
			t.Errorf("programs and the seconds at which they ended (-want +got):\n%s", diff)
		}
	})
}
