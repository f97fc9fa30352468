package agent

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func requiringVIP(w write) write {
	return write{w.path, strings.Replace(w.body, `"interval"`, `"require_vip":true,"interval"`, 1)}
}

func TestRequireVIPIsRejectedIfNoServerHasTheVIP(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putExcluded(101), putWeb(101, 80, "/v1", ""))
		if reason := a.send(requiringVIP(putWeb(101, 80, "/v1", ""))); !strings.Contains(reason, "no response on the VIP 192.0.2.101:80") {
			t.Errorf("the reason is %q", reason)
		}
		a.wantNoOutage()
	})
}

func TestRequireVIPRejectsATunnelThatTheServersLack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, requiringVIP(putWeb(100, 80, "/v1", "")))
		gre := requiringVIP(putWeb(100, 80, "/v1", `,"tunnel":{"type":"gre"}`))
		gre.body = strings.Replace(gre.body, `"dr"`, `"tunnel"`, 1)
		if reason := a.send(gre); !strings.Contains(reason, "through the gre tunnel") {
			t.Errorf("the reason is %q", reason)
		}
	})
}

// Another provider may give the servers the new VIP later in the same apply.
func TestRequireVIPStagesANewVIPUntilTheServersHaveIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putExcluded(101), requiringVIP(putWeb(100, 80, "/v1", "")))
		a.accepts(requiringVIP(putWeb(101, 80, "/v1", "")))
		a.sys.Verifier.ReviewStages(t.Context(), time.Now())
		if !a.staged() {
			t.Fatal("the service moved to a VIP that no server has")
		}
		a.backends.anyVIP.Store(true)
		a.sys.Verifier.ReviewStages(t.Context(), time.Now())
		if a.staged() {
			t.Error("the service did not move")
		}
		a.wantNoOutage()
	})
}
