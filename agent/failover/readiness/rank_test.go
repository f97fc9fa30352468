package readiness

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// randomDirector has the instance web with a random priority, tracker result, health and drain.
func randomDirector(random *rand.Rand, name string) *spec.Snapshot {
	s := backupDirector(100+random.IntN(3), []*spec.RealServerState{healthy, healthy, failing, nil}[random.IntN(4)])
	if s.Name = name; random.IntN(4) == 0 {
		losePriority(s)
	}
	if s.VirtualServers != nil {
		state := *failing
		if random.IntN(3) == 0 {
			state.Drain = &spec.DrainState{Kind: spec.DrainMaintenance}
		}
		setServer(s, "192.0.2.22:80", &state)
	}
	return s
}

func backupDirector(priority int, server *spec.RealServerState) *spec.Snapshot {
	s := director(setup{state: spec.InstanceBackup, priority: priority, trackerWeight: -60, server: server})
	editInstance(s, func(v *instanceObject) { v.Status.Wait, v.Status.Reason, v.Spec.Preempt = "", "", true })
	return s
}

// Otherwise two directors could each think that the other should hold the VIP.
func TestRankingDependsNeitherOnTheHolderNorOnWhoComputesIt(t *testing.T) {
	t.Parallel()
	names, demotions := []string{"d1", "d2", "d3"}, 0
	for seed := range uint64(300) {
		random, cluster := rand.New(rand.NewPCG(seed, 0)), serving.Cluster{}
		for _, name := range names {
			cluster[name] = randomDirector(random, name)
		}
		orders := map[string]bool{}
		for _, holder := range names {
			for name, s := range cluster {
				editInstance(s, func(v *instanceObject) {
					v.Status.State = map[bool]spec.InstanceState{true: spec.InstanceActive, false: spec.InstanceBackup}[name == holder]
				})
			}
			for _, judge := range names {
				f, order := facts{own: cluster[judge], others: maps.Clone(cluster)}, ""
				delete(f.others, judge)
				standings := f.rank(web).Standings
				for _, s := range standings {
					order += fmt.Sprint(s.Director.Name, s.Demoted, " ")
				}
				if orders[order] = true; standings[0].Demoted {
					t.Errorf("seed %d: all are demoted: %s", seed, order)
				}
				if standings[2].Demoted {
					demotions++
				}
			}
		}
		if len(orders) > 1 {
			t.Errorf("seed %d: the order varies: %v", seed, orders)
		}
	}
	if demotions == 0 {
		t.Error("no sample demotes a director")
	}
}

func TestDirectorThatMissedADrainDoesNotPreempt(t *testing.T) {
	t.Parallel()
	own, holder := director(setup{state: spec.InstanceBackup, priority: 150, server: healthy}), director(setup{state: spec.InstanceActive, priority: 100, server: healthy})
	setServer(own, "192.0.2.22:80", healthy)
	setServer(holder, "192.0.2.22:80", &spec.RealServerState{Healthy: true, Drain: &spec.DrainState{Kind: spec.DrainMaintenance}})
	if got := admittedAfter(t, sourcesOf(own, holder, connsync.State{})); got != never {
		t.Errorf("it preempts after %s", got)
	}
}

func TestServiceThatWasDestroyedIsNoReasonToKeepAStaleHolder(t *testing.T) {
	t.Parallel()
	own, holder := director(setup{state: spec.InstanceBackup, priority: 150}), director(setup{state: spec.InstanceActive, priority: 100, server: healthy})
	own.MissedChanges = []spec.MissedChange{{Director: "d2", Kind: spec.KindVirtualServer, Key: "shop", Deleted: true, ETag: holder.ETagOf(spec.KindVirtualServer, "shop")}}
	if got := admittedAfter(t, sourcesOf(own, holder, connsync.State{})); got != 0 {
		t.Errorf("the current director waits for %s", got)
	}
}

func TestAnnouncementWaitsForTheSlowestCheckWithoutFacts(t *testing.T) {
	t.Parallel()
	own := announcing(director(setup{state: spec.InstanceBackup, server: healthy}))
	setServer(own, "192.0.2.22:80", pending)
	for name, others := range map[string]serving.Cluster{"unreachable": {"d2": nil}, "unknown": {}} {
		f := facts{own: own, others: others, sinceFilled: rules.MaxBusy}
		if early, late := f.announcementObstacle("web", rules.MaxUncertain-1), f.announcementObstacle("web", rules.MaxUncertain); early == "" || late != "" {
			t.Errorf("partners are %s: the reasons are %q, and then %q", name, early, late)
		}
	}
}
