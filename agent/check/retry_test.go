package check

import (
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// retried returns a service that checks one server every 10 s with a timeout of 2 s, and retries after 1 s.
func retried() spec.Desired {
	return checked(cluster(one), func(v *spec.HealthCheck) {
		v.Interval, v.Timeout = spec.Duration(10*time.Second), spec.Duration(2*time.Second)
		v.RetryInterval = new(spec.Duration(time.Second))
	})
}

// sharedWith adds a service "api" with the same server and check, but its own fall.
func sharedWith(d spec.Desired, fall int) (spec.Desired, spec.ServerKey) {
	d = d.Clone()
	check := *d.VirtualServers["web"].HealthCheck
	check.Fall = fall
	d.VirtualServers["api"] = spec.VirtualServer{HealthCheck: &check}
	server := spec.ServerKey{VirtualServer: "api", Address: key(one).Address}
	d.RealServers.Put(server, spec.DefaultRealServer())
	return d, server
}

func atSeconds(all ...time.Duration) []time.Duration {
	for i := range all {
		all[i] *= time.Second
	}
	return all
}

func TestRetryIntervalAppliesUntilTheServerPassesOrIsUnhealthy(t *testing.T) {
	t.Parallel()
	onBench(t, retried(), func(b bench) {
		b.pass(5 * time.Second)
		b.prober.set(ofOne, errRefused)
		b.pass(5500 * time.Millisecond)
		b.prober.set(ofOne, nil)
		b.pass(5 * time.Second)
		b.wantServer(key(one), spec.Healthy, "")
		b.prober.set(ofOne, errRefused)
		b.pass(8 * time.Second)
		b.wantServer(key(one), spec.Unhealthy, "connection refused")
		b.pass(10 * time.Second)
		b.prober.set(ofOne, nil)
		b.pass(20 * time.Second)
		b.wantTimes(ofOne, atSeconds(0, 10, 11, 21, 22, 23, 33, 43, 53)...)
	})
}

func TestRetryIntervalStartsWhenTheFailedCheckFinishes(t *testing.T) {
	t.Parallel()
	onBench(t, retried(), func(b bench) {
		b.pass(5 * time.Second)
		b.prober.slow(ofOne, time.Hour)
		b.pass(22 * time.Second)
		b.wantTimes(ofOne, atSeconds(0, 10, 13, 16, 26)...)
	})
}

func TestRoundThatOutlastsTheIntervalIsFollowedByAPause(t *testing.T) {
	t.Parallel()
	long := checked(retried(), func(v *spec.HealthCheck) {
		v.Interval, v.Timeout, v.RetryInterval = spec.Duration(2*time.Second), spec.Duration(5*time.Second), new(spec.Duration(time.Second))
	})
	onBench(t, long, func(b bench) {
		b.pass(3 * time.Second)
		b.prober.slow(ofOne, 3*time.Second)
		b.pass(5 * time.Second)
		b.wantServer(key(one), spec.Healthy, "")
		b.prober.slow(ofOne, time.Hour)
		b.pass(28 * time.Second)
		b.wantTimes(ofOne, atSeconds(0, 2, 4, 9, 15, 21, 28, 35)...)
	})
}

func TestRetryIntervalAppliesToAStuckCheck(t *testing.T) {
	t.Parallel()
	onBench(t, retried(), func(b bench) {
		b.pass(5 * time.Second)
		b.prober.ignoreTimeout(ofOne, 9*time.Second)
		b.pass(10500 * time.Millisecond)
		b.wantServer(key(one), spec.Unhealthy, errStuck.Error())
		b.pass(4 * time.Second)
	})
}

// Retries would make a shortage on the director worse.
func TestLocalErrorIsNotRetriedSooner(t *testing.T) {
	t.Parallel()
	onBench(t, retried(), func(b bench) {
		b.pass(5 * time.Second)
		b.prober.set(ofOne, syscall.EMFILE)
		b.pass(20 * time.Second)
		b.wantTimes(ofOne, atSeconds(0, 10, 20)...)
	})
}

func TestRetryIntervalCanBeSetOnARunningCheck(t *testing.T) {
	t.Parallel()
	onBench(t, checked(retried(), func(v *spec.HealthCheck) { v.RetryInterval = nil }), func(b bench) {
		b.pass(5 * time.Second)
		b.prober.set(ofOne, errRefused)
		b.Set(retried())
		b.pass(1500 * time.Millisecond)
		b.wantServer(key(one), spec.Healthy, "connection refused")
		b.pass(time.Second)
		b.wantServer(key(one), spec.Unhealthy, "connection refused")
	})
}

func TestSharedCheckIsRetriedForEveryService(t *testing.T) {
	t.Parallel()
	onBench(t, spec.Desired{}, func(b bench) {
		b.prober.set(ofOne, errRefused)
		b.Set(retried())
		b.pass(5 * time.Second)
		both, joined := sharedWith(retried(), 4)
		b.Set(both)
		b.pass(10 * time.Second)
		b.wantServer(joined, spec.Unhealthy, "connection refused")
		b.wantTimes(ofOne, atSeconds(0, 1, 2, 6, 7, 8)...)
	})
}

func TestChecksThatStartWithRetriesAreStillSpread(t *testing.T) {
	t.Parallel()
	onBench(t, spec.Desired{}, func(b bench) {
		b.jitter = func() float64 { return 0 }
		b.prober.set(ofOne, errRefused)
		b.Set(retried())
		b.pass(20 * time.Second)
		b.wantTimes(ofOne, atSeconds(0, 1, 2, 7, 17)...)
	})
}

func TestRetriesContinueAfterAHandover(t *testing.T) {
	t.Parallel()
	onBench(t, retried(), func(b bench) {
		b.pass(5 * time.Second)
		b.prober.set(ofOne, errRefused)
		b.pass(5500 * time.Millisecond)
		next := bench{t: b.t, prober: newFakeProber()}
		next.prober.begin = b.prober.begin
		next.prober.set(ofOne, errRefused)
		next.Checker = New(Standalone(next.prober))
		next.TakeOver(b.Snapshot())
		next.Set(retried())
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- next.Run(ctx) }()
		next.pass(12 * time.Second)
		next.wantTimes(ofOne, atSeconds(11, 12, 22)...)
		cancel()
		if err := <-ended; err != nil {
			b.t.Error(err)
		}
	})
}
