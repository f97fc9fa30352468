package readiness

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyChangedRulingsAreReported(t *testing.T) {
	t.Parallel()
	type report struct {
		Rule  spec.Rule
		IsNew bool
	}
	var got []report
	g := newGate(Config{Ruled: func(_ string, r spec.Ruling, isNew bool) { got = append(got, report{r.Rule, isNew}) }})
	decision := func(outcome rules.Outcome, rule spec.Rule, detail string, left time.Duration) rules.Decision {
		return rules.Decision{Outcome: outcome, Ruling: spec.Ruling{Rule: rule, Detail: detail}, Left: left}
	}

	for _, step := range []struct {
		name     string
		decision rules.Decision
		want     []report
	}{
		{"a rule applies", decision(rules.Stay, spec.RuleWorse, "a", 0), []report{{spec.RuleWorse, true}}},
		{"nothing changes", decision(rules.Stay, spec.RuleWorse, "a", 0), nil},
		{"its evidence changes", decision(rules.Stay, spec.RuleWorse, "b", 0), []report{{spec.RuleWorse, false}}},
		{"another rule applies", decision(rules.Wait, spec.RuleDamped, "b", minPoll), []report{{spec.RuleDamped, true}}},
		{"it expires before the next poll", decision(rules.Wait, spec.RuleDamped, "b", minPoll-1), []report{{}}},
		{"no rule applies", decision(rules.Wait, "", "b", 0), nil},
		{"the VIPs move", decision(rules.Move, spec.RulePriority, "", 0), nil},
	} {
		got = nil
		g.publish(spec.InstanceBackup, map[string]rules.Decision{"web": step.decision})
		if diff := cmp.Diff(step.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", step.name, diff)
		}
	}
}

func TestPublishedExpiryIgnoresTheDurationOfARound(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := newGate(Config{})
		for _, step := range []struct{ left, want time.Duration }{
			{time.Minute, time.Minute},
			{time.Minute + queryTimeout, time.Minute},
			{time.Minute - queryTimeout, time.Minute},
			{2 * time.Minute, 2 * time.Minute},
		} {
			d := rules.Decision{Outcome: rules.Wait, Ruling: spec.Ruling{Rule: spec.RuleHoldDown}, Left: step.left}
			g.publish(spec.InstanceActive, map[string]rules.Decision{"web": d})

			if got := time.Until(g.Ruling("web", spec.VRRPInstanceState{State: spec.InstanceActive}).Until); got != step.want {
				t.Errorf("with %s left, it expires in %s, want %s", step.left, got, step.want)
			}
		}
	})
}
