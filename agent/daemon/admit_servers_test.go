package daemon

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyNewServersAreWaitedFor(t *testing.T) {
	t.Parallel()
	mistyped := spec.RealServer{Weight: 1, HealthCheck: httpCheck("/typo")}

	for name, c := range map[string]struct {
		setup []write
		edit  write
		wait  time.Duration
	}{
		"new servers": {
			edit: putGroup(deadA, deadB),
			wait: 2 * time.Minute,
		},
		"a dead server and a new one": {
			setup: []write{putServer(deadA)},
			edit:  putGroup(deadA, deadB),
			wait:  2 * time.Minute,
		},
		"wrong check": {
			edit: putGroupOf(mistyped, oldA),
			wait: 0,
		},
		"wrong check and a new server": {
			edit: putGroupOf(mistyped, oldA, newA),
			wait: 0,
		},
		"wrong check of the idle pool": {
			setup: []write{putServer(oldB, weight(0))},
			edit:  putGroupOf(mistyped, oldB),
			wait:  0,
		},
		"too few for the quorum": {
			setup: []write{putService(quorum(2))},
			edit:  putGroup(deadA),
			wait:  0,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newAgentWithoutVIP(t, c.setup...)
				waiting := func() bool {
					return slices.ContainsFunc(a.reporter.Status(t.Context()).VirtualServers["web"].WarningDetails,
						func(w spec.Warning) bool { return w.Code == "servers_starting" })
				}
				var problem spec.Problem
				if err := spec.DecodeAnswer(a.request(http.MethodPut, c.edit, verified).Body, &problem); err != nil {
					t.Fatal(err)
				}
				if problem.RetryFor.Std() != c.wait || waiting() != (c.wait > 0) {
					t.Errorf("%+v; the status reports a wait: %t", problem, waiting())
				}
				a.accepts(putGroup(newA, newB))
				if waiting() {
					t.Error("the status still reports a wait")
				}
			})
		})
	}
}

func TestServerIsTakenOutBelowQuorumIfTheOthersKeepServing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, w := range []write{putGroup(oldB), putServer(oldA, weight(0))} {
			a := newAgentWithoutVIP(t, putService(quorum(2)))
			a.accepts(w)
			a.awaitServing(oldB)
		}
		for _, dependent := range []write{
			putService(quorum(2), withSorryServer),
			putInstance(trackingService(spec.Track{})),
		} {
			a := newAgentWithoutVIP(t, putService(quorum(2)), dependent)
			if reason := a.send(putGroup(oldB)); !strings.Contains(reason, "lower the quorum") {
				t.Errorf("with %v, the reason is %q", dependent, reason)
			}
		}
	})
}
