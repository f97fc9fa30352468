package ipvssettings

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
)

func TestStatus_ReportsAFailedReadOnlyWhileItLasts(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ passFails bool }{
		"after a successful pass": {},
		"after a failed pass":     {passFails: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				b := newBench(t, drift.Repair)
				nextReason := func() string {
					time.Sleep(maxAge)
					state, _ := b.Status(t.Context())
					return state.Reason
				}

				if test.passFails {
					b.machine.Remove("eth0")
				}
				b.Set(new(settingsOf(t, syncing)))
				if err := b.Sync(t.Context()); (err != nil) != test.passFails {
					t.Fatalf("the pass returned %v", err)
				}
				before := nextReason()

				failure := errors.New("no reply")
				b.kernel.FailWith(failure)
				if got := nextReason(); got != failure.Error() {
					t.Errorf("during the failure, the reason is %q, want %q", got, failure)
				}

				b.kernel.FailWith(nil)
				if got := nextReason(); got != before {
					t.Errorf("after the failure, the reason is %q, want %q", got, before)
				}
			})
		})
	}
}
