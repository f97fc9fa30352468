package serving_test

import (
	"fmt"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestUntracked(t *testing.T) {
	alone := func(options ...string) spec.Desired {
		return st.With(spec.Desired{}, st.Instance("vi", 100, options...))
	}
	const twoNetworks = `"excluded_addresses":[{"address":"10.0.0.1/24","interface":"eth1"}]`

	for name, test := range map[string]struct {
		desired spec.Desired
		warns   bool
	}{
		"a bare VIP":             {alone(), true},
		"a recommended one":      {alone(`"recommended":true`), true},
		"a plain gateway":        {alone(twoNetworks), true},
		"a recommended gateway":  {alone(twoNetworks, `"recommended":true`), false},
		"a gateway that yields":  {alone(`"yield_on":["network"]`), false},
		"a tracked VIP":          {alone(`"track_interfaces":{"eth1":{}}`), false},
		"a VIP that is balanced": {st.State(), false},
	} {
		if got := serving.Untracked(test.desired, "vi"); (got != nil) != test.warns {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestUncheckedServersAreReportedUnlessTheyAreProbed(t *testing.T) {
	servers := map[int]spec.RealServer{1: {Weight: 1}, 2: {Weight: 1}}
	for options, warns := range map[string]bool{
		`"recommended":false`:       true,
		`"recommended":true`:        false,
		`"health_check":{"tcp":{}}`: false,
		`"recommended":true,"on_failure":"remove","drain_timeout":"0s"`: true,
	} {
		service := st.Decode[spec.VirtualServer](`"address":"192.0.2.100","port":80,"forwarding_method":"dr",` + options)
		if got := serving.UncheckedServers(service, servers); (got != nil) != warns {
			t.Errorf("%s: %v", options, got)
		}
	}
}

func TestWitnessDecidesWhetherClientsAreServedButNotWhoCanServe(t *testing.T) {
	for want, path := range map[string]spec.Answer{
		"yes ok 0":                   {Verdict: spec.VerdictYes, Reason: spec.ReasonWitnessed},
		"yes ok 1":                   {Verdict: spec.VerdictUnknown, Reason: spec.ReasonUnverified},
		"unknown path_fails 0":       {Verdict: spec.VerdictUnknown, Reason: spec.ReasonPathFails},
		"no path_fails 0":            {Verdict: spec.VerdictNo, Reason: spec.ReasonPathFails},
		"unknown witness_isolated 0": {Verdict: spec.VerdictNo, Reason: spec.ReasonWitnessIsolated},
		"unknown path_lossy 0":       {Verdict: spec.VerdictNo, Reason: spec.ReasonPathLossy},
	} {
		balanced, local := st.Snapshot(st.State(), "vi"), st.Snapshot(st.With(spec.Desired{}, st.Instance("vi", 100)), "vi")
		service, instance := balanced.VirtualServers["web"], local.VRRPInstances["vi"]
		service.RealServers["10.0.0.1:80"] = spec.NewObject(spec.RealServer{Weight: 1}, spec.RealServerState{Healthy: true, Weight: 1})
		service.Status.Path, instance.Status.Path = path, path
		balanced.VirtualServers["web"], local.VRRPInstances["vi"] = service, instance
		for _, s := range []*spec.Snapshot{balanced, local} {
			report := serving.Report([]spec.ClusterDirector{{Name: "d1", Snapshot: s}})
			v, isService := report.Services["web"]
			if !isService {
				v = report.VRRPInstances["vi"]
			}
			if got := fmt.Sprint(v.Served.Verdict, " ", v.Served.Reason, " ", len(report.Notes)); got != want || v.Path != path ||
				(report.Problems == nil) != (v.Served.Verdict == spec.VerdictYes) {
				t.Errorf("%s with the problems %v, want %s", got, report.Problems, want)
			}
		}
		if can := serving.CanServe(balanced, "web"); can.Verdict != spec.VerdictYes {
			t.Errorf("%s: the director cannot serve: %s", want, can)
		}
	}
}

func TestSecondActiveDirectorIsNoInterception(t *testing.T) {
	for want, active := range map[spec.Reason][]string{spec.ReasonIntercepted: nil, "ok": {"vi"}} {
		directors := []spec.ClusterDirector{{Name: "d1", Snapshot: st.Snapshot(st.State(), "vi")}, {Name: "d2", Snapshot: st.Snapshot(st.State(), active...)}}
		for i, d := range directors {
			service := d.Snapshot.VirtualServers["web"]
			service.RealServers["10.0.0.1:80"] = spec.NewObject(spec.RealServer{Weight: 1}, spec.RealServerState{Healthy: true, Weight: 1})
			if i == 0 {
				service.Status.Path = spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonIntercepted}
			}
			d.Snapshot.VirtualServers["web"] = service
		}
		if got := serving.Report(directors).Services["web"].Served; got.Reason != want {
			t.Errorf("d2 is active in %v: %+v, want %s", active, got, want)
		}
	}
}
