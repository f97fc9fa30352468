package readiness

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestHolderReviewsSoonerAfterAnElectionAndConfirmsEachMove(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		server, polled *spec.RealServerState
		election       time.Duration
		rechecks       bool
		again          time.Duration
	}{
		"just elected":              {healthy, healthy, 0, false, minPoll},
		"elected recently":          {healthy, healthy, 4 * time.Second, false, time.Second},
		"settled":                   {healthy, healthy, rules.ElectionWindow, false, 0},
		"in doubt":                  {healthy, healthy, time.Hour, true, rules.ElectionWindow / 4},
		"both fail":                 {failing, failing, rules.ElectionWindow, false, maxPoll},
		"the other has just failed": {failing, healthy, time.Hour, false, maxPoll},
	} {
		synctest.Test(t, func(t *testing.T) {
			own := director(setup{state: spec.InstanceActive, priority: 150, server: c.server})
			h := completeYielder(&Yielder{
				Gate:      newGate(Config{Sources: sourcesOf(own, backupDirector(100, failing), connsync.State{})}),
				Polled:    sourcesOf(own, backupDirector(100, c.polled), connsync.State{}),
				Partners:  func() spec.Partners { return spec.Partners{"d2": "there"} },
				Instances: func() map[string]time.Duration { return map[string]time.Duration{"web": c.election} },
				Addresses: func() map[string]spec.AnycastAddressState { return nil },
				Yield:     func(context.Context, spec.Subject, string) { t.Errorf("%s: it yields to a director that fails", name) },
			})
			for range 2 {
				if c.rechecks {
					h.Recheck()
				}
				if got := h.review(t.Context()); got != c.again {
					t.Errorf("%s: the next review is in %s, want %s", name, got, c.again)
				}
				time.Sleep(rules.RecoveryTime(own.VirtualServers["shop"]))
			}
		})
	}
}

func TestYieldedAddressWaitsOnlyWhileAnotherDirectorAnnounces(t *testing.T) {
	t.Parallel()
	for other, want := range map[spec.InstanceState]bool{spec.InstanceActive: true, spec.InstanceBackup: false} {
		synctest.Test(t, func(t *testing.T) {
			waits := !want
			g := newGate(Config{
				Sources:   sourcesOf(announcing(backupDirector(100, healthy)), announcing(director(setup{state: other, priority: 100, server: healthy})), connsync.State{}),
				Instances: Candidates{Waiting: func() map[string]time.Duration { return nil }},
				Addresses: Candidates{
					Waiting:      func() map[string]time.Duration { return map[string]time.Duration{"web": time.Minute} },
					SetReadiness: func(_, reason string) { waits = reason != "" },
				},
			})
			g.holdDowns.begin(spec.KindAnycastAddress.Named("web"), true)
			if again := g.judge(t.Context()); waits != want || again != time.Second {
				t.Errorf("the other director is %s: waits: %t, and the next poll is in %s", other, waits, again)
			}
		})
	}
}
