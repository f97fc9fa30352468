package readiness

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// yieldChoice is a holder's decision on an object.
type yieldChoice struct {
	choice
	// outdated means that the holder has missed a change, and failing that it may not serve.
	outdated, failing bool
}

// isDue reports whether the holder should yield now.
func (c choice) isDue() bool { return c.Outcome == rules.Move }

// byYieldOn reports whether a readable director ends a failure that yield_on names.
func (c choice) byYieldOn() bool { return c.Rule == spec.RuleOutage || c.Rule == spec.RuleOverload }

// yield returns whether this director should give up an object's VIPs. sinceElection is the time since its last election.
func (f facts) yield(object spec.Subject, sinceElection time.Duration) yieldChoice {
	q := f.question(rules.Yield, object, sinceElection)
	r := q.ranking
	own, _ := r.Own()
	if !own.Active {
		return yieldChoice{}
	}

	// An unserved service counts even while the others cannot be read, so that the winner of a split brain yields immediately.
	someUnreadable := len(f.others.Unreachable()) > 0
	mayTrailUnseen := someUnreadable && own.Troubled
	var unserved time.Duration
	if len(own.Services) > 0 || mayTrailUnseen {
		unserved = f.lasted(condition{candidate: object})
	}

	candidates := r.Candidates()

	// Any backup may succeed a blind resignation, so it must not bypass the decision on a readable one.
	allAreOut := !slices.ContainsFunc(candidates, func(s rules.Standing) bool { return s.Active || s.Status.WouldTakeOver() })
	if someUnreadable && allAreOut {
		candidates = append(candidates, rules.Standing{})
	}

	best := choose(candidates, func(s rules.Standing) rules.Decision {
		c := f.timed(object, f.caseOf(q, s))
		if c.Grounds() == spec.RuleUnserved {
			c.Lasted = unserved
		}
		return rules.Decide(c)
	})

	failsChecks := len(own.Services) > 0 && own.Troubled
	return yieldChoice{choice: best, outdated: own.Outdated != "", failing: own.MayBeFailing() || failsChecks}
}

func (f facts) lacksRescue(object spec.Subject) bool {
	return !f.yield(object, rules.ElectionWindow).byYieldOn()
}

// unhurried returns the instances with a writable database that this director would yield although they work. A rescue
// precedes the rule about replication lag, and must not wait for its measurement.
func (f facts) unhurried(objects map[spec.Subject]time.Duration) (instances []string) {
	for object, sinceElection := range objects {
		hasDatabase := object.Kind == spec.KindVRRPInstance && len(serving.WritableTrackers(f.own, f.own.VRRPInstances[object.Name].Spec)) > 0
		if hasDatabase && f.yield(object, sinceElection).Rule == spec.RuleOutdated {
			instances = append(instances, object.Name)
		}
	}
	return instances
}
