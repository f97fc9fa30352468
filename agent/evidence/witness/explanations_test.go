package witness

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// serverChecks has whether the last check of each server has passed.
type serverChecks map[int]bool

func (serverChecks) Script(string) (passing, known bool) { return false, false }
func (serverChecks) Restarting(string) bool              { return false }

func (c serverChecks) Facts(key spec.ServerKey) (spec.CheckFacts, bool) {
	passed, checked := c[int(key.Address.Addr().As4()[3])]
	return spec.CheckFacts{Phase: spec.CheckRunning, Passed: passed}, checked
}

func TestAFailingServerExcusesOnlyWhileAnotherPasses(t *testing.T) {
	t.Parallel()
	status := spec.VirtualServerStatus{RealServers: map[string]spec.RealServerStatus{}}
	status.LiveWeight = 2
	for n := range byte(2) {
		status.RealServers[st.Address(n+1).String()] = spec.RealServerStatus{RealServerState: spec.RealServerState{Healthy: true}}
	}

	for name, test := range map[string]struct {
		checks serverChecks
		want   bool
	}{
		"both pass": {serverChecks{1: true, 2: true}, false},
		"one fails": {serverChecks{1: true, 2: false}, true},
		"both fail": {serverChecks{1: false, 2: false}, false},
		"no checks": {nil, false},
	} {
		e := Explanations{
			Running: func() spec.Desired { return st.State() },
			Checks:  test.checks,
			Service: func(string) (spec.VirtualServerStatus, bool) { return status, true },
		}
		if got := e.Excuses(web); got != test.want {
			t.Errorf("%s: excuses = %t", name, got)
		}
	}
}
