package realtime

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	var p WakeupLatency
	p.recent.observe(Kernel{}.Now(), time.Minute)
	if doubts := p.Doubts(spec.DefaultVRRPInstance()); p.Jitter() != time.Minute || len(doubts) != 1 {
		t.Errorf("Jitter returned %s and Doubts %v, want 1m and one warning", p.Jitter(), doubts)
	}
}
