package wait

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/terraform-plugin-log/tflogtest"
)

func TestUntil(t *testing.T) {
	t.Parallel()
	broken := errors.New("broken")

	for name, tt := range map[string]struct {
		doneAfter, deadline time.Duration
		failure             error
		took                time.Duration
		timesOut            bool
		logs                []string
	}{
		"done immediately": {deadline: time.Hour},
		"fails":            {deadline: time.Hour, failure: broken},
		"done in time": {doneAfter: 3 * time.Second, deadline: time.Hour, took: 3 * time.Second,
			logs: []string{"waiting up to 10s for a drain on d1, d2", "finished waiting for a drain on d1, d2 after 3s"}},
		"done at the limit": {doneAfter: 10 * time.Second, deadline: time.Hour, took: 10 * time.Second, logs: []string{"waiting", "finished"}},
		"never done": {doneAfter: time.Hour, deadline: time.Hour, took: 10 * time.Second, timesOut: true,
			logs: []string{"waiting up to 10s", "stopped waiting for a drain on d1, d2 after 10s"}},
		"the context ends first": {doneAfter: time.Hour, deadline: 4 * time.Second, took: 4 * time.Second, timesOut: true,
			logs: []string{"waiting up to 4s", "stopped waiting"}},
		"fails later": {doneAfter: 2 * time.Second, deadline: time.Hour, failure: broken, took: 2 * time.Second,
			logs: []string{"waiting up to 10s", "stopped waiting for a drain on d1, d2 after 2s"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log strings.Builder
			ctx, cancel := context.WithTimeout(tflogtest.RootLogger(t.Context(), &log), tt.deadline)
			defer cancel()

			began := time.Now()
			err := For{What: "a drain", Directors: []string{"d1", "d2"}, Limit: 10 * time.Second, Poll: time.Second}.Until(ctx,
				func() (bool, error) {
					if time.Since(began) < tt.doneAfter {
						return false, nil
					}
					return true, tt.failure
				})

			if IsTimeout(err) != tt.timesOut || !tt.timesOut && !errors.Is(err, tt.failure) || time.Since(began) != tt.took {
				t.Errorf("%s: %v after %s", name, err, time.Since(began))
			}
			if strings.Count(log.String(), "\n") != len(tt.logs) {
				t.Errorf("%s: the log is\n%s", name, &log)
			}
			for _, want := range tt.logs {
				if !strings.Contains(log.String(), want) {
					t.Errorf("%s: the log lacks %q:\n%s", name, want, &log)
				}
			}
		})
	}
}

func TestTimeoutNamesTheWaitAndComesAtTheLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		drain := For{What: "a drain", Directors: []string{"d1"}, Limit: 100 * time.Millisecond, Poll: time.Second}
		err := drain.Until(t.Context(), func() (bool, error) { return false, nil })

		const want = "timed out after 100ms of waiting for a drain on d1"
		if err == nil || err.Error() != want || time.Since(began) != drain.Limit {
			t.Errorf("%v after %s, want %q", err, time.Since(began), want)
		}
	})
}

func TestSleepWithoutALimitLogsNothing(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	ctx, cancel := context.WithTimeout(tflogtest.RootLogger(t.Context(), &log), time.Hour)
	defer cancel()

	if lasted := (For{What: "a delay"}).Sleep(ctx); !lasted || log.Len() > 0 {
		t.Errorf("Sleep = %v, and logs %s", lasted, &log)
	}
}
