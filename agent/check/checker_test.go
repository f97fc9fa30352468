package check

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/event"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// fakeProber responds as configured and records when it was called.
type fakeProber struct {
	begin time.Time

	mu           sync.Mutex
	response     map[string]error         // by target; others succeed
	takes        map[string]time.Duration // the response time
	uncancelable map[string]bool          // ignores the context
	calls        map[string][]time.Duration
	now          map[string]context.Context // current probes
	overlap      []string                   // targets with two concurrent probes
}

// weighs is the response of a script that passes with a weight.
type weighs int

func (weighs) Error() string { return "a weight" }

func newFakeProber() *fakeProber {
	return &fakeProber{
		begin: time.Now(), response: map[string]error{}, takes: map[string]time.Duration{}, uncancelable: map[string]bool{},
		calls: map[string][]time.Duration{}, now: map[string]context.Context{},
	}
}

func (f *fakeProber) Server(ctx context.Context, check probe.ServerCheck) error {
	return f.probe(ctx, check.Server.String())
}

func (f *fakeProber) Script(ctx context.Context, script spec.CheckScript) error {
	if script.Process != "" {
		return f.probe(ctx, script.Process)
	}
	return f.probe(ctx, script.Command[0])
}

func (f *fakeProber) probe(ctx context.Context, target string) error {
	f.mu.Lock()
	f.calls[target] = append(f.calls[target], time.Since(f.begin))
	if other := f.now[target]; other != nil && other.Err() == nil {
		f.overlap = append(f.overlap, target)
	}
	f.now[target] = ctx
	takes, uncancelable := f.takes[target], f.uncancelable[target]
	f.mu.Unlock()
	var cut error
	if uncancelable {
		time.Sleep(takes)
	} else {
		select {
		case <-time.After(takes):
		case <-ctx.Done():
			cut = context.Cause(ctx)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.now[target] == ctx {
		delete(f.now, target)
	}
	if cut != nil {
		return cut
	}
	if weight, passes := errors.AsType[weighs](f.response[target]); passes {
		probe.ReportWeight(ctx, int(weight))
		return nil
	}
	return f.response[target]
}

// set sets the result of a target.
func (f *fakeProber) set(target string, response error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.response[target] = response
}

// slow sets how long a target takes to respond. It respects the timeout.
func (f *fakeProber) slow(target string, takes time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.takes[target], f.uncancelable[target] = takes, false
}

// ignoreTimeout sets how long a target takes to respond, ignoring the timeout.
func (f *fakeProber) ignoreTimeout(target string, takes time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.takes[target], f.uncancelable[target] = takes, true
}

// times returns when a target was probed since the last call, relative to the start of the test.
func (f *fakeProber) times(target string) []time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer delete(f.calls, target)
	return f.calls[target]
}

// bench is a running Checker with a fake prober and a fake clock.
type bench struct {
	*Checker
	t       *testing.T
	prober  *fakeProber
	changes *int
	log     *bytes.Buffer
	events  *event.Log
	places  *places
}

// fakeStarter supports all checks of servers but those that set a weight, which only a goroutine can report.
type fakeStarter struct {
	Starter
	prober *fakeProber
}

func (f fakeStarter) Start(check probe.ServerCheck, over func(time.Time, error)) (end func(error), ok bool) {
	if check.Script != nil && check.Script.DynamicWeight {
		return nil, false
	}

	ctx, end := context.WithCancelCause(context.Background())
	go func() {
		err := f.prober.Server(ctx, check)
		over(time.Now(), err)
	}()
	return end, true
}

// onBench runs a test twice, with a Checker that has been configured with d: with a goroutine for each round, and with
// a Starter.
func onBench(t *testing.T, d spec.Desired, test func(bench)) {
	t.Helper()
	t.Run("probed", func(t *testing.T) {
		t.Parallel()
		onOneBench(t, d, func(*fakeProber) Starter { return NoStarter() }, test)
	})
	t.Run("started", func(t *testing.T) {
		t.Parallel()
		onOneBench(t, d, func(p *fakeProber) Starter {
			return fakeStarter{NoStarter(), p}
		}, test)
	})
}

func onOneBench(t *testing.T, d spec.Desired, starter func(*fakeProber) Starter, test func(bench)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := bench{
			t:       t,
			prober:  newFakeProber(),
			changes: new(int),
			log:     new(bytes.Buffer),
			events:  event.New(event.Capacity, 0),
			places:  &places{},
		}
		var mu sync.Mutex
		b.Checker = newChecker(b.prober, func(config *Config) {
			config.Starter = starter(b.prober)
			config.Log = slog.New(slog.NewTextHandler(b.log, nil))
			config.Publish = b.events.Publish
			config.Jitter = evenly
			config.Presence = b.places
			config.Changed = func(...string) {
				mu.Lock()
				defer mu.Unlock()
				*b.changes++
			}
		})
		b.Set(d)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- b.Run(ctx) }()
		test(b)
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("Run: %v", err)
		}
		if b.prober.overlap != nil {
			t.Errorf("probed twice at a time: %v", b.prober.overlap)
		}
	})
}

// newChecker returns a Checker with a change to the Standalone configuration.
func newChecker(prober Prober, change func(*Config)) *Checker {
	config := Standalone(prober)
	change(&config)
	return New(config)
}

// newEvenChecker returns a Checker whose rounds start at predictable times.
func newEvenChecker(prober Prober) *Checker {
	return newChecker(prober, func(config *Config) { config.Jitter = evenly })
}

// evenly makes the second round start one interval after the first.
func evenly() float64 { return 0.5 }

// pass waits for d, and slightly longer, so that what is due at its end has happened.
func (b bench) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (b bench) wantServer(key spec.ServerKey, v spec.Health, reason string) {
	b.t.Helper()
	gotVerdict, gotReason := b.Server(key)
	if gotVerdict != v || gotReason != reason {
		b.t.Errorf("%s is %s (%q), want %s (%q)", key, gotVerdict, gotReason, v, reason)
	}
}

func (b bench) wantScript(name string, want spec.Health) {
	b.t.Helper()
	passing := want == spec.Healthy
	known := want != spec.HealthUnknown

	gotPassing, gotKnown := b.Script(name)
	if gotPassing != passing || gotKnown != known {
		b.t.Errorf("script %s: passing %t, known %t, want %t and %t", name, gotPassing, gotKnown, passing, known)
	}
}

func (b bench) wantTimes(target string, want ...time.Duration) {
	b.t.Helper()
	if diff := cmp.Diff(want, b.prober.times(target)); diff != "" {
		b.t.Errorf("times at which %s was probed (-want +got):\n%s", target, diff)
	}
}

// cluster returns a service "web" with these servers and a TCP check every second.
func cluster(servers ...string) spec.Desired {
	d := spec.Desired{}.Clone()
	check := spec.HealthCheck{
		Interval: spec.Duration(time.Second), Timeout: spec.Duration(time.Second), Rise: 2, Fall: 3,
		Probes: spec.Probes{TCP: &spec.TCPCheck{}},
	}
	d.VirtualServers["web"] = spec.VirtualServer{HealthCheck: &check}
	for _, s := range servers {
		d.RealServers.Put(key(s), spec.DefaultRealServer())
	}
	return d
}

// checked returns the state after a change of the health check.
func checked(d spec.Desired, change func(*spec.HealthCheck)) spec.Desired {
	d = d.Clone()
	service := d.VirtualServers["web"]
	check := *service.HealthCheck
	change(&check)
	service.HealthCheck = &check
	d.VirtualServers["web"] = service
	return d
}

// scripted returns the state with a check script that runs every second.
func scripted(d spec.Desired, name string) spec.Desired {
	d = d.Clone()
	d.CheckScripts[name] = spec.CheckScript{
		Command: []string{
			"/" + name,
		},
		Interval: spec.Duration(time.Second),
		Timeout:  spec.Duration(time.Second),
		Rise:     2,
		Fall:     2,
	}
	return d
}

// tracking returns the state with an instance that tracks a script.
func tracking(d spec.Desired, name string) spec.Desired {
	d = d.Clone()
	d.VRRPInstances["vi"] = spec.VRRPInstance{TrackScripts: map[string]spec.Track{name: {}}}
	return d
}

func without(d spec.Desired, name string) spec.Desired {
	d = d.Clone()
	delete(d.CheckScripts, name)
	return d
}

var errRefused = errors.New("connection refused")

const (
	one   = "192.0.2.21:80"
	two   = "192.0.2.22:80"
	ofOne = "web/" + one
	ofTwo = "web/" + two
)

func TestServerHealthIsUnknownBeforeTheFirstResult(t *testing.T) {
	t.Parallel()
	onBench(t, spec.Desired{}, func(b bench) {
		b.prober.slow(ofOne, 100*time.Millisecond)
		b.Set(cluster(one))
		b.pass(50 * time.Millisecond)
		b.wantServer(key(one), spec.HealthUnknown, "not checked yet")
		b.pass(50 * time.Millisecond)
		b.wantServer(key(one), spec.Healthy, "")
		b.wantServer(key(two), spec.HealthUnknown, "not checked yet") // no such server
	})
}

// One lost packet must not remove a server that was in use.
func TestServerThatHasNeverPassedIsSuspectedBeforeItIsUnhealthy(t *testing.T) {
	t.Parallel()
	onBench(t, spec.Desired{}, func(b bench) {
		b.prober.set(ofOne, errRefused)
		b.Set(cluster(one))
		b.pass(1500 * time.Millisecond)
		b.wantServer(key(one), spec.SuspectedUnhealthy, "connection refused")
		b.pass(time.Second)
		b.wantServer(key(one), spec.Unhealthy, "connection refused")
	})
}

// A server may have a health check of its own.
func TestServersOwnHealthCheckReplacesThatOfTheService(t *testing.T) {
	t.Parallel()
	d := cluster(one, two)
	check := *d.VirtualServers["web"].HealthCheck
	check.Interval = spec.Duration(3 * time.Second)
	d.RealServers.Put(key(two), spec.RealServer{HealthCheck: &check})
	onBench(t, d, func(b bench) {
		b.pass(3500 * time.Millisecond)
		b.wantTimes(ofOne, 0, time.Second, 2*time.Second, 3*time.Second)
		b.wantTimes(ofTwo, 0, 3*time.Second)
	})
}

func TestServerFollowsRiseAndFall(t *testing.T) {
	t.Parallel()
	onBench(t, cluster(one), func(b bench) {
		b.pass(500 * time.Millisecond)
		b.wantServer(key(one), spec.Healthy, "")
		b.prober.set(ofOne, errRefused)
		b.pass(2 * time.Second)
		b.wantServer(key(one), spec.Healthy, "connection refused") // it fails, but is still healthy
		b.pass(time.Second)
		b.wantServer(key(one), spec.Unhealthy, "connection refused")
		b.prober.set(ofOne, nil)
		b.pass(time.Second)
		b.wantServer(key(one), spec.Unhealthy, "connection refused") // why it is still unhealthy
		b.pass(time.Second)
		b.wantServer(key(one), spec.Healthy, "")
		if *b.changes != 3 {
			b.t.Errorf("Changed was called %d times, want 3", *b.changes)
		}
	})
}

// The subscriber of the events logs them.
func TestRoundsAreNotLogged(t *testing.T) {
	t.Parallel()
	onBench(t, scripted(cluster(one), "xyz"), func(b bench) {
		b.pass(1500 * time.Millisecond)
		b.prober.set(ofOne, errRefused)
		b.pass(10 * time.Second)
		if text := b.log.String(); text != "" {
			b.t.Errorf("the log has\n%s", text)
		}
	})
}

func TestRoundsKeepTheirInterval(t *testing.T) {
	t.Parallel()
	onBench(t, spec.Desired{}, func(b bench) {
		b.prober.slow(ofOne, 700*time.Millisecond)
		b.Set(cluster(one, two))
		b.pass(2500 * time.Millisecond)
		// The interval is from start to start, however long a round takes.
		b.wantTimes(ofOne, 0, time.Second, 2*time.Second)
		b.wantTimes(ofTwo, 0, time.Second, 2*time.Second)
	})
}

func TestSlowServerDoesNotDelayOthers(t *testing.T) {
	t.Parallel()
	onBench(t, spec.Desired{}, func(b bench) {
		b.prober.slow(ofOne, time.Hour)
		b.Set(cluster(one, two))
		b.pass(3500 * time.Millisecond)
		b.wantServer(key(one), spec.Unhealthy, "no response within 1s")
		b.wantServer(key(two), spec.Healthy, "")
		b.wantTimes(ofTwo, 0, time.Second, 2*time.Second, 3*time.Second)
	})
}

func TestProbeThatIgnoresItsTimeoutFails(t *testing.T) {
	t.Parallel()
	onBench(t, cluster(one), func(b bench) {
		b.pass(500 * time.Millisecond)
		b.prober.ignoreTimeout(ofOne, 20*time.Second)
		b.pass(2500 * time.Millisecond) // started at 1 s, late at 3 s
		b.wantServer(key(one), spec.Healthy, errStuck.Error())
		b.pass(2 * time.Second)
		b.wantServer(key(one), spec.Unhealthy, errStuck.Error())
		b.wantTimes(ofOne, 0, time.Second) // no second round starts meanwhile
		b.prober.slow(ofOne, 0)
		b.pass(16500 * time.Millisecond)
		// It has ended after 21 s. The missed rounds are not made up for.
		b.wantTimes(ofOne, 21*time.Second)
		if m := b.Metrics(); m.Stuck != 1 || m.Skipped != 19 || m.UnderWay != 0 {
			b.t.Errorf("counted: %+v", m)
		}
	})
}

func TestLateRoundCountsAsOneFailure(t *testing.T) {
	t.Parallel()
	d := checked(cluster(one), func(v *spec.HealthCheck) { v.Fall = 2 })
	onBench(t, d, func(b bench) {
		b.pass(500 * time.Millisecond)
		b.prober.set(ofOne, errRefused)
		b.prober.ignoreTimeout(ofOne, 2500*time.Millisecond)
		b.pass(time.Second) // started at 1 s, late at 3 s, ended at 3.5 s
		b.prober.ignoreTimeout(ofOne, 0)
		b.pass(2200 * time.Millisecond)
		b.wantServer(key(one), spec.Healthy, errStuck.Error())
		b.prober.set(ofOne, nil)
		b.pass(2 * time.Second)
		b.wantServer(key(one), spec.Healthy, "")
	})
}

func TestFirstRoundsStartAsFastAsServersRespond(t *testing.T) {
	t.Parallel()
	const n = 2000
	var servers []string
	for i := range n {
		servers = append(servers, fmt.Sprintf("192.0.2.%d:%d", i%200+1, 80+i/200))
	}
	rarely := checked(cluster(servers...), func(v *spec.HealthCheck) { v.Interval = spec.Duration(time.Minute) })
	for name, c := range map[string]struct {
		response, last time.Duration // how long each server takes, and when the last first round may start
		silent         int           // every nth server never responds
	}{
		"at once":          {0, 0, 0},
		"in 10 ms":         {10 * time.Millisecond, 250 * time.Millisecond, 0},
		"one in 10 silent": {0, n / 10 * firstStep, 10},
		"all silent":       {time.Hour, 2400 * time.Millisecond, 0}, // from 1 s on, timeouts make room
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onBench(t, spec.Desired{}, func(b bench) {
				for i, s := range servers {
					b.prober.slow("web/"+s, c.response)
					if c.silent > 0 && i%c.silent == 0 {
						b.prober.slow("web/"+s, time.Hour)
					}
				}
				b.Set(rarely)
				b.pass(10 * time.Second)
				var first []time.Duration
				for _, s := range servers {
					first = append(first, b.prober.times("web/"+s)...)
				}
				slices.Sort(first)
				if len(first) != n || first[firstBurst-1] != 0 || first[n-1] > c.last || first[n-1] < c.last*3/4 {
					b.t.Errorf("%d servers were probed, the first ones after %s and the last one after %s, which may be up to %s",
						len(first), first[firstBurst-1], first[n-1], c.last)
				}
			})
		})
	}
}

func TestEachServiceHasAServerBeforeAnyHasTwo(t *testing.T) {
	t.Parallel()
	const services, servers = 100, 10
	d := cluster()
	check := d.VirtualServers["web"]
	delete(d.VirtualServers, "web")
	for i := range services {
		name := fmt.Sprintf("web%d", i)
		d.VirtualServers[name] = check
		for k := range servers {
			d.RealServers.Put(spec.ServerKey{VirtualServer: name, Address: netip.MustParseAddrPort(fmt.Sprintf("192.0.2.%d:%d", k+1, 80+i))}, spec.DefaultRealServer())
		}
	}
	onBench(t, spec.Desired{}, func(b bench) {
		for name := range d.VirtualServers {
			for address := range d.RealServers[name] {
				b.prober.slow(spec.ServerKey{VirtualServer: name, Address: address}.String(), time.Hour)
			}
		}
		b.Set(d)
		b.pass((services - firstBurst) * firstStep)
		all := 0
		for name := range d.VirtualServers {
			probed := 0
			for address := range d.RealServers[name] {
				probed += len(b.prober.times(spec.ServerKey{VirtualServer: name, Address: address}.String()))
			}
			if probed == 0 {
				b.t.Errorf("no server of %s was probed", name)
			}
			all += probed
		}
		if all > services+1 {
			b.t.Errorf("%d servers of %d services were probed", all, services)
		}
	})
}

func TestLaterRoundsAreSpreadOverTheInterval(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var servers []string
		for i := range 100 {
			servers = append(servers, fmt.Sprintf("192.0.2.%d:80", i+1))
		}
		prober := newFakeProber()
		next := 0.0
		c := newChecker(prober, func(config *Config) { config.Jitter = func() float64 { next += 0.01; return next - 0.01 } })
		c.Set(checked(cluster(servers...), func(v *spec.HealthCheck) { v.Interval = spec.Duration(time.Minute) }))
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute+30*time.Second)
		defer cancel()
		if err := c.Run(ctx); err != nil {
			t.Error(err)
		}
		perPart := make([]int, 6) // parts of the interval
		for _, s := range servers {
			times := prober.times("web/" + s)
			for i, at := range times {
				switch {
				case i == 0 && at > time.Second:
					t.Errorf("%s is first checked after %s", s, at)
				case i > 0 && (at-times[i-1] < 30*time.Second-batchStart || at-times[i-1] > time.Minute+earlyStart):
					t.Errorf("%s is checked again after %s", s, at-times[i-1])
				case i > 2 && (at-times[i-1]-time.Minute).Abs() > earlyStart:
					t.Errorf("%s is checked %s after the time before", s, at-times[i-1])
				}
			}
			perPart[int(times[len(times)-1]/(10*time.Second))%6]++
		}
		for i, n := range perPart {
			if n < 10 || n > 24 {
				t.Errorf("%d of 100 checks fall into sixth %d of the interval", n, i+1)
			}
		}
	})
}

func TestRoundsShareWakeupsInSmallBatches(t *testing.T) {
	t.Parallel()
	const seconds = 10
	for _, count := range []int{40, 200, 1000} {
		synctest.Test(t, func(t *testing.T) {
			var servers []string
			for i := range count {
				servers = append(servers, fmt.Sprintf("192.0.2.1:%d", i+1))
			}
			prober, next := newFakeProber(), 0.0
			c := newChecker(prober, func(config *Config) { config.Jitter = func() float64 { next += 1 / float64(count+1); return next } })
			c.Set(checked(cluster(servers...), func(v *spec.HealthCheck) { v.Interval = spec.Duration(time.Second) }))
			ctx, cancel := context.WithTimeout(t.Context(), (seconds+3)*time.Second)
			defer cancel()
			if err := c.Run(ctx); err != nil {
				t.Error(err)
			}
			batches := map[time.Duration]int{}
			for _, s := range servers {
				times := prober.times("web/" + s)[2:][:seconds]
				if drift := times[seconds-1] - times[0] - (seconds-1)*time.Second; drift.Abs() > time.Second/16 {
					t.Errorf("%s drifts by %s", s, drift)
				}
				for _, at := range times {
					batches[at]++
				}
			}
			largest := slices.Max(slices.Collect(maps.Values(batches)))
			if limit := max(16, count/batchSize+1) * (seconds + 1); len(batches) > limit || largest > batchSize {
				t.Errorf("%d servers: %d wakeups of up to %d rounds, want at most %d of %d", count, len(batches), largest, limit, batchSize)
			}
		})
	}
}

func TestSetDoesNotRestartUnchangedChecks(t *testing.T) {
	t.Parallel()
	onBench(t, cluster(one), func(b bench) {
		b.pass(500 * time.Millisecond)
		b.prober.set(ofOne, errRefused)
		for range 5 {
			b.pass(500 * time.Millisecond)
			b.Set(checked(cluster(one, two), func(*spec.HealthCheck) {})) // equal, with other pointers
		}
		b.pass(250 * time.Millisecond) // 3.25 s
		b.wantTimes(ofOne, 0, time.Second, 2*time.Second, 3*time.Second)
		b.wantServer(key(one), spec.Unhealthy, "connection refused") // the third failure in a row
		b.wantTimes(ofTwo, time.Second, 2*time.Second, 3*time.Second)
	})
}

func TestChangedCheckKeepsTheHealthUntilItsFirstResults(t *testing.T) {
	t.Parallel()
	onBench(t, cluster(one), func(b bench) {
		b.pass(500 * time.Millisecond)
		b.prober.set(ofOne, errRefused)
		b.prober.slow(ofOne, 100*time.Millisecond)
		b.Set(checked(cluster(one), func(v *spec.HealthCheck) { v.Interval = spec.Duration(5 * time.Second) }))
		b.pass(50 * time.Millisecond)
		b.wantServer(key(one), spec.Healthy, "")
		b.pass(5 * time.Second)
		b.wantServer(key(one), spec.Healthy, "connection refused")
		b.wantTimes(ofOne, 0, 500*time.Millisecond, 5500*time.Millisecond)
		b.pass(5100 * time.Millisecond)
		b.wantServer(key(one), spec.Unhealthy, "connection refused") // the third
	})
}

// The current round belongs to the old check. It is canceled and does not count.
func TestChangedCheckDiscardsTheCurrentRound(t *testing.T) {
	t.Parallel()
	onBench(t, spec.Desired{}, func(b bench) {
		b.prober.set(ofOne, errRefused)
		b.prober.slow(ofOne, 200*time.Millisecond)
		b.Set(cluster(one))
		b.pass(100 * time.Millisecond)
		b.Set(checked(cluster(one), func(v *spec.HealthCheck) { v.Interval = spec.Duration(5 * time.Second) }))
		b.pass(150 * time.Millisecond) // when the old round would have ended
		b.wantServer(key(one), spec.HealthUnknown, "not checked yet")
		b.wantTimes(ofOne, 0, 100*time.Millisecond)
		b.pass(100 * time.Millisecond)
		b.wantServer(key(one), spec.SuspectedUnhealthy, "connection refused")
	})
}

// Rise and fall do not affect the rounds.
func TestChangeOfRiseOrFallDoesNotRestartRounds(t *testing.T) {
	t.Parallel()
	onBench(t, cluster(one), func(b bench) {
		b.pass(500 * time.Millisecond)
		b.prober.set(ofOne, errRefused)
		b.Set(checked(cluster(one), func(v *spec.HealthCheck) { v.Fall = 2 }))
		b.wantServer(key(one), spec.Healthy, "")
		b.pass(2 * time.Second)
		b.wantServer(key(one), spec.Unhealthy, "connection refused")
		b.wantTimes(ofOne, 0, time.Second, 2*time.Second)
	})
}

func TestServerWithoutHealthCheckPasses(t *testing.T) {
	t.Parallel()
	bare := cluster(one)
	bare.VirtualServers["web"] = spec.VirtualServer{}
	onBench(t, bare, func(b bench) {
		b.pass(10 * time.Second)
		b.wantServer(key(one), spec.Healthy, "")
		b.wantTimes(ofOne)

		b.prober.set(ofOne, errRefused)
		b.prober.slow(ofOne, 100*time.Millisecond)
		b.Set(cluster(one)) // with a new check it stays healthy until the first result
		b.pass(50 * time.Millisecond)
		b.wantServer(key(one), spec.Healthy, "")
		b.pass(time.Second)
		b.wantServer(key(one), spec.Healthy, "connection refused") // and until enough failures
		b.pass(2 * time.Second)
		b.wantServer(key(one), spec.Unhealthy, "connection refused")

		b.Set(bare) // without a check it is healthy immediately
		b.wantServer(key(one), spec.Healthy, "")
		b.pass(10 * time.Second)
		b.wantServer(key(one), spec.Healthy, "")
	})
}

func TestDeletedServerIsForgotten(t *testing.T) {
	t.Parallel()
	onBench(t, cluster(one, two), func(b bench) {
		b.pass(500 * time.Millisecond)
		b.Set(cluster(two))
		b.wantServer(key(one), spec.HealthUnknown, "not checked yet")
		b.pass(5 * time.Second)
		b.wantTimes(ofOne, 0)
		b.prober.slow(ofOne, 50*time.Millisecond)
		b.Set(cluster(one, two))
		b.wantServer(key(one), spec.HealthUnknown, "not checked yet")
		b.pass(100 * time.Millisecond)
		b.wantServer(key(one), spec.Healthy, "")
	})
}

func TestServerOfADeletedServiceIsForgotten(t *testing.T) {
	t.Parallel()
	onBench(t, cluster(one), func(b bench) {
		b.pass(500 * time.Millisecond)
		orphaned := cluster(one)
		delete(orphaned.VirtualServers, "web")
		b.Set(orphaned)
		b.wantServer(key(one), spec.HealthUnknown, "not checked yet")
	})
}

func TestOnlyScriptsPublishEvents(t *testing.T) {
	t.Parallel()
	onBench(t, scripted(cluster("192.0.2.21:80"), "gateway"), func(b bench) {
		b.pass(2 * time.Second)
		b.prober.set("/gateway", errors.New("exit status 1"))
		b.prober.set("192.0.2.21:80", errors.New("connection refused"))
		b.pass(time.Minute)
		var got []string
		events, _, _ := b.events.Read(0)
		for _, e := range events {
			got = append(
				got,
				fmt.Sprintf("%s %s %s: %q -> %q: %s", e.Type, e.Kind, e.Name, e.State.From, e.State.To, e.Reason),
			)
		}
		want := []string{
			`state_changed check script gateway: "" -> "passing": `,
			`state_changed check script gateway: "passing" -> "failing": exit status 1`,
		}
		if diff := cmp.Diff(want, got); diff != "" {
			b.t.Errorf("events (-want +got):\n%s", diff)
		}
	})
}

func TestScriptHealth(t *testing.T) {
	t.Parallel()
	onBench(t, spec.Desired{}, func(b bench) {
		b.prober.slow("/gateway", 100*time.Millisecond)
		b.Set(scripted(spec.Desired{}, "gateway"))
		b.pass(50 * time.Millisecond)
		b.wantScript("gateway", spec.HealthUnknown)
		b.wantScript("none", spec.HealthUnknown)
		want := map[string]spec.CheckScriptStatus{
			"gateway": {
				CheckScriptState: spec.CheckScriptState{Pending: true, Reason: "not checked yet"},
				Check:            spec.CheckFacts{PassesNeeded: 2, Phase: spec.CheckPending},
			},
		}
		if diff := cmp.Diff(want, b.Scripts()); diff != "" {
			b.t.Errorf("scripts (-want +got):\n%s", diff)
		}
		b.pass(500 * time.Millisecond)
		b.wantScript("gateway", spec.Healthy)
		b.prober.set("/gateway", errors.New("exit status 1"))
		b.pass(2 * time.Second)
		at := time.Now().Add(-450 * time.Millisecond)
		b.wantScript("gateway", spec.Unhealthy)
		want = map[string]spec.CheckScriptStatus{"gateway": {
			CheckScriptState: spec.CheckScriptState{Reason: "exit status 1"},
			Runs:             3,
			Failures:         2,
			Check: spec.CheckFacts{
				Reason:       "exit status 1",
				At:           at,
				Latency:      spec.Duration(100 * time.Millisecond),
				Changed:      at,
				Flaps:        1,
				Failures:     2,
				PassesNeeded: 2,
				Phase:        spec.CheckRunning,
			},
		}}
		if diff := cmp.Diff(want, b.Scripts()); diff != "" {
			b.t.Errorf("scripts (-want +got):\n%s", diff)
		}
	})
}

func TestChangedScriptContentIsAnotherCheck(t *testing.T) {
	t.Parallel()
	of := func(content string) *plan {
		return newPlanner(
			spec.Desired{CheckScripts: map[string]spec.CheckScript{"gateway": {Content: content}}},
		).script(
			"gateway",
		)
	}
	if of("#!/bin/sh\n").equal(of("#!/bin/sh\nexit 1\n")) {
		t.Error("the new text would not be run")
	}
	if !of("#!/bin/sh\n").equal(of("#!/bin/sh\n")) {
		t.Error("the same text begins anew")
	}
}

// In one apply, Terraform deletes a script before it changes the instance that tracks it.
func TestDeletedScriptKeepsItsResultWhileTracked(t *testing.T) {
	t.Parallel()
	all := tracking(scripted(spec.Desired{}, "gateway"), "gateway")
	onBench(t, all, func(b bench) {
		b.pass(500 * time.Millisecond)
		b.wantScript("gateway", spec.Healthy)
		b.prober.times("/gateway")
		b.prober.set("/gateway", errRefused)
		for range 2 {
			b.Set(without(all, "gateway"))
			b.pass(5 * time.Second)
			b.wantScript("gateway", spec.Healthy)
			b.wantTimes("/gateway")
			want := `check script "gateway" is missing: its last result is kept`
			if diff := cmp.Diff(want, b.Scripts()["gateway"].Reason); diff != "" {
				b.t.Errorf("reason (-want +got):\n%s", diff)
			}
		}
		b.prober.slow("/gateway", 50*time.Millisecond)
		b.Set(all) // the script is back, and its first result decides
		b.wantScript("gateway", spec.Healthy)
		b.pass(100 * time.Millisecond)
		b.wantScript("gateway", spec.Unhealthy)

		b.Set(spec.Desired{}) // no instance tracks it anymore
		b.wantScript("gateway", spec.HealthUnknown)
		if got := b.Scripts(); len(got) != 0 {
			b.t.Errorf("scripts: %v", got)
		}
	})
}

func TestServersStayHealthyWhenTheScriptOfTheirCheckIsDeleted(t *testing.T) {
	t.Parallel()
	const held = `check script "db" is missing: its last result is kept`
	byScript := scripted(checked(cluster(one, two), func(v *spec.HealthCheck) {
		v.TCP, v.Script = nil, &spec.ScriptCheck{Name: "db"}
	}), "db")
	onBench(t, spec.Desired{}, func(b bench) {
		b.prober.set(ofTwo, errRefused)
		b.Set(byScript)
		b.pass(500 * time.Millisecond)
		b.Set(without(byScript, "db"))
		b.pass(10 * time.Second)
		b.wantServer(key(one), spec.Healthy, held)
		b.wantServer(key(two), spec.Unhealthy, "connection refused")
		b.Set(cluster(one, two)) // the health check no longer names it: this is another check
		b.pass(500 * time.Millisecond)
		b.wantServer(key(one), spec.Healthy, "")
	})
}

func TestHealthCheckWithoutItsScriptStillRunsTheOtherProbes(t *testing.T) {
	t.Parallel()
	byBoth := scripted(checked(cluster(one), func(v *spec.HealthCheck) {
		v.Script = &spec.ScriptCheck{Name: "db"}
	}), "db")
	onBench(t, byBoth, func(b bench) {
		b.pass(500 * time.Millisecond)
		b.Set(without(byBoth, "db"))
		b.pass(100 * time.Millisecond)
		b.prober.set(ofOne, errRefused)
		b.pass(5 * time.Second)
		if v, _ := b.Server(key(one)); v != spec.Unhealthy {
			b.t.Errorf("the server is %s, though it refuses connections", v)
		}
	})
}

func TestSetDuringRoundsIsSafe(t *testing.T) {
	t.Parallel()
	// Changed queries the health while another goroutine calls Set. Neither may wait for the other.
	synctest.Test(t, func(t *testing.T) {
		prober := newFakeProber()
		var c *Checker
		c = newChecker(prober, func(config *Config) {
			config.Changed = func(...string) {
				_, _ = c.Server(key(one))
				_ = c.Scripts()
			}
		})
		ctx, cancel := context.WithCancel(t.Context())
		var done sync.WaitGroup
		done.Go(func() { _ = c.Run(ctx) })
		for i := range 100 {
			if i%2 == 0 {
				c.Set(scripted(cluster(one, two), "gateway"))
			} else {
				c.Set(cluster(two))
			}
			prober.set(ofOne, map[bool]error{true: errRefused}[i%3 == 0])
			time.Sleep(7 * time.Millisecond)
		}
		cancel()
		done.Wait()
		if prober.overlap != nil {
			t.Errorf("probed twice at a time: %v", prober.overlap)
		}
	})
}

func TestRunReturnsEvenIfAProbeHangs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		prober := newFakeProber()
		prober.ignoreTimeout(ofOne, time.Hour)
		c := New(Standalone(prober))
		c.Set(cluster(one))
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		begin := time.Now()
		if err := c.Run(ctx); err != nil {
			t.Error(err)
		}
		if took := time.Since(begin); took > 500*time.Millisecond+stuckGrace {
			t.Errorf("Run took %s to end", took)
		}
		time.Sleep(time.Hour) // for the probe
	})
}

func TestAlwaysHealthyReportsEverythingHealthy(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := New(Standalone(AlwaysHealthy{}))
		c.Set(scripted(checked(cluster(one), func(v *spec.HealthCheck) {
			v.Script = &spec.ScriptCheck{Name: "not-there"}
		}), "gateway"))
		ctx, cancel := context.WithCancel(t.Context())
		var done sync.WaitGroup
		done.Go(func() { _ = c.Run(ctx) })
		time.Sleep(time.Second)
		synctest.Wait()
		if v, reason := c.Server(key(one)); v != spec.Healthy {
			t.Errorf("the server is %s: %s", v, reason)
		}
		if passing, known := c.Script("gateway"); !passing || !known {
			t.Errorf("the script: passing %t, known %t", passing, known)
		}
		cancel()
		done.Wait()
	})
}

func TestSetComparesOnlyTheNamedVirtualServers(t *testing.T) {
	t.Parallel()
	other := spec.ServerKey{VirtualServer: "mail", Address: key(one).Address}
	both := cluster(one, two)
	both.VirtualServers["mail"] = both.VirtualServers[key(one).VirtualServer]
	both.RealServers.Put(other, spec.RealServer{Weight: 1})
	onBench(t, both, func(b bench) {
		b.pass(5 * time.Second)
		b.Set(cluster(one), key(one).VirtualServer)
		b.wantServer(key(one), spec.Healthy, "")
		b.wantServer(key(two), spec.HealthUnknown, notYet)
		b.wantServer(other, spec.Healthy, "")
		b.Set(cluster(one), "mail")
		b.wantServer(other, spec.HealthUnknown, notYet)
	})
}

func TestChangedGetsTheVirtualServers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var got []string
		c := newChecker(newFakeProber(), func(config *Config) {
			config.Changed = func(services ...string) {
				mu.Lock()
				defer mu.Unlock()
				got = append(got, fmt.Sprint(services))
			}
		})
		c.Set(scripted(cluster(one), "gateway"))
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		if err := c.Run(ctx); err != nil {
			t.Error(err)
		}
		slices.Sort(got)
		if diff := cmp.Diff([]string{"[]", "[web]"}, got); diff != "" {
			t.Errorf("Changed (-want +got):\n%s", diff)
		}
	})
}

// withMail returns the state with a second service that has the same servers.
func withMail(d spec.Desired) spec.Desired {
	d = d.Clone()
	d.VirtualServers["mail"] = d.VirtualServers["web"]
	for address, v := range d.RealServers["web"] {
		d.RealServers.Put(spec.ServerKey{VirtualServer: "mail", Address: address}, v)
	}
	return d
}

func TestEqualChecksOfOneAddressRunOnce(t *testing.T) {
	t.Parallel()
	inMail := spec.ServerKey{VirtualServer: "mail", Address: key(one).Address}
	both := withMail(cluster(one))
	mail := both.VirtualServers["mail"]
	sooner := *mail.HealthCheck
	sooner.Fall = 1
	mail.HealthCheck = &sooner
	both.VirtualServers["mail"] = mail
	onBench(t, both, func(b bench) {
		rounds := func() int { return len(b.prober.times(ofOne)) + len(b.prober.times(inMail.String())) }
		b.pass(1500 * time.Millisecond)
		if got := rounds(); got != 2 {
			b.t.Errorf("%d rounds in two intervals", got)
		}
		b.prober.set(ofOne, errRefused)
		b.prober.set(inMail.String(), errRefused)
		b.pass(time.Second)
		b.wantServer(inMail, spec.Unhealthy, "connection refused") // each service has its own rise and fall
		b.wantServer(key(one), spec.Healthy, "connection refused")
		b.pass(2 * time.Second)
		b.wantServer(key(one), spec.Unhealthy, "connection refused")
		rounds()

		b.Set(cluster(one), "mail") // one target leaves, and the other is still checked
		b.prober.set(ofOne, nil)
		b.prober.set(inMail.String(), nil)
		b.pass(2 * time.Second)
		b.wantServer(key(one), spec.Healthy, "")
		if got := rounds(); got != 2 {
			b.t.Errorf("%d rounds in two intervals after one service is gone", got)
		}
	})
}

func TestTargetGetsTheLastResultOfASharedCheck(t *testing.T) {
	t.Parallel()
	onBench(t, cluster(one), func(b bench) {
		b.pass(500 * time.Millisecond)
		b.Set(withMail(cluster(one)), "mail")
		b.wantServer(spec.ServerKey{VirtualServer: "mail", Address: key(one).Address}, spec.Healthy, "")
	})
}

// The script gets the name of the virtual server, so its results only apply to that one.
func TestChecksByScriptAreNotShared(t *testing.T) {
	t.Parallel()
	both := withMail(
		scripted(checked(cluster(one), func(v *spec.HealthCheck) { v.Script = &spec.ScriptCheck{Name: "db"} }), "db"),
	)
	onBench(t, both, func(b bench) {
		b.pass(500 * time.Millisecond)
		b.wantTimes(ofOne, 0)
		b.wantTimes("mail/"+one, 0)
	})
}

func TestRoundsBeyondTheLimitWaitForOthers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		prober := newFakeProber()
		var servers []string
		for i := range 10 {
			s := fmt.Sprintf("192.0.2.%d:80", i+1)
			servers = append(servers, s)
			prober.slow("web/"+s, 150*time.Millisecond)
		}
		c := newEvenChecker(prober)
		c.limit = 1
		c.Set(cluster(servers...))
		ctx, cancel := context.WithTimeout(t.Context(), 9900*time.Millisecond)
		defer cancel()
		if err := c.Run(ctx); err != nil {
			t.Error(err)
		}
		for _, s := range servers {
			// There is time for 66 rounds. A round that is too late is skipped.
			if n := len(prober.times("web/" + s)); n < 4 || n > 10 {
				t.Errorf("%s was checked %d times", s, n)
			}
		}
		m := c.Metrics()
		if m.Skipped == 0 || m.Rounds < 60 || m.UnderWay != 0 {
			t.Errorf("counted: %+v", m)
		}
		if m.Lateness.Buckets[0.1] == m.Lateness.Count {
			t.Errorf("nothing was late: %+v", m.Lateness)
		}
	})
}

// Rounds that never end must not keep others from starting.
func TestHangingRoundsDoNotCountTowardsTheLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		prober := newFakeProber()
		prober.ignoreTimeout(ofOne, time.Hour)
		c := newEvenChecker(prober)
		c.limit = 1
		c.Set(cluster(one, two))
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := c.Run(ctx); err != nil {
			t.Error(err)
		}
		if n := len(prober.times(ofTwo)); n < 7 {
			t.Errorf("the other server was checked %d times in 10 s", n)
		}
		time.Sleep(time.Hour) // for the probe
	})
}

// Otherwise every second round would be skipped.
func TestCheckMayTakeItsWholeInterval(t *testing.T) {
	t.Parallel()
	onBench(t, spec.Desired{}, func(b bench) {
		b.prober.slow(ofOne, 1010*time.Millisecond)
		b.prober.ignoreTimeout(ofOne, 1010*time.Millisecond)
		b.Set(cluster(one))
		b.pass(9900 * time.Millisecond)
		if n := len(b.prober.times(ofOne)); n != 10 {
			b.t.Errorf("%d rounds in ten intervals", n)
		}
	})
}

func TestLimitLeavesDescriptorsForTheAgent(t *testing.T) {
	t.Parallel()
	for descriptors, want := range map[uint64]int{100: 64, 1024: 384, 524288: 262016, 1 << 62: 524160} {
		if got := limitOf(descriptors); got != want {
			t.Errorf("%d descriptors: %d rounds, want %d", descriptors, got, want)
		}
	}
}

// longTimeout is the timeout of checks that should finish before it.
const longTimeout = 20 * time.Second

func key(address string) spec.ServerKey {
	return spec.ServerKey{VirtualServer: "web", Address: netip.MustParseAddrPort(address)}
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
