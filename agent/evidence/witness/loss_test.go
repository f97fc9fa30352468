package witness

import (
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// advertPath describes the way from an instance to a witness.
type advertPath struct {
	interval time.Duration
	drops    func(at time.Duration) bool
}

func losing(rate float64, seed uint64) func(time.Duration) bool {
	random := rand.New(rand.NewPCG(seed, 0))
	return func(time.Duration) bool { return random.Float64() < rate }
}

func (p advertPath) timeToAlarm(limit time.Duration) (_ time.Duration, raised bool) {
	var l loss
	var count packetCount
	for at, next := time.Duration(0), time.Duration(0); at < limit; at += period {
		for ; next < at; next += p.interval {
			count.sent++
			if !p.drops(next) {
				count.received++
			}
		}

		count.at = time.Unix(0, 0).Add(at)
		if l.add(count); l.alarm {
			return at, true
		}
	}
	return limit, false
}

func TestLastingLossIsUsuallyReportedWithinAMinute(t *testing.T) {
	t.Parallel()
	for _, interval := range []time.Duration{100 * time.Millisecond, time.Second} {
		var inTime int
		for seed := range uint64(200) {
			took, raised := advertPath{interval, losing(0.2, seed)}.timeToAlarm(5 * time.Minute)
			if !raised {
				t.Fatalf("interval %s, seed %d: no alarm", interval, seed)
			}
			if took <= time.Minute {
				inTime++
			}
		}
		if inTime < 180 {
			t.Errorf("interval %s: %d of 200 alarms within a minute", interval, inTime)
		}
	}
}

func TestLossOfRareAdvertsIsReportedLater(t *testing.T) {
	t.Parallel()
	if _, raised := (advertPath{10 * time.Second, losing(0.2, 1)}).timeToAlarm(30 * time.Minute); !raised {
		t.Error("no alarm")
	}
}

func TestHarmlessLossRaisesNoAlarmInAWeek(t *testing.T) {
	t.Parallel()
	stalls := func(at time.Duration) bool { return (at+2*time.Second)%(10*time.Minute) < 5*time.Second }

	for name, path := range map[string]advertPath{
		"1 %":                       {time.Second, losing(0.01, 1)},
		"1 % of frequent adverts":   {100 * time.Millisecond, losing(0.01, 1)},
		"5 s every 10 min":          {100 * time.Millisecond, stalls},
		"blocked, and a long pause": {10 * time.Second, losing(1, 1)},
	} {
		if took, raised := path.timeToAlarm(7 * 24 * time.Hour); raised {
			t.Errorf("%s: an alarm after %s", name, took)
		}
	}
}

func TestLossIsAWarningThatAddsNoProbeAndLeavesThePathAlone(t *testing.T) {
	f := newDirector(st.State())
	run(t, f, func(t *testing.T, w *Witness) {
		var count float64
		receiving := func(share float64) func() {
			return func() { f.received = func() uint64 { count += share * period.Seconds(); return uint64(count) } }
		}

		f.after(10*time.Second, receiving(0.6))
		if got := w.LossWarnings(); len(got) > 0 {
			t.Errorf("a short loss has %v", got)
		}

		f.after(10*period, func() { clear(f.asked) })
		if got := w.LossWarnings(); len(got) != 1 || got[0].Code != spec.WarningPacketLoss || w.Path(web).Reason != spec.ReasonWitnessed {
			t.Errorf("a lasting loss has the warnings %v and the path %v", got, w.Path(web))
		}
		if f.asked[endpoint] != 10 {
			t.Errorf("%d probes in 10 periods", f.asked[endpoint])
		}

		for _, end := range []struct {
			name   string
			change func()
		}{
			{"a repair", receiving(1)},
			{"a witness without counters", func() { f.received = nil }},
			{"a failover", func() { f.backup = true }},
		} {
			f.after(time.Minute, receiving(0.6))
			before := w.LossWarnings()
			f.after(2*time.Minute, end.change)
			if after := w.LossWarnings(); len(before) != 1 || len(after) > 0 {
				t.Errorf("before %s: %v, and after it: %v", end.name, before, after)
			}
		}
	})
}

func TestEachUnicastPeerExpectsOnlyItsOwnAdverts(t *testing.T) {
	for share, want := range map[float64]int{0.5: 0, 0.3: 1} {
		f := newDirector(st.State())
		instance := f.desired.VRRPInstances["vi"]
		instance.UnicastPeers = []netip.Addr{st.VIP(12), st.VIP(13)}
		f.desired.VRRPInstances["vi"] = instance

		var count float64
		f.received = func() uint64 { count += share * period.Seconds(); return uint64(count) }
		run(t, f, func(t *testing.T, w *Witness) {
			f.after(5*time.Minute, func() {})
			if got := w.LossWarnings(); len(got) != want {
				t.Errorf("a witness that gets %v of all copies causes %v", share, got)
			}
		})
	}
}

func TestLostResponsesAreReportedWhileAVIPIsHere(t *testing.T) {
	f := newDirector(st.State())
	run(t, f, func(t *testing.T, w *Witness) {
		for _, step := range []struct {
			name   string
			change func()
			want   int
		}{
			{"no loss", func() { f.segments = spec.Segments{Sent: 5} }, 0},
			{"one in five", func() { f.segments.Lost = 1 }, 1},
			{"a failover", func() { f.backup = true }, 0},
		} {
			f.after(time.Minute, step.change)
			if got := w.LossWarnings(); len(got) != step.want {
				t.Errorf("%s: %v", step.name, got)
			}
		}
	})
}

func TestLossAlarmEndsWhenItsEvidenceDoes(t *testing.T) {
	t.Parallel()
	began := time.Unix(0, 0)

	for name, test := range map[string]struct {
		after          time.Duration
		sent, received uint64
		want           bool
	}{
		"a short recovery":       {5 * time.Second, 105, 85, true},
		"the last timely report": {lossExpiry, 105, 85, true},
		"a late report":          {lossExpiry + time.Second, 105, 85, false},
		"this director restarts": {5 * time.Second, 5, 85, false},
		"the witness restarts":   {5 * time.Second, 105, 5, false},
	} {
		l := loss{begin: packetCount{began, 100, 80}, reported: began, score: raiseScore, alarm: true}
		if l.add(packetCount{began.Add(test.after), test.sent, test.received}); l.alarm != test.want {
			t.Errorf("%s: alarm: %t, want %t", name, l.alarm, test.want)
		}
	}
}
