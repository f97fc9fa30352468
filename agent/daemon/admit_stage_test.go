package daemon

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestEditOfSeveralResourcesServesInEveryOrder(t *testing.T) {
	t.Parallel()
	old := []write{deleteServer(oldA), deleteServer(oldB)}
	port := putService(onPort81)

	for name, c := range map[string]struct {
		plan   spec.PlannedEdit
		orders [][]write
		want   servers
	}{
		"new addresses": {
			plan:   replacesBoth,
			orders: orders(old[0], old[1], putServer(newA), putServer(newB)),
			want:   servers{newA, newB},
		},
		"unknown addresses": {
			plan:   spec.PlannedEdit{Compound: true, Removes: servers{oldA, oldB}, AddsUnknown: true},
			orders: orders(old[0], old[1], putServer(newA)),
			want:   servers{newA},
		},
		"one new server is dead": {
			plan:   replacesBothWith(newA, deadA),
			orders: orders(old[0], old[1], putServer(newA), putServer(deadA)),
			want:   servers{newA},
		},
		"weights": {
			plan:   spec.PlannedEdit{Compound: true, Weights: weights{oldA: 0, oldB: 0, newA: 1}},
			orders: orders(putServer(oldA, weight(0)), putServer(oldB, weight(0)), putServer(newA)),
			want:   servers{newA},
		},
		"check and group": {
			plan:   withServiceUpdate(replacesBoth),
			orders: orders(putService(checkPath("/v2")), putGroup(newA, newB)),
			want:   servers{newA, newB},
		},
		"quorum and server": {
			plan:   spec.PlannedEdit{Compound: true, Weights: weights{newA: 1}, Updates: storedService},
			orders: orders(putService(quorum(3)), putServer(newA)),
			want:   servers{oldA, oldB, newA},
		},
		"port": {
			plan: withServiceUpdate(replacesBothWith(oldAOnPort81)),
			orders: [][]write{
				{port, putGroup(oldAOnPort81)}, {old[0], old[1], port, putServer(oldAOnPort81)}, {port, putServer(oldAOnPort81), old[0], old[1]}},
			want: servers{oldAOnPort81},
		},
	} {
		for i, order := range c.orders {
			t.Run(fmt.Sprint(name, i), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					a := newServingAgent(t)
					a.plan("p", c.plan)
					a.accepts(order...)
					if a.staged() {
						t.Errorf("still staged after %v", order)
					}
					a.awaitServing(c.want...)
					a.wantNoOutage()
				})
			})
		}
	}
}

func TestDeadReplacementsFailInEveryOrderAndTheOldServersStay(t *testing.T) {
	t.Parallel()
	for i, order := range orders(deleteServer(oldA), deleteServer(oldB), putServer(deadA), putServer(deadB)) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t)
				a.plan("p", replacesBothWith(deadA, deadB))
				var reasons string
				for _, w := range order {
					reasons += a.send(w)
				}
				if !strings.Contains(reasons, "connection refused") || !a.table.servesWith(oldA, oldB) {
					t.Errorf("after %v, %q serve: %s", order, a.table.serving(), reasons)
				}
				a.plan("fix", spec.PlannedEdit{Compound: true, Removes: servers{deadA, deadB}, Weights: weights{newA: 1}})
				a.accepts(deleteServer(deadA), deleteServer(deadB), putServer(newA))
				a.awaitServing(newA)
				a.wantNoOutage()
			})
		})
	}
}

func TestOldVIPServesUntilTheServiceHasTheNewOne(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, order := range orders(putInstance(withOtherVIP), putService(onOtherVIP)) {
			a := newServingAgent(t)
			a.plan("p", movesWeb)
			a.accepts(order[0])
			if !a.holds(initialVIP) || !strings.Contains(a.table.String(), "192.0.2.100:80") {
				t.Errorf("after %v:\n%s\n%s", order[0], a.table, a.links)
			}
			a.accepts(order[1])
			a.await("the service has moved", func() bool {
				return a.holds(otherVIP) && !a.holds(initialVIP) && strings.Contains(a.table.String(), "192.0.2.101:80")
			})
			a.wantNoOutage()
		}
	})
}

func TestDiscardedPlanDoesNotStageALaterMistake(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.plan("discarded", withServiceUpdate(replacesBoth))
		a.plan("applied", updatesService)
		if a.send(putService(checkPath("/v2"))) == "" {
			t.Error("the check was accepted without its servers")
		}
	})
}

func TestSavedPlanIsStagedAfterALaterPlan(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.plan("saved", replacesBoth)
		a.plan("discarded", spec.PlannedEdit{Weights: weights{oldA: 5}})
		a.accepts(deleteServer(oldA), deleteServer(oldB))
		if !a.table.servesWith(oldA, oldB) {
			t.Errorf("%q serve", a.table.serving())
		}
	})
}

func stagedAgent(t *testing.T) *servingAgent {
	t.Helper()
	a := newServingAgent(t)
	a.plan("p", replacesBoth)
	a.accepts(deleteServer(oldA), deleteServer(oldB))
	return a
}

func TestStageIsReportedAndSurvivesARenameAndAReboot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := stagedAgent(t)
		a.request(http.MethodPost, write{path: "virtual-servers/web/rename?to=shop"}, unverified)
		if w := a.reporter.Status(t.Context()).VirtualServers["shop"].WarningDetails; len(w) != 1 || w[0].Code != spec.WarningChangeStaged {
			t.Errorf("the warnings are %v", w)
		}
		a.wantNoOutage()

		stored, state := a.sys.Store.Desired(), store.InMemory()
		if _, err := state.Update(func(spec.Desired) ([]spec.Change, error) {
			data, _ := spec.EncodeWithSecrets(stored.Stages["shop"])
			stage, err := spec.DecodeChange(spec.KindStage, "shop", data)
			return []spec.Change{stage, {Kind: spec.KindVirtualServer, Key: "shop", Value: stored.VirtualServers["shop"]}}, err
		}); err != nil {
			t.Fatal(err)
		}
		startAgent(t, state).awaitServing(oldA, oldB)
	})
}

func TestStageEndsOnRequest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, path := range []string{"virtual-servers/web/stage", "virtual-servers/web"} {
			a := stagedAgent(t)
			a.request(http.MethodDelete, write{path: path}, unverified)
			if len(a.table.serving()) > 0 || len(a.sys.Store.Desired().Stages) > 0 {
				t.Errorf("after DELETE %s, %q serve", path, a.table.serving())
			}
		}
	})
}

func TestPlainDeletesShrinkAStageUntilItEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := stagedAgent(t)
		a.setConnections(oldA, 1)
		a.request(http.MethodDelete, deleteServer(oldA), unverified)
		a.wantStaged(oldB)
		if draining := a.sys.Store.Desired().Removing("web"); len(draining) != 1 {
			t.Errorf("%v drain, want the deleted server", draining)
		}
		a.request(http.MethodDelete, deleteServer(oldB), unverified)
		if len(a.table.serving()) > 0 || a.staged() {
			t.Errorf("after the last delete, %q serve, and staged is %t", a.table.serving(), a.staged())
		}
	})
}

func TestAbandonedStageEnds(t *testing.T) {
	t.Parallel()
	gone := []write{deleteServer(oldA), deleteServer(oldB)}

	for name, c := range map[string]struct {
		writes []write
		after  time.Duration
		want   servers
		staged bool
	}{
		"waits for its plan": {
			writes: append(gone, putServer(newA)),
			after:  time.Minute,
			want:   servers{oldA, oldB, newA},
			staged: true,
		},
		"ends once it can serve": {
			writes: append(gone, putServer(newA)),
			after:  time.Hour,
			want:   servers{newA},
			staged: false,
		},
		"serves while it cannot": {
			writes: gone,
			after:  time.Hour,
			want:   servers{oldA, oldB},
			staged: true,
		},
		"outlasts its deadline": {
			writes: gone,
			after:  2 * spec.StageLasts,
			want:   servers{oldA, oldB},
			staged: true,
		},
		"rolls back if it is all there": {
			writes: []write{putService(checkPath("/v2"))},
			after:  spec.StageLasts,
			want:   servers{oldA, oldB},
			staged: false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t)
				a.plan("p", withServiceUpdate(replacesBoth))
				a.accepts(c.writes...)
				a.sys.Verifier.ReviewStages(t.Context(), time.Now().Add(c.after))
				a.awaitServing(c.want...)
				if path := a.sys.Store.Desired().VirtualServers["web"].HealthCheck.HTTP.Path; a.staged() != c.staged || path != "/v1" {
					t.Errorf("staged: %t, path %s", a.staged(), path)
				}
			})
		})
	}
}
