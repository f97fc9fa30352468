package traffic

import (
	"os"
	"testing"
	"time"
)

func TestProbeSlowsDownOnlyWhileResponsesAreSlow(t *testing.T) {
	const ms = time.Millisecond
	p := &Probe{every: 5 * ms}
	for _, phase := range []struct{ limit, latency, want time.Duration }{
		{0, 200 * ms, 5 * ms},
		{50 * ms, 200 * ms, 50 * ms},
		{50 * ms, 10 * ms, 30 * ms},
		{50 * ms, ms, 5 * ms},
	} {
		p.MaxInterval = phase.limit
		for range 100 {
			p.recordLatency(phase.latency)
			p.failed(time.Now(), os.ErrDeadlineExceeded)
		}
		if got := p.interval().Round(ms); got != phase.want {
			t.Errorf("limit %s, latency %s: the interval is %s, want %s", phase.limit, phase.latency, got, phase.want)
		}
	}
}
