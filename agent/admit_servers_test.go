package agent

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
	group := func(servers string) write {
		return write{putGroup().path, `{"servers":{` + strings.NewReplacer("@", "192.0.2.",
			"TYPO", `{"health_check":{"http":{"path":"/typo"}}}`).Replace(servers) + `}}`}
	}
	for name, c := range map[string]struct {
		setup []write
		edit  write
		wait  time.Duration
	}{
		"new servers":                  {nil, putGroup("91:80", "92:80"), 2 * time.Minute},
		"a dead server and a new one":  {[]write{putServer("91:80", 1)}, putGroup("91:80", "92:80"), 2 * time.Minute},
		"wrong check":                  {nil, group(`"@21:80":TYPO`), 0},
		"wrong check and a new server": {nil, group(`"@21:80":TYPO,"@31:80":TYPO`), 0},
		"wrong check of the idle pool": {[]write{putServer("22:80", 0)}, group(`"@22:80":TYPO`), 0},
		"too few for the quorum":       {[]write{putWeb(100, 80, "/v1", `,"quorum":{"weight":2}`)}, putGroup("91:80"), 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newAgentWithoutVIP(t, c.setup...)
				waiting := func() bool {
					return slices.ContainsFunc(a.Status(t.Context()).VirtualServers["web"].WarningDetails,
						func(w spec.Warning) bool { return w.Code == "servers_starting" })
				}
				var problem spec.Problem
				if err := spec.DecodeAnswer(a.request(http.MethodPut, c.edit, true).Body, &problem); err != nil {
					t.Fatal(err)
				}
				if problem.RetryFor.Std() != c.wait || waiting() != (c.wait > 0) {
					t.Errorf("%+v; the status reports a wait: %t", problem, waiting())
				}
				if a.accepts(putGroup("31:80", "32:80")); waiting() {
					t.Error("the status still reports a wait")
				}
			})
		})
	}
}

func TestServerIsTakenOutBelowQuorumIfTheOthersKeepServing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const quorum = `,"quorum":{"weight":2}`
		for _, w := range []write{putGroup("22:80"), putServer("21:80", 0)} {
			a := newAgentWithoutVIP(t, putWeb(100, 80, "/v1", quorum))
			a.accepts(w)
			a.awaitServing("22:80")
		}
		for _, dependent := range []write{
			putWeb(100, 80, "/v1", quorum+`,"sorry_server":{"address":"192.0.2.39","port":80}`),
			putInstance(100, "eth0", `,"track_virtual_servers":{"web":{}}`),
		} {
			a := newAgentWithoutVIP(t, putWeb(100, 80, "/v1", quorum), dependent)
			if reason := a.send(putGroup("22:80")); !strings.Contains(reason, "lower the quorum") {
				t.Errorf("with %v, the reason is %q", dependent, reason)
			}
		}
	})
}
