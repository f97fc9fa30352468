package witness

import (
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

const deadline = 10 * time.Second

func TestPathAfterAChangeOfTheNetwork(t *testing.T) {
	for name, test := range map[string]struct {
		first, then func(*fakeDirector)
		want        spec.Reason
	}{
		"healthy":               {want: spec.ReasonWitnessed},
		"silence":               {then: func(f *fakeDirector) { f.results["d2"] = silent }, want: spec.ReasonPathFails},
		"refusal":               {then: func(f *fakeDirector) { f.results["d2"] = refused }, want: spec.ReasonPathFails},
		"one server is silent":  {then: func(f *fakeDirector) { f.results["d2"] = lossy }, want: spec.ReasonPathLossy},
		"blocked for good":      {first: func(f *fakeDirector) { f.results["d2"] = silent }, want: spec.ReasonUnverified},
		"health checks explain": {then: func(f *fakeDirector) { f.results["d2"], f.excused = silent, true }},
		"the witness is gone":   {then: func(f *fakeDirector) { delete(f.results, "d2") }, want: spec.ReasonUnverified},
		"a single director":     {first: func(f *fakeDirector) { f.partners = nil }, want: spec.ReasonUnverified},
		"a failover":            {then: func(f *fakeDirector) { f.results["d2"], f.backup = silent, true }},
		"intercepted":           {then: func(f *fakeDirector) { f.bypassed = true }, want: spec.ReasonIntercepted},
		"intercepted all along": {first: func(f *fakeDirector) { f.bypassed = true }, want: spec.ReasonIntercepted},
		"a large table":         {first: func(f *fakeDirector) { f.others = 2 * tableSample }, want: spec.ReasonWitnessed},
		"intercepted with a large table": {
			first: func(f *fakeDirector) { f.others = 2 * tableSample }, then: func(f *fakeDirector) { f.bypassed = true }, want: spec.ReasonIntercepted,
		},
		"a large table without counters": {
			first: func(f *fakeDirector) { f.others, f.bypassed = 2*tableSample, true }, want: spec.ReasonWitnessed,
		},
		"one-armed NAT": {first: func(f *fakeDirector) { f.results["d2"] = oneWay }, want: spec.ReasonUnverified},
		"one-armed NAT fails": {
			first: func(f *fakeDirector) { f.results["d2"] = oneWay }, then: func(f *fakeDirector) { f.results["d2"] = silent }, want: spec.ReasonPathFails,
		},
		"the witness receives nothing": {
			then: func(f *fakeDirector) {
				f.results["d2"] = spec.Handshakes{Outcome: spec.HandshakeSilent, Isolated: true}
			},
			want: spec.ReasonWitnessIsolated,
		},
		"a third director stands in": {
			first: func(f *fakeDirector) { f.partners["d3"], f.results["d3"], f.results["d2"] = "", answered, silent },
			then:  func(f *fakeDirector) { f.results["d3"] = silent }, want: spec.ReasonPathFails,
		},
		"a new witness has yet to succeed": {
			then: func(f *fakeDirector) { f.partners, f.results["d3"] = spec.Partners{"d3": ""}, silent }, want: spec.ReasonUnverified,
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newDirector(st.State())
			if test.first != nil {
				test.first(f)
			}
			run(t, f, func(t *testing.T, w *Witness) {
				f.after(deadline, func() {
					if test.then != nil {
						test.then(f)
					}
				})
				if got := w.Path(web); got.Reason != test.want {
					t.Errorf("path %+v, want %q", got, test.want)
				}
			})
		})
	}
}

func TestShortFailureRaisesNoAlarmAndALongOneClears(t *testing.T) {
	f := newDirector(st.State())
	run(t, f, func(t *testing.T, w *Witness) {
		for lasts, alarm := range map[time.Duration]bool{alarmDelay - time.Millisecond: false, deadline: true} {
			for range 5 { // at different times within a period
				f.after(lasts, func() { f.results["d2"] = refused })
				if got := w.Path(web).Verdict == spec.VerdictNo; got != alarm {
					t.Errorf("after %s: alarm is %t", lasts, got)
				}
				if f.after(period+time.Second, func() { f.results["d2"] = answered }); w.Path(web).Verdict != spec.VerdictYes {
					t.Errorf("after the failure: %+v", w.Path(web))
				}
			}
		}
		if f.suspected == 0 {
			t.Error("no failure caused a comparison with the kernel")
		}
	})
}

func TestWhatIsProbed(t *testing.T) {
	persistent, tight := st.Web(`"persistence":{}`), `"upper_threshold":4`
	for name, test := range map[string]struct {
		desired spec.Desired
		prepare func(*fakeDirector)
		object  spec.Subject
		probed  bool
	}{
		"udp":                      {desired: st.State(st.Web(`"protocol":"udp"`)), object: web},
		"anycast":                  {desired: st.State(st.Instance("vi", 101), st.Anycast("a", 100)), object: web},
		"persistence":              {desired: st.State(persistent), object: web, probed: true},
		"persistence with a drain": {desired: st.State(persistent, st.Drain(1)), object: web},
		"persistence that leaves":  {st.State(persistent, st.Weight(1, 0)), func(f *fakeDirector) { f.leaves = true }, web, true},
		"low thresholds":           {st.State(st.Server(1, tight), st.Server(2, tight)), func(f *fakeDirector) { f.load = 7 }, web, false},
		"low thresholds, reached":  {st.State(st.Server(1, tight), st.Server(2, tight)), func(f *fakeDirector) { f.load = 8 }, web, true},
		"one low threshold":        {desired: st.State(st.Server(1, tight)), object: web, probed: true},
		"a service port":           {desired: withoutService(`"service_ports":["80"]`), object: vi, probed: true},
		"only a UDP port":          {desired: withoutService(`"service_ports":["80/udp"]`), object: vi},
	} {
		t.Run(name, func(t *testing.T) {
			f := newDirector(test.desired)
			if test.prepare != nil {
				test.prepare(f)
			}
			run(t, f, func(t *testing.T, w *Witness) {
				want := map[bool]spec.Reason{true: spec.ReasonWitnessed, false: spec.ReasonUnverified}[test.probed]
				if got := w.Path(test.object); got.Reason != want || (f.asked[endpoint] > 0) != test.probed {
					t.Errorf("path %+v after %d probes, want %s", got, f.asked[endpoint], want)
				}
			})
		})
	}
}

func TestDeclaredPortThatWasNeverOpenIsAnOutage(t *testing.T) {
	script := spec.Change{Kind: spec.KindCheckScript, Key: "db", Value: st.Decode[spec.CheckScript](`"tcp":{"port":80}`)}
	for want, d := range map[spec.Reason]spec.Desired{
		spec.ReasonPathFails:  withoutService(`"service_ports":["80"]`),
		spec.ReasonUnverified: st.With(withoutService(`"track_scripts":{"db":{}}`), script), // the port may be an internal one
	} {
		f := newDirector(d)
		f.results["d2"] = refused
		run(t, f, func(t *testing.T, w *Witness) {
			if time.Sleep(deadline); w.Path(vi).Reason != want {
				t.Errorf("path %+v, want %s", w.Path(vi), want)
			}
		})
	}
}

func TestServiceThatTheKernelLacksIsComparedWithoutAWitness(t *testing.T) {
	f := newDirector(st.State(st.Web(`"protocol":"udp"`)))
	run(t, f, func(t *testing.T, _ *Witness) {
		before := f.suspected
		if f.after(period, func() { f.deleted = true }); before != 0 || f.suspected != 1 {
			t.Errorf("%d comparisons before and %d after, want 0 and 1", before, f.suspected)
		}
	})
}

func TestRateIsBoundedAndEveryEndpointGetsItsTurn(t *testing.T) {
	const services = 1000
	d := withoutService()
	for port := range services {
		d = st.With(d, spec.Change{Kind: spec.KindVirtualServer, Key: strconv.Itoa(port), Value: st.Service(`"port":` + strconv.Itoa(1+port))})
	}
	f := newDirector(d)
	run(t, f, func(t *testing.T, _ *Witness) {
		f.after(services/spec.MaxWitnessEndpoints*period, func() { clear(f.asked) })
		if counts := slices.Collect(maps.Values(f.asked)); len(counts) != services || slices.Max(counts) != 1 {
			t.Errorf("%d endpoints were probed up to %d times, want each once", len(counts), slices.Max(counts))
		}
	})
}
