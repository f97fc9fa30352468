package witness

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestOnlyARegressionIsLost(t *testing.T) {
	for name, test := range map[string]struct {
		before, after spec.Handshakes
		change        func(*fakeDirector)
		want          string
	}{
		"healthy":                {before: answered, after: answered},
		"silence":                {before: answered, after: silent, want: "connections from d2 to 192.0.2.100:80 get no response"},
		"refusal":                {before: answered, after: refused, want: "connections from d2 to 192.0.2.100:80 are refused"},
		"a server is lost":       {before: answered, after: lossy, want: "some connections from d2 to 192.0.2.100:80 get no response"},
		"one-armed NAT":          {before: oneWay, after: silent, want: "connections from d2 to 192.0.2.100:80 get no response"},
		"an earlier outage":      {before: silent, after: silent},
		"an earlier loss":        {before: lossy, after: lossy},
		"the rest is lost":       {before: lossy, after: silent, want: "connections from d2 to 192.0.2.100:80 get no response"},
		"the witness goes blind": {before: answered, after: spec.Unusable("nat")},
		"a server has failed":    {before: answered, after: silent, change: func(f *fakeDirector) { f.excused = true }},
		"a failover":             {before: answered, after: silent, change: func(f *fakeDirector) { f.backup = true }},
		"a new port":             {before: answered, after: silent, change: func(f *fakeDirector) { f.desired = st.State(st.Web(`"port":81`)) }},
		"a moment of silence": {before: answered, after: silent, change: func(f *fakeDirector) {
			time.AfterFunc(time.Second, func() { defer f.lock()(); f.results["d2"] = answered })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newDirector(st.State())
				w := newWitness(f)
				f.results["d2"] = test.before
				baseline, _ := w.Before(t.Context(), Scope{Service: "web"}, nil)
				if f.results["d2"] = test.after; test.change != nil {
					test.change(f)
				}
				began := time.Now()
				if got := w.Lost(t.Context(), baseline); got != test.want || time.Since(began) > 3*time.Second {
					t.Errorf("after %s: %q, want %q", time.Since(began), got, test.want)
				}
				if test.after == answered && time.Since(began) > 0 {
					t.Errorf("a correct write waited %s", time.Since(began))
				}
			})
		})
	}
}

func TestARateLimitThatTheCachedRulesLackIsNoRegression(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newDirector(st.State())
		w := newWitness(f)
		f.results["d2"] = answered
		baseline, _ := w.Before(t.Context(), Scope{Service: "web"}, nil)

		f.results["d2"] = withControl(silent, answered)
		screening{probe: vipprobe.Arrived}.install(w)
		w.ExpireFirewall = func() { screening{fate: firewall.MayDrop, probe: vipprobe.Arrived}.install(w) }

		if evidence := w.Lost(t.Context(), baseline); evidence != "" {
			t.Errorf("the write is blamed: %s", evidence)
		}
	})
}

func TestBaselineDoesNotWaitForWhatIsKnownToBeSilent(t *testing.T) {
	for name, results := range map[string]map[string]spec.Handshakes{"unreachable": {}, "blocked": {"d2": silent}} {
		f := newDirector(st.State())
		f.results = results
		run(t, f, func(t *testing.T, w *Witness) {
			began := time.Now()
			if baseline, why := w.Before(t.Context(), Scope{Service: "web"}, nil); len(baseline) > 0 || why == "" || time.Since(began) > 0 {
				t.Errorf("%s: %v and %q after %s", name, baseline, why, time.Since(began))
			}
		})
	}
}

func TestBaselineHasBusyPortsAndWhatAnUnconfirmedWriteHad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newDirector(withoutService())
		w, ssh := newWitness(f), netip.MustParseAddrPort("192.0.2.11:22")
		scope := Scope{After: f.desired, Busy: []netip.AddrPort{endpoint, ssh}}
		first, _ := w.Before(t.Context(), scope, nil)
		f.results["d2"] = silent
		second, _ := w.Before(t.Context(), scope, first)
		if len(second) != 1 || f.asked[ssh] > 0 || w.Lost(t.Context(), second) == "" {
			t.Errorf("baselines %v and %v, want the VIP's port in both", first, second)
		}
	})
}

func TestBaselineHasTheNewServicePortsOfAnActiveInstance(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*fakeDirector)
		want   int
	}{
		"active":            {func(*fakeDirector) {}, 1},
		"a single director": {func(f *fakeDirector) { f.partners = nil }, 0},
		"backup":            {func(f *fakeDirector) { f.backup = true }, 0},
	} {
		f := newDirector(withoutService())
		test.change(f)
		w := newWitness(f)
		baseline, _ := w.Before(t.Context(), Scope{After: withoutService(`"service_ports":["80","53/udp"]`)}, nil)
		if len(baseline) != test.want {
			t.Errorf("%s: the baseline is %v, want %d endpoints", name, baseline, test.want)
		}
	}
}

func TestBaselineProvesOnlyAWitnessThatSucceeds(t *testing.T) {
	for proven, before := range map[bool]spec.Handshakes{true: answered, false: lossy} {
		synctest.Test(t, func(t *testing.T) {
			f := newDirector(st.State())
			f.results["d2"] = before
			w := newWitness(f)
			if w.Before(t.Context(), Scope{Service: "web"}, nil); w.records[socket{endpoint: endpoint}].proven["d2"] != proven {
				t.Errorf("after %+v, d2 is proven: %t", before, !proven)
			}
		})
	}
}
