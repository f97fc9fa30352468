package readiness

import (
	"flag"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var updateDecisions = flag.Bool("update", false, "rewrite testdata/decisions.txt")

// trait is one way in which a director differs from a healthy one. A director has at most one trait of each aspect.
type trait struct {
	name, aspect string
	apply        func(*spec.Snapshot)
}

func ofInstance(edit func(*instanceObject)) func(*spec.Snapshot) {
	return func(s *spec.Snapshot) { editInstance(s, edit) }
}

func ofProxy(state spec.CheckScriptState) func(*spec.Snapshot) {
	return func(s *spec.Snapshot) {
		sample := backupWith(state)
		s.CheckScripts["probe"] = sample.CheckScripts["probe"]
		editInstance(s, func(v *instanceObject) {
			status := sample.VRRPInstances["web"].Status
			v.Status.LocalService, v.Status.EffectivePriority = status.LocalService, status.EffectivePriority
		})
	}
}

func ofNetwork(n spec.NetworkState) func(*spec.Snapshot) {
	n.Detail = n.Reason
	return ofInstance(func(v *instanceObject) { v.Status.Network = n })
}

func ofDatabase(role spec.DatabaseRole, replica spec.ReplicaState) func(*spec.Snapshot) {
	return func(s *spec.Snapshot) {
		s.VRRPInstances["web"].Spec.TrackScripts["db"] = spec.Track{}
		s.CheckScripts["db"] = checkScript{
			Spec:   spec.CheckScript{Probes: spec.Probes{MySQL: &spec.DatabaseCheck{Role: role}}},
			Status: spec.CheckScriptState{Passing: true, Replica: spec.ReplicaLink{State: replica}},
		}
	}
}

var traits = []trait{
	{"healthy", "", func(*spec.Snapshot) {}},
	{"falters", "proxy", ofProxy(proxyFalters)},
	{"flaps", "proxy", ofProxy(proxyFlaps)},
	{"slow", "proxy", ofProxy(proxySlow)},
	{"stopped", "proxy", ofProxy(proxyDown)},
	{"router?", "network", ofNetwork(spec.NetworkState{Reason: spec.ReasonRouterLost})},
	{"deaf", "network", ofNetwork(spec.NetworkState{Reason: spec.ReasonNoNeighbor})},
	{"cut-off", "network", ofNetwork(spec.NetworkState{Reason: spec.ReasonCutOff, ReachedBy: "d1,d2,d3"})},
	{"no-pool", "pool", func(s *spec.Snapshot) { withFailingServer(s) }},
	{"pending", "pool", func(s *spec.Snapshot) { setServer(s, "192.0.2.22:80", pending) }},
	{"stale", "apply", func(*spec.Snapshot) {}}, // its partners record that: see clusterOf
	{"witness", "path", ofInstance(pathFailing)},
	{"undone", "move", ofInstance(undone)},
	{"away", "move", ofInstance(failedOver)},
	{"held", "wait", ofInstance(heldBack)},
	{"leaving", "wait", ofInstance(func(v *instanceObject) { v.Status.ShuttingDown = true })},
	{"waits", "wait", ofInstance(notPreempting)},
	{"primary", "database", ofDatabase(spec.RolePrimary, "")},
	{"lagging", "database", ofDatabase(spec.RoleWritable, spec.ReplicaStopped)},
}

// profile has the names of a director's traits.
type profile []string

func (p profile) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(p, name) })
}

func (p profile) snapshot(name string, state spec.InstanceState, priority int) *spec.Snapshot {
	s := proxyDirector(state, proxyWorks)
	s.Name = name
	for _, t := range traits {
		if p.has(t.name) {
			t.apply(s)
		}
	}

	editInstance(s, func(v *instanceObject) {
		v.Status.EffectivePriority += priority - v.Spec.Priority
		v.Spec.Priority, v.Spec.Preempt, v.Spec.YieldOn = priority, true, allFacts

		// Only a backup waits, and only a holder has a witness.
		if state == spec.InstanceActive {
			v.Status.Wait, v.Status.Reason, v.Status.Failover = "", "", false
		} else {
			v.Status.Path = spec.Answer{}
		}
	})
	return s
}

// clusterOf returns the directors d1, d2 and so on. The first one holds the VIP.
func clusterOf(priorities []int, profiles ...profile) serving.Cluster {
	c := serving.Cluster{}
	var missed []spec.MissedChange
	state := spec.InstanceActive
	for i, p := range profiles {
		name := fmt.Sprint("d", i+1)
		c[name], state = p.snapshot(name, state, priorities[i]), spec.InstanceBackup
		if p.has("stale") {
			missed = append(missed, missedUpdate(name, c[name])...)
		}
	}

	for name, s := range c {
		s.Partners = spec.Partners{"d1": "d1", "d2": "d2", "d3": "d3"}
		delete(s.Partners, name)
		s.MissedChanges = slices.DeleteFunc(slices.Clone(missed), func(m spec.MissedChange) bool { return m.Director == name })
	}
	return c
}

// factsOf returns what a director knows after nothing has changed for half a minute.
func factsOf(c serving.Cluster, director string) facts {
	f := facts{own: c[director], others: maps.Clone(c), sinceFilled: rules.MaxBusy, lasted: func(condition) time.Duration { return 30 * time.Second }}
	delete(f.others, director)
	return f
}

// mayPreempt returns the gate's verdict on a backup.
func mayPreempt(c serving.Cluster, backup string) (permitted, vetoed bool) {
	newGate(Config{
		ExpectMove:     func() time.Duration { return 0 },
		VetoPreemption: func(_, _ string) { vetoed = true },
		Instances:      Candidates{SetReadiness: func(_, reason string) { permitted = reason == "" }},
	}).judgeInstances(factsOf(c, backup), map[string]time.Duration{"web": 30 * time.Second})
	return permitted, vetoed
}

func yields(c serving.Cluster) bool { return factsOf(c, "d1").yield(web, time.Hour).isDue() }

func mayFailOver(c serving.Cluster) bool {
	obstacle, _ := factsOf(c, "d1").withoutSuccessor("web")
	return obstacle == ""
}

func mayApply(c serving.Cluster) bool {
	return rules.MayApply(c, "d2", netip.MustParseAddr("192.0.2.100"), nil)
}

// decisionsOn returns a letter for each cause that moves the VIP from d1 to d2.
func decisionsOn(c serving.Cluster) (letters string) {
	permitted, vetoed := mayPreempt(c, "d2")
	undoes := len(factsOf(c, "d1").returnObstacles([]string{"web"})) == 0

	for i, applies := range []bool{permitted, vetoed, yields(c), mayFailOver(c), undoes, mayApply(c)} {
		if applies {
			letters += "PvYFUA"[i : i+1]
		}
	}
	return letters
}

// A change of the rules shows up here. Review each difference, and then record it with -update.
func TestRecordedDecisions(t *testing.T) {
	t.Parallel()
	const path = "testdata/decisions.txt"

	got := "# Holder, backup, and what moves the VIP: Preemption (v: vetoed), Yield, Failover, Undo, Apply.\n"
	for _, holder := range traits {
		if holder.aspect == "wait" || holder.name == "away" {
			continue
		}
		for _, backup := range traits {
			letters := decisionsOn(clusterOf([]int{100, 150}, profile{holder.name}, profile{backup.name}))
			got += strings.TrimSpace(fmt.Sprintf("%-8s %-8s %s", holder.name, backup.name, letters)) + "\n"
		}
	}

	if *updateDecisions {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if diff := cmp.Diff(string(want), got); err != nil || diff != "" {
		t.Errorf("%v (-recorded +now):\n%s", err, diff)
	}
}
