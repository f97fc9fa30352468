package serving_test

import (
	"fmt"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestUnprotected(t *testing.T) {
	checked, unchecked := st.Web(`"health_check":{"tcp":{}}`), st.Service()
	unchecked.HealthCheck = nil
	settings := func(options string) spec.Change {
		return spec.Change{Kind: spec.KindIPVSSettings, Key: spec.IPVSSettingsKey, Value: st.Decode[spec.IPVSSettings](options)}
	}
	for name, test := range map[string]struct {
		desired spec.Desired
		want    string
	}{
		"nothing set":       {st.State(spec.Change{Kind: spec.KindVirtualServer, Key: "web", Value: unchecked}), "[no_connection_sync port_reuse no_health_check]"},
		"everything set":    {st.State(checked, settings(`"connection_sync":{"interface":"eth0"},"sysctls":{"expire_nodest_conn":true}`)), "[]"},
		"a deliberate no":   {st.State(checked, settings(`"sysctls":{"expire_nodest_conn":false}`)), "[no_connection_sync]"},
		"recommended":       {st.State(st.Web(`"health_check":{"tcp":{}},"recommended":true`)), "[port_reuse]"},
		"one server of UDP": {st.State(st.Web(`"protocol":"udp"`), st.Delete(2)), "[port_reuse]"},
		"another VIP":       {st.State(checked, st.Instance("vi", 101)), "[]"},
		"a bare VIP":        {st.With(spec.Desired{}, st.Instance("vi", 100)), "[no_tracker]"},
		"a gateway":         {st.With(spec.Desired{}, st.Instance("vi", 100, `"yield_on":["network"]`)), "[]"},
		"a tracked VIP":     {st.With(spec.Desired{}, st.Instance("vi", 100, `"track_interfaces":{"eth1":{}}`)), "[]"},
	} {
		codes := []spec.WarningCode{}
		for _, object := range []spec.Subject{spec.KindVRRPInstance.Named("vi"), spec.KindVirtualServer.Named("web")} {
			for _, w := range serving.Unprotected(test.desired, object) {
				codes = append(codes, w.Code)
			}
		}
		if got := fmt.Sprint(codes); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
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
