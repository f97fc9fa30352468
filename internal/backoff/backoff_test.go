package backoff

import (
	"fmt"
	"testing"
	"time"
)

func TestPausesDoubleUpToTheMaximum(t *testing.T) {
	t.Parallel()
	series := Doubling{First: time.Second, Max: 5 * time.Second}

	var pauses []time.Duration
	var pause time.Duration
	for range 5 {
		pause = series.After(pause)
		pauses = append(pauses, pause)
	}
	if got, want := fmt.Sprint(pauses), "[1s 2s 4s 5s 5s]"; got != want {
		t.Errorf("the pauses are %s, want %s", got, want)
	}
}
