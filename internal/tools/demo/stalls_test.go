package demo

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"
)

func TestOnlyAStallRepeatsAStep(t *testing.T) {
	for name, tt := range map[string]struct {
		stall              time.Duration
		failures, attempts int
		passes             bool
	}{
		"loss on an idle host":  {stall: 0, failures: 1, attempts: 1},
		"loss in a short stall": {stall: minStall, failures: 1, attempts: 1},
		"loss in a stall":       {stall: time.Second, failures: 1, attempts: 2, passes: true},
		"loss in every attempt": {stall: time.Second, failures: 100, attempts: maxAttempts},
		"stall without a loss":  {stall: time.Second, attempts: 1, passes: true},
	} {
		d, attempts := &demo{progress: &progress{out: io.Discard}}, 0
		_, err := d.repeatIfStalled(func(context.Context) (string, error) {
			d.stalls.nanoseconds.Add(int64(tt.stall))
			if attempts++; attempts <= tt.failures {
				return "", errors.New("lost a request")
			}
			return "served", nil
		})(t.Context())

		if attempts != tt.attempts || (err == nil) != tt.passes {
			t.Errorf("%s: %d attempts and error %v, want %d and passes=%t", name, attempts, err, tt.attempts, tt.passes)
		}
	}
}
