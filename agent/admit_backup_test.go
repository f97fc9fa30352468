package agent

import (
	"strings"
	"testing"
	"testing/synctest"
)

func TestBackupServerKeepsTheQuorumDuringMaintenance(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAgentWithoutVIP(t, write{deleteServer("23:80").path, `{"backup":true}`},
			putWeb(100, 80, "/v1", `,"quorum":{"weight":2},"sorry_server":{"address":"192.0.2.39","port":80}`))
		a.accepts(putServer("21:80", 0))
		a.awaitServing("22:80 23:80")
		typo := write{deleteServer("22:80").path, `{"health_check":{"interval":"1h","http":{"path":"/typo"}}}`}
		if reason := a.send(typo); !strings.Contains(reason, "the quorum needs 2") {
			t.Errorf("the reason is %q", reason)
		}
	})
}
