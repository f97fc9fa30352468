package rollout

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

func TestEarlierWritesAreWithdrawnDuringAStall(t *testing.T) {
	t.Parallel()
	directors := startDirectors(t, "a", "b")

	for name, test := range map[string]struct {
		stall time.Duration
		lacks bool
		// failing is the number of the call that fails, from 1.
		failing int
		calls   string
		changed int
	}{
		"the write is only slow":    {time.Second, true, 0, "put a, put b", 2},
		"only the response is late": {time.Minute, false, 0, "put a, put b", 2},
		"the write completes":       {time.Minute, true, 0, "put a, undo a, put b, put a", 2},
		"the undo is unconfirmed":   {time.Minute, true, 2, "put a, undo a, put b, put a", 2},
		"the write fails":           {time.Minute, true, 3, "put a, undo a, put b, undo b", 0},
		"the repetition fails":      {time.Minute, true, 4, "put a, undo a, put b, put a, undo b", 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			var calls []string
			call := func(text string) error {
				mu.Lock()
				defer mu.Unlock()
				if calls = append(calls, text); len(calls) == test.failing {
					return errors.New("rejected")
				}
				return nil
			}

			plan := Change[int]{}.InBatches(directors)
			plan.MustAgree = true
			plan.Lacks = func(context.Context, *cluster.Director) bool { return test.lacks }
			result := Run(t.Context(), plan, Writer[int]{
				Writable: alwaysWritable,
				Put: func(_ context.Context, d *cluster.Director, _ Step) (int, error) {
					if d.Name == "b" {
						time.Sleep(test.stall)
					}
					return 0, call("put " + d.Name)
				},
				Undo: func(_ context.Context, d *cluster.Director) error { return call("undo " + d.Name) },
			})

			if got, changed := strings.Join(calls, ", "), len(result.Written.Values()); got != test.calls || changed != test.changed {
				t.Errorf("%s: %q changed %d directors, want %q and %d", name, got, changed, test.calls, test.changed)
			}
		})
	}
}
