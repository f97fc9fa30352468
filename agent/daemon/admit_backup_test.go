package daemon

import (
	"strings"
	"testing"
	"testing/synctest"
)

func TestBackupServerKeepsTheQuorumDuringMaintenance(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAgentWithoutVIP(t, putServer(oldC, asBackupServer),
			putService(quorum(2), withSorryServer))
		a.accepts(putServer(oldA, weight(0)))
		a.awaitServing(oldB, oldC)
		typo := putServer(oldB, ownCheckPath("/typo"))
		if reason := a.send(typo); !strings.Contains(reason, "the quorum needs 2") {
			t.Errorf("the reason is %q", reason)
		}
	})
}
