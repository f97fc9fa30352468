package serving_test

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// poolThatFails returns a director whose servers fail for one reason each, or pass if that is "".
func poolThatFails(d spec.Desired, reasons []string, active ...string) *spec.Snapshot {
	s := st.Snapshot(d, active...)
	web := s.VirtualServers["web"]

	for i, reason := range reasons {
		address := st.Address(byte(i + 1)).String()
		server := web.RealServers[address]
		server.Status = spec.RealServerState{Healthy: reason == "", Reason: reason, CheckPhase: spec.CheckRunning, Drain: server.Status.Drain}
		web.RealServers[address] = server
	}

	web.Status.State, web.Status.LiveWeight = spec.ServiceDown, 0
	s.VirtualServers["web"] = web
	return s
}

func TestAdviceForAPoolWhoseChecksAllTimeOut(t *testing.T) {
	const slow, refused, fenced = "no response within 1s", "connection refused", `"on_failure":"remove","drain_timeout":"0s"`
	type given = []spec.Change
	bothSlow := []string{slow, slow}

	for name, test := range map[string]struct {
		given             given
		holder, standby   []string
		timeout, failOpen bool
	}{
		"all time out":         {nil, bothSlow, bothSlow, true, true},
		"script":               {nil, []string{slow, "killed after the timeout of 1s"}, bothSlow, true, true},
		"drained one refuses":  {given{st.Drain(2)}, []string{slow, refused}, []string{slow, refused}, true, true},
		"one refuses":          {nil, []string{slow, refused}, []string{slow, refused}, false, false},
		"holder is cut off":    {nil, bothSlow, []string{"", ""}, false, false},
		"fails open already":   {given{st.Web(`"fail_open":{}`)}, bothSlow, bothSlow, true, false},
		"sorry server":         {given{st.Web(`"sorry_server":{"address":"10.0.0.99","port":80}`)}, bothSlow, bothSlow, true, false},
		"fenced":               {given{st.Web(fenced)}, bothSlow, bothSlow, true, false},
		"one server is fenced": {given{st.Server(2, fenced)}, bothSlow, bothSlow, true, false},
		"selects a role":       {given{st.Web(`"health_check":{"redis":{"role":"replica"}}`)}, bothSlow, bothSlow, true, false},
	} {
		d := st.State(test.given...)
		report := serving.Report([]spec.ClusterDirector{
			{Name: "d1", Snapshot: poolThatFails(d, test.holder, "vi")},
			{Name: "d2", Snapshot: poolThatFails(d, test.standby)},
		})

		if len(report.Problems) == 0 {
			t.Fatalf("%s: no problem", name)
		}
		fix := report.Problems[0].Fix
		if strings.Contains(fix, "health_check.timeout") != test.timeout || strings.Contains(fix, "fail_open") != test.failOpen {
			t.Errorf("%s: the fix is %q", name, fix)
		}
	}
}
