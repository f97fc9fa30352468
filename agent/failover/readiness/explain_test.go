package readiness

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestExplanations(t *testing.T) {
	t.Parallel()
	noPreempt := func(v *instanceObject) { v.Spec.Preempt = false }
	fault := func(v *instanceObject) {
		v.Status.State, v.Status.Wait, v.Status.Reason = spec.InstanceFault, "", "no carrier"
	}
	standby := func(v *instanceObject) { fault(v); v.Status.LocalService.Reason = spec.ReasonStandby }
	weight := func(v *instanceObject) { v.Status.EffectivePriority = 90 }

	for name, c := range map[string]struct {
		holder, backup string
		priority       int
		edit           func(*instanceObject)
		rules, command string
	}{
		"healthy":               {"", "", 90, nil, "", ""},
		"equal priorities":      {"", "", 100, nil, "", ""},
		"standby database":      {"", "", 150, standby, "", ""},
		"failover":              {"", "away", 90, nil, "failed_over", "on d2, run:\nlvs-agent failover --undo web"},
		"failover and fault":    {"", "away", 150, fault, "held failed_over", "doctor"},
		"weight":                {"", "", 150, weight, "priority", "status --instance web"},
		"no preemption":         {"", "", 150, noPreempt, "priority", "on d1, run:\nlvs-agent failover web"},
		"no preemption, stale":  {"", "stale", 150, noPreempt, "priority", "terraform apply"},
		"only the witness":      {"witness", "", 90, nil, "priority", "on d1, run:\nlvs-agent doctor"},
		"both pools are failed": {"no-pool", "no-pool", 90, nil, "priority", "doctor"},
	} {
		cluster := clusterOf([]int{100, c.priority}, profile{c.holder}, profile{c.backup})
		if c.edit != nil {
			editInstance(cluster["d2"], c.edit)
		}

		got := rules.Explain(cluster)["web"]
		var names []string
		for _, e := range got {
			names = append(names, string(e.Rule))
		}
		hasCommand := len(got) == 0 || strings.HasSuffix(got[0].Fix, c.command)
		if strings.Join(names, " ") != c.rules || !hasCommand {
			t.Errorf("%s: %+v, want %q with %q", name, got, c.rules, c.command)
		}
	}
}

func TestMoveIsExpectedOnlyWhileThePreferredDirectorGetsReady(t *testing.T) {
	t.Parallel()
	waits := func(to spec.BackupWait, rule spec.Rule) func(*instanceObject) {
		return func(v *instanceObject) { v.Status.Wait, v.Status.Reason, v.Status.Ruling.Rule = to, "waiting", rule }
	}

	for name, c := range map[string]struct {
		backup   string
		priority int
		edit     func(*instanceObject)
		want     bool
	}{
		"about to preempt":    {"", 150, nil, true},
		"startup hold":        {"", 150, waits(spec.WaitsToTakeOver, ""), true},
		"first checks":        {"", 150, waits(spec.WaitsToPreempt, spec.RuleStarting), true},
		"copying connections": {"", 150, waits(spec.WaitsToPreempt, spec.RuleUnsynced), true},

		"lower priority": {"", 90, nil, false},
		"equal priority": {"", 100, nil, false},
		"failover":       {"away", 150, nil, false},
		"damped":         {"", 150, waits(spec.WaitsToPreempt, spec.RuleDamped), false},
		"weight":         {"", 150, func(v *instanceObject) { v.Status.EffectivePriority = 90 }, false},
		"no preemption":  {"", 150, func(v *instanceObject) { v.Spec.Preempt = false }, false},
		"preempt_delay":  {"", 150, func(v *instanceObject) { v.Spec.PreemptDelay = spec.Duration(time.Hour) }, false},
		"fault":          {"", 150, func(v *instanceObject) { v.Status.State = spec.InstanceFault }, false},
	} {
		cluster := clusterOf([]int{100, c.priority}, nil, profile{c.backup})
		if c.edit != nil {
			editInstance(cluster["d2"], c.edit)
		}

		report := &spec.Serving{Explanations: rules.Explain(cluster)}
		if got := rules.ExpectsMove(report); got != c.want {
			t.Errorf("%s: got %t for %+v", name, got, report.Explanations)
		}
	}
}

func TestFailoverIsExplainedWithoutAReadableHolder(t *testing.T) {
	t.Parallel()
	c := clusterOf([]int{100, 150}, nil, profile{"away"})
	c["d1"] = nil
	if got := rules.Explain(c)["web"]; len(got) != 1 || got[0].Rule != spec.RuleFailedOver {
		t.Errorf("%+v", got)
	}
}

func TestEveryStayIsExplainedAndAnAdvisedFailoverIsSafe(t *testing.T) {
	t.Parallel()
	for _, holder := range traits {
		for _, trait := range traits {
			backup := profile{trait.name}
			c := clusterOf([]int{100, 150}, profile{holder.name}, backup)
			editInstance(c["d2"], func(v *instanceObject) { v.Spec.Preempt = false })

			all := rules.Explain(c)["web"]
			if len(all) == 0 && !yields(c) {
				t.Errorf("%s, %s: nothing explains why the VIP stays", holder.name, trait.name)
			}

			isSafe := mayFailOver(c) && !backup.has("slow", "stopped", "cut-off", "no-pool")
			for _, e := range append(all, spec.Explanation{Ruling: factsOf(c, "d2").preemption("web", 0).Ruling}) {
				if strings.HasSuffix(e.Fix, "failover web") && !isSafe {
					t.Errorf("%s, %s: %+v", holder.name, trait.name, e)
				}
			}
		}
	}
}

// manyInstances returns a pair with 250 instances.
func manyInstances(backup, syncGroup string) serving.Cluster {
	c := clusterOf([]int{150, 100}, nil, profile{backup})
	for _, s := range c {
		v := s.VRRPInstances["web"]
		clear(s.VRRPInstances)
		for i := range byte(250) {
			v.Spec.VirtualRouterID, v.Spec.SyncGroup = int(i)+1, syncGroup
			v.Spec.VirtualAddresses = []netip.Prefix{netip.PrefixFrom(netip.AddrFrom4([4]byte{192, 0, 2, i + 1}), 24)}
			s.VRRPInstances[fmt.Sprint("web", i)] = v
		}
	}
	return c
}

func TestOneInstanceKeepsItsSyncGroupFromPreempting(t *testing.T) {
	t.Parallel()
	for want, edit := range map[string]func(*spec.VRRPInstance){
		"preempt = false":     func(v *spec.VRRPInstance) { v.Preempt = false },
		"preempt_delay of 5m": func(v *spec.VRRPInstance) { v.PreemptDelay = spec.Duration(5 * time.Minute) },
	} {
		c := manyInstances("healthy", "group")
		for name, v := range c["d2"].VRRPInstances {
			v.Spec.Priority, v.Status.EffectivePriority = 200, 200
			if name == "web9" {
				edit(&v.Spec)
			}
			c["d2"].VRRPInstances[name] = v
		}

		report := &spec.Serving{Explanations: rules.Explain(c)}
		got := report.Explanations["web0"]
		if len(got) != 1 || !strings.Contains(got[0].Detail, want) || rules.ExpectsMove(report) {
			t.Errorf("%+v, want %q and no move", got, want)
		}
	}
}

func TestEachOfManyInstancesIsExplained(t *testing.T) {
	t.Parallel()
	for backup, want := range map[string]int{"healthy": 0, "away": 250} {
		for _, syncGroup := range []string{"", "group"} {
			t.Run(backup+" "+syncGroup, func(t *testing.T) {
				t.Parallel()
				if got := len(rules.Explain(manyInstances(backup, syncGroup))); got != want {
					t.Errorf("%d instances are explained, want %d", got, want)
				}
			})
		}
	}
}
