package check

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// tickPhase is where the agent's other jobs run in each second of a test. A series that is not aligned stays at 0.
const tickPhase = 300 * time.Millisecond

// runWithTicks runs a Checker that may align its series, until the test ends.
func runWithTicks(t *testing.T, d spec.Desired) (*Checker, *fakeProber) {
	t.Helper()
	prober, epoch := newFakeProber(), time.Now().Add(tickPhase-time.Hour)
	c := newChecker(prober, func(config *Config) {
		config.Jitter = evenly
		config.LastTick = func(at time.Time, period time.Duration) time.Time {
			return at.Add(-at.Sub(epoch) % period)
		}
	})
	c.Set(d)

	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- c.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return c, prober
}

// withProcessChecks adds check scripts that start no program, named p0, p1 and so on.
func withProcessChecks(d spec.Desired, count int) spec.Desired {
	for i := range count {
		name := fmt.Sprint("p", i)
		d = scripted(d, name)
		script := d.CheckScripts[name]
		script.Command, script.Process = nil, name
		d.CheckScripts[name] = script
	}
	return d
}

func phaseOf(rounds []time.Duration) time.Duration { return rounds[len(rounds)-1] % time.Second }

func gapsOf(rounds []time.Duration) (gaps []time.Duration) {
	for i := range len(rounds) - 1 {
		gaps = append(gaps, rounds[i+1]-rounds[i])
	}
	return gaps
}

func TestOnlyAFewChecksWithoutProgramsAreAligned(t *testing.T) {
	t.Parallel()
	server := checked(cluster(one), func(v *spec.HealthCheck) { v.Interval, v.Fall = spec.Duration(time.Second), 2 })
	fragile := checked(cluster(one), func(v *spec.HealthCheck) { v.Interval, v.Fall = spec.Duration(time.Second), 1 })

	for name, tt := range map[string]struct {
		state  spec.Desired
		target string
		want   time.Duration
	}{
		"a few checks":    {withProcessChecks(server, maxAligned-1), "p0", tickPhase},
		"one too many":    {withProcessChecks(server, maxAligned), "p0", 0},
		"a program":       {scripted(server, "program"), "/program", 0},
		"a real server's": {server, ofOne, tickPhase},
		"one with fall 1": {fragile, ofOne, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				_, prober := runWithTicks(t, tt.state)
				time.Sleep(5500 * time.Millisecond)

				rounds := prober.times(tt.target)
				if got := phaseOf(rounds); got != tt.want {
					t.Errorf("rounds at %v, want the phase %s", rounds, tt.want)
				}
				if gaps := gapsOf(rounds); slices.Max(gaps) > time.Second || slices.Min(gaps) < time.Second/2 {
					t.Errorf("gaps of %v, want half an interval to a whole one", gaps)
				}
			})
		})
	}
}

func TestAlignmentWaitsUntilFallAndRiseAreOver(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, prober := runWithTicks(t, withProcessChecks(cluster(), 1))
		time.Sleep(5500 * time.Millisecond)
		prober.times("p0")

		// The exit of a process starts a round outside of the phase.
		prober.set("p0", errRefused)
		c.mu.Lock()
		c.advance(c.waiting.next(), 0)
		c.mu.Unlock()

		// There are three failures, and the two passes of rise.
		time.Sleep(2500 * time.Millisecond)
		prober.set("p0", nil)
		time.Sleep(1600 * time.Millisecond)
		if gaps := gapsOf(prober.times("p0")); !slices.Equal(gaps, slices.Repeat([]time.Duration{time.Second}, 4)) {
			t.Errorf("gaps of %v, want four whole intervals", gaps)
		}

		time.Sleep(3 * time.Second)
		if rounds := prober.times("p0"); phaseOf(rounds) != tickPhase {
			t.Errorf("rounds at %v, want the phase %s again", rounds, tickPhase)
		}
	})
}
