package system

import "testing"

func TestEveryCauseWakesSomething(t *testing.T) {
	t.Parallel()

	for cause, sleepers := range wakeups {
		if len(sleepers) == 0 {
			t.Errorf("cause %d has no row in wakeups", cause)
		}
	}
}
