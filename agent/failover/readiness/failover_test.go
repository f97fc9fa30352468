package readiness

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
)

func TestOnlyAShutdownSettlesForABackupThatIsNotFullyReady(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		cause  rules.Cause
		backup profile
		moves  bool
	}{
		"failover to a ready backup":    {rules.Failover, nil, true},
		"failover to a stale backup":    {rules.Failover, profile{"stale"}, false},
		"shutdown with a stale backup":  {rules.Shutdown, profile{"stale"}, true},
		"shutdown with a failed backup": {rules.Shutdown, profile{"stopped"}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := clusterOf([]int{150, 100}, nil, c.backup)
			g := gateWithPartner(cluster["d1"], cluster["d2"])

			reason := g.AwaitSuccessor(t.Context(), "web", c.cause)
			if successor := g.Successor("web"); (reason == "") != c.moves || slices.Equal(successor, addressOfD2) != c.moves {
				t.Errorf("%s: the obstacle is %q, and the successor %v", name, reason, successor)
			}
		})
	}
}

func TestFailoverWithoutAReadableBackupIsLeftToTheElection(t *testing.T) {
	t.Parallel()
	g := gateWithPartner(holderWith(proxyWorks), nil)
	if reason := g.AwaitSuccessor(t.Context(), "web", rules.Failover); reason != "" || g.Successor("web") != nil {
		t.Errorf("the obstacle is %q, and the successor %v", reason, g.Successor("web"))
	}
}
