package hook

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// eventsOf turns a story into events. "<" and ">" begin and end the last resort, and any other word is a new state.
func eventsOf(story string) (all []spec.Event) {
	words := strings.Fields(story)
	state, isLastResort := words[0], false

	for _, word := range words[1:] {
		e := instanceBecame(state)
		switch word {
		case "<":
			e.Type, isLastResort = spec.EventLastResortBegun, true
		case ">":
			e.Type, isLastResort = spec.EventLastResortEnded, false
		default:
			e.State.To = word
		}

		e.State.From, e.State.LastResort = state, isLastResort
		state = e.State.To
		all = append(all, e)
	}
	return all
}

func TestWebhooksSeeALastResortAsAFault(t *testing.T) {
	t.Parallel()
	webhook := func(states ...string) spec.Hook {
		return script(func(v *spec.Hook) { v.Command, v.Webhook, v.States = nil, &spec.Webhook{}, states })
	}

	// Each result has what a webhook for fault, one for all states and one for backup get.
	for story, want := range map[string]string{
		"active < backup > active":              "fault; fault backup active; backup",
		"active < initialize backup > active":   "fault; fault backup active; backup",
		"active < >":                            "fault; fault active; ",
		"backup < active backup >":              "fault fault; fault active fault backup; backup",
		"backup < active >":                     "fault; fault active; ",
		"active < backup fault > backup":        "fault; fault backup; backup backup",
		"active fault < backup >":               "fault; fault backup; backup",
		"backup < initialize":                   "fault; fault initialize; ",
		"initialize backup active fault backup": "fault; backup active fault backup; backup backup",
	} {
		synctest.Test(t, func(t *testing.T) {
			hooks := map[string]spec.Hook{"alert": webhook("fault"), "all": webhook(), "backup": webhook("backup"), "program": script(nil)}
			d := newDirector(t, store.InMemory(), hooks)

			var mu sync.Mutex
			states := map[string][]string{}
			running(t, d.hooks(&recorder{respond: func(_ context.Context, id spec.HookID, n spec.Notification) (Result, error) {
				mu.Lock()
				defer mu.Unlock()
				states[id.Name] = append(states[id.Name], n.Event.State.To)
				if n.Event.Type != spec.EventStateChanged || n.Event.State.LastResort {
					t.Errorf("%s: %s gets %s with %+v", story, id.Name, n.Event.Type, n.Event.State)
				}
				return Delivered, nil
			}}))

			d.log.Publish(eventsOf(story)...)
			time.Sleep(time.Second)
			synctest.Wait()

			of := func(hook string) string { return strings.Join(states[hook], " ") }
			if got := of("alert") + "; " + of("all") + "; " + of("backup"); got != want {
				t.Errorf("%s: the webhooks get %q, want %q", story, got, want)
			}
			if changes := strings.Fields(strings.NewReplacer("<", "", ">", "").Replace(story))[1:]; of("program") != strings.Join(changes, " ") {
				t.Errorf("%s: the program gets %q", story, of("program"))
			}
		})
	}
}
