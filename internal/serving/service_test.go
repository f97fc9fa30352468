package serving_test

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyDriftInItsOwnTableMakesAServiceUnprogrammed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		drift spec.Drift
		want  string
	}{
		"its real server":          {spec.Drift{Kind: spec.KindRealServer, Name: "web"}, "no not_programmed"},
		"another service":          {spec.Drift{Kind: spec.KindVirtualServer, Name: "mail"}, "unknown checks_pending"},
		"an instance of that name": {spec.Drift{Kind: spec.KindVRRPInstance, Name: "web"}, "unknown checks_pending"},
	} {
		s := with(director("", idle), func(s *service) { s.Status.LiveWeight = 1 })
		s.Drift = []spec.Drift{c.drift}
		expect(t, name, serving.CanServe(s, "web"), c.want)
	}
}

func TestAnyServerCountsForForwarding(t *testing.T) {
	t.Parallel()
	failsOpen := func(s *service) { s.Status.FailingOpen = true }
	blocked := func(s *service) { s.Status.NotForwarded = "the firewall drops it" }

	for name, c := range map[string]struct {
		s    *spec.Snapshot
		want bool
	}{
		"healthy":            {director("", passing), true},
		"not checked yet":    {director("", unchecked), true},
		"all fail":           {director("", failing), false},
		"fail open":          {with(director("", failing), failsOpen), true},
		"backup servers":     {with(director("", failing), func(s *service) { s.Status.BackupsActive = true }), true},
		"sorry server":       {with(director("", failing), func(s *service) { s.Status.SorryServer = true }), true},
		"blocked":            {with(director("", passing), blocked), false},
		"fail open, blocked": {with(director("", failing), failsOpen, blocked), false},
	} {
		if got := serving.MayForward(c.s, "web"); got != c.want {
			t.Errorf("%s: may forward is %t", name, got)
		}
	}
}

func TestShortageOfServersIsExplained(t *testing.T) {
	t.Parallel()
	replica := spec.RealServerState{Standby: true}
	quorumOfFive := func(s *service) { s.Spec.Quorum.Weight, s.Spec.Quorum.Hysteresis = 3, 2 }

	for _, c := range []struct {
		s            *spec.Snapshot
		want, detail string
	}{
		{director(""), "no no_servers", "there are no real servers"},
		{director("", idle, drained), "no no_weight", "every real server is drained or has weight 0"},
		{director("", replica), "no checks_fail", "no real server has the role that the health check selects"},
		{director("", replica, failing), "no checks_fail", "real server 10.0.0.2:80 fails its health check: status 404"},
		{
			with(director("", passing, replica), quorumOfFive, noQuorum),
			"yes below_quorum", "the healthy real servers have weight 1, and the quorum needs 5",
		},
	} {
		got := serving.CanServe(c.s, "web")
		expect(t, c.detail, got, c.want)
		if got.Detail != c.detail {
			t.Errorf("the detail is %q, want %q", got.Detail, c.detail)
		}
	}
}
