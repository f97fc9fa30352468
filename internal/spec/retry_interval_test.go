package spec

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestRetryInterval(t *testing.T) {
	t.Parallel()
	for retry, tt := range map[time.Duration]struct {
		errs     FieldErrors
		recovery time.Duration
	}{
		0:                     {one("/retry_interval", "0s is out of range: use 10ms to 24h0m0s"), 3 * time.Second},
		10 * time.Millisecond: {nil, 3 * time.Second}, // shorter than the timeout
		time.Minute:           {nil, 61 * time.Second},
	} {
		v := DefaultHealthCheck()
		v.TCP, v.RetryInterval = &TCPCheck{}, new(Duration(retry))
		if diff := cmp.Diff(tt.errs, v.Validate()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", retry, diff)
		}
		if got := v.RecoveryTime(); got != tt.recovery {
			t.Errorf("%s: recovery takes %s, want %s", retry, got, tt.recovery)
		}
	}
}
