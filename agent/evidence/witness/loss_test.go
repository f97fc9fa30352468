package witness

import (
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

var repeated = spec.Handshakes{Outcome: spec.HandshakeAnswered, Answered: 1, Lost: 1, Client: client}

// network decides whether a SYN at some time gets a response.
type network func(at time.Duration) bool

func losing(rate float64, crossings int, random *rand.Rand) network {
	return func(time.Duration) bool {
		for range crossings {
			if random.Float64() < rate {
				return false
			}
		}
		return true
	}
}

// limiting is a token bucket that already is empty.
func limiting(perMinute float64) network {
	var tokens float64
	var last time.Duration
	return func(at time.Duration) bool {
		tokens, last = min(5, tokens+(at-last).Minutes()*perMinute), at
		if tokens < 1 {
			return false
		}
		tokens--
		return true
	}
}

// timeToAlarm probes as a witness does, and returns when the alarm is raised.
func timeToAlarm(responds network, limit time.Duration) (_ time.Duration, raised bool) {
	var l loss
	for at, periodic := time.Duration(0), period; at < limit; {
		seen := silent
		for lost := range 3 {
			if responds(at + time.Duration(lost)*spec.HandshakeTimeout/3) {
				seen = spec.Handshakes{Outcome: spec.HandshakeAnswered, Lost: lost}
				break
			}
		}
		if l.add("d2", seen, time.Time{}.Add(at)) {
			return at, true
		}

		at += samplePause + spec.HandshakeTimeout/2
		if !l.sampling || at >= periodic {
			at, periodic = periodic, periodic+period
		}
	}
	return limit, false
}

func TestLastingLossIsUsuallyReportedWithinAMinute(t *testing.T) {
	t.Parallel()
	for _, rate := range []float64{0.2, 0.3} {
		var inTime int
		for seed := range uint64(200) {
			took, raised := timeToAlarm(losing(rate, 2, rand.New(rand.NewPCG(seed, 0))), 5*time.Minute)
			if !raised || took < lastingLoss {
				t.Fatalf("loss %v, seed %d: raised is %t after %s", rate, seed, raised, took)
			}
			if took <= time.Minute {
				inTime++
			}
		}
		if inTime < 180 {
			t.Errorf("loss %v: %d of 200 alarms within a minute", rate, inTime)
		}
	}
}

func TestHarmlessLossRaisesNoAlarmInAWeek(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 0))
	heavy := losing(0.5, 2, random)

	for name, responds := range map[string]network{
		"1 % with nat":       losing(0.01, 4, random),
		"5 s every 10 min":   func(at time.Duration) bool { return at%(10*time.Minute) > 5*time.Second || heavy(at) },
		"10 SYNs per minute": limiting(10),
		"20 SYNs per minute": limiting(20),
		"30 SYNs per minute": limiting(30),
		"60 SYNs per minute": limiting(60),
	} {
		if took, raised := timeToAlarm(responds, 7*24*time.Hour); raised {
			t.Errorf("%s: an alarm after %s", name, took)
		}
	}
}

func TestLossIsAWarningThatLeavesThePathAlone(t *testing.T) {
	f := newDirector(st.State())
	run(t, f, func(t *testing.T, w *Witness) {
		f.after(15*time.Second, func() { f.results["d2"] = repeated })
		if got := w.LossWarnings(); len(got) > 0 {
			t.Errorf("a short loss has %v", got)
		}

		f.after(15*time.Second, func() {})
		if got := w.LossWarnings(); len(got) != 1 || got[0].Code != spec.WarningPacketLoss || w.Path(web).Reason != spec.ReasonWitnessed {
			t.Errorf("a lasting loss has the warnings %v and the path %v", got, w.Path(web))
		}

		f.after(time.Minute, func() { f.results["d2"] = answered })
		f.after(10*period, func() { clear(f.asked) })
		if got := w.LossWarnings(); len(got) > 0 || f.asked[endpoint] != 10 {
			t.Errorf("after the repair, there are %d probes in 10 periods, and the warnings %v", f.asked[endpoint], got)
		}

		f.after(time.Minute, func() { f.results["d2"] = repeated })
		f.after(period, func() { f.backup = true })
		if got := w.LossWarnings(); len(got) > 0 {
			t.Errorf("a backup has %v", got)
		}
	})
}

func TestSYNsThatTheFirewallMayDropAreNoLoss(t *testing.T) {
	f := newDirector(st.State())
	run(t, f, func(t *testing.T, w *Witness) {
		f.after(time.Minute, func() {
			f.results["d2"] = repeated
			w.Firewall = func(spec.Protocol, netip.AddrPort, netip.AddrPort) (_, _ firewall.Fate) {
				return firewall.MayDrop, firewall.MayDrop
			}
		})
		if got := w.LossWarnings(); len(got) > 0 {
			t.Errorf("got %v", got)
		}
	})
}
