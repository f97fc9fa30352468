package readiness

import (
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// addressOfD2 identifies the partner of gateWithPartner as a successor.
var addressOfD2 = []netip.Addr{netip.MustParseAddr("192.0.2.12")}

// gateWithPartner returns the gate of a director whose only partner is d2, which is nil if it does not respond.
func gateWithPartner(own, d2 *spec.Snapshot) *Gate {
	if d2 != nil {
		d2.Addresses = addressOfD2
	}
	return newGate(Config{Sources: sourcesOf(own, d2, connsync.State{})})
}

func TestChoicePrefersTheBestOutcomeAndThenABoundedWait(t *testing.T) {
	t.Parallel()
	move, stay := rules.Decision{Outcome: rules.Move}, rules.Decision{Outcome: rules.Stay}
	open, bounded := rules.Decision{Outcome: rules.Wait}, rules.Decision{Outcome: rules.Wait, Left: time.Second}

	for name, c := range map[string]struct {
		d2, d3 rules.Decision
		want   string
	}{
		"both are ready":                   {move, move, "d2"},
		"only the second is ready":         {bounded, move, "d3"},
		"only the first is ready":          {move, bounded, "d2"},
		"only the second may become ready": {stay, open, "d3"},
		"only the second wait is bounded":  {open, bounded, "d3"},
		"both waits are bounded":           {bounded, bounded, "d2"},
	} {
		decisions := map[string]rules.Decision{"d2": c.d2, "d3": c.d3}
		got := choose([]rules.Standing{{Name: "d2"}, {Name: "d3"}}, func(s rules.Standing) rules.Decision { return decisions[s.Name] })
		if got.successor.Name != c.want {
			t.Errorf("%s: the choice is %s, want %s", name, got.successor.Name, c.want)
		}
	}
}

func TestSuccessorIsKnownUntilTheElectionOrTheNextResignation(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		after time.Duration
		// next is an instance that then resigns without a successor.
		next  string
		known bool
	}{
		"another instance resigns": {time.Second, "inside", true},
		"the election is late":     {choiceLasts, "inside", true},
		"the election is over":     {choiceLasts + 1, "inside", false},
		"it resigns again":         {0, "web", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := gateWithPartner(holderWith(proxyWorks), backupWith(proxyWorks))
			g.AwaitSuccessor(t.Context(), "web", rules.Failover)
			time.Sleep(c.after)
			g.successors.note(c.next, choice{})

			if got := g.Successor("web"); slices.Equal(got, addressOfD2) != c.known {
				t.Errorf("%s: the successor is %v", name, got)
			}
		})
	}
}
