package readiness

import (
	"context"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// These tests check the table through its callers. What a director's clients get follows from its traits, and not from the
// product's judgment.

func (p profile) hasProvenFailure() bool { return p.has("slow", "stopped", "cut-off", "no-pool") }

// serves omits a director whose last check has failed, which may be about to share the holder's failure.
func (p profile) serves() bool { return !p.hasProvenFailure() && !p.has("deaf", "falters") }

// canRescue allows for a hold, which prevents a split brain, for a host that is shutting down, and for the risk to writes.
func (p profile) canRescue(holder profile) bool {
	twoPrimaries := p.has("primary", "lagging") && holder.has("primary", "lagging")
	lacksTracker := holder.has("primary", "lagging") && !p.has("primary", "lagging")
	return p.serves() && !p.has("held", "leaving") && !twoPrimaries && !lacksTracker
}

// profiles returns all combinations of one or two traits that a director can have in a role.
func profiles(role spec.InstanceState, size int) (all []profile) {
	possible := slices.DeleteFunc(slices.Clone(traits), func(t trait) bool {
		if role == spec.InstanceActive {
			return t.aspect == "wait" || t.name == "away"
		}
		return t.aspect == "path"
	})

	for i, first := range possible {
		all = append(all, profile{first.name})
		for _, second := range possible[i+1:] {
			if size > 1 && first.aspect != "" && first.aspect != second.aspect {
				all = append(all, profile{first.name, second.name})
			}
		}
	}
	return all
}

func TestPropertiesOfAllPairs(t *testing.T) {
	t.Parallel()
	backups := profiles(spec.InstanceBackup, 2)

	for _, holder := range profiles(spec.InstanceActive, 2) {
		for _, backup := range backups {
			for property, isBroken := range brokenProperties(holder, backup) {
				if isBroken {
					t.Errorf("holder %v, backup %v: %s", holder, backup, property)
				}
			}
		}
	}
}

func brokenProperties(holder, backup profile) map[string]bool {
	// A backup with the higher priority may be waiting for its permit.
	preferred := clusterOf([]int{100, 150}, holder, backup)
	spare := clusterOf([]int{100, 50}, holder, slices.DeleteFunc(slices.Clone(backup), func(name string) bool { return name == "waits" }))

	yield, yieldToSpare := factsOf(preferred, "d1").yield(web, time.Hour), factsOf(spare, "d1").yield(web, time.Hour)
	preemption := factsOf(preferred, "d2").preemption("web", 30*time.Second)
	preempts := preemption.Outcome == rules.Move && !backup.has("held", "waits")
	failsOver := mayFailOver(preferred)

	// Only a drop of the holder's priority makes a preemption ignore what the backup lacks.
	byWeight := preemption.Rule == spec.RuleTracker
	reversed := clusterOf([]int{150, 100}, backup, holder)
	isWorking := backup.serves() && !backup.has("undone")

	return map[string]bool{
		"1, 2: the VIP stays on a proven failure": holder.hasProvenFailure() && backup.canRescue(holder) && !yield.isDue(),
		"1: damping protects an unreached holder": holder.has("witness") && isWorking && preemption.Rule == spec.RuleDamped,
		"2: writes are put at risk":               holder.has("primary") && backup.has("primary") && (yield.isDue() || preempts || failsOver),
		"3: a higher priority prevents a rescue":  yieldToSpare.isDue() && yieldToSpare.Urgent && !yield.isDue(),
		"4: the successor yields in turn":         (yield.isDue() || preempts) && yields(reversed),
		"4: the former holder preempts":           yieldToSpare.isDue() && preemptsAfterYield(holder, backup),
		"6: only a preemption accepts the backup": preempts && !byWeight && !failsOver && !backup.has("undone"),
		"6: only an apply accepts the backup":     !failsOver && mayApply(preferred),
	}
}

func preemptsAfterYield(former, successor profile) bool {
	permitted, _ := mayPreempt(clusterOf([]int{50, 100}, successor, former), "d2")
	return permitted
}

// Package succession tests that the chosen backup wins the election.
func TestPropertiesOfAllTriples(t *testing.T) {
	t.Parallel()
	backups := profiles(spec.InstanceBackup, 1)

	for _, holder := range profiles(spec.InstanceActive, 1) {
		for _, second := range backups {
			for _, third := range backups {
				for property, isBroken := range brokenPropertiesOfThree(holder, second, third) {
					if isBroken {
						t.Errorf("holder %v, backups %v and %v: %s", holder, second, third, property)
					}
				}
			}
		}
	}
}

func brokenPropertiesOfThree(holder, second, third profile) map[string]bool {
	priorities := []int{150, 100, 90}
	f := factsOf(clusterOf(priorities, holder, second, third), "d1")
	yield, failover := f.yield(web, time.Hour), f.request("web", rules.Failover)

	byName := map[string]profile{"d2": second, "d3": third}
	canBeRescued := holder.hasProvenFailure() && (second.canRescue(holder) || third.canRescue(holder))
	successor := byName[yield.successor.Name]

	movesOn := false
	if yield.isDue() {
		remaining := map[string]profile{"d2": third, "d3": second}[yield.successor.Name]
		next := factsOf(clusterOf([]int{100, 150, 90}, successor, holder, remaining), "d1").yield(web, time.Hour)
		movesOn = next.isDue() && next.successor.Name == "d2"
	}

	return map[string]bool{
		"1, 2: the VIP stays on a proven failure": canBeRescued && !yield.isDue(),
		"4: the VIP returns":                      movesOn,
		"5: a yield chooses a failing backup":     canBeRescued && successor.hasProvenFailure(),
		"5: a failover chooses a failing backup":  holder.serves() && failover.isDue() && byName[failover.successor.Name].hasProvenFailure(),
	}
}

func TestFailoverNamesTheBackupThatItHasChecked(t *testing.T) {
	t.Parallel()
	c := clusterOf([]int{150, 100, 90}, profile{}, profile{"no-pool"}, profile{})
	c["d3"].Addresses = []netip.Addr{netip.MustParseAddr("192.0.2.13")}

	synctest.Test(t, func(t *testing.T) {
		sources := sourcesOf(c["d1"], nil, connsync.State{})
		sources.Others = func(context.Context) serving.Cluster { return factsOf(c, "d1").others }
		g := newGate(Config{Sources: sources})

		if obstacle := g.AwaitSuccessor(t.Context(), "web", rules.Failover); obstacle != "" || !slices.Equal(g.Successor("web"), c["d3"].Addresses) {
			t.Errorf("the obstacle is %q, and the successor %v", obstacle, g.Successor("web"))
		}
	})
}
