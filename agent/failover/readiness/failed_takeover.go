package readiness

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ReturnObstacles returns, for each of some instances that this director fails to serve, why it must not give the VIPs up.
// It omits the instances that another director can take.
func (g *Gate) ReturnObstacles(ctx context.Context, instances []string) map[string]string {
	sources := g.until(func(partial facts) bool { return len(partial.returnObstacles(instances)) == 0 })
	f := sources.facts(ctx)

	obstacles := f.returnObstacles(instances)
	for _, name := range instances {
		if obstacles[name] == "" {
			g.successors.note(name, f.request(name, rules.Undo))
		}
	}
	return obstacles
}

func (f facts) returnObstacles(instances []string) map[string]string {
	obstacles := map[string]string{}
	for _, name := range instances {
		if reason := f.returnObstacle(name); reason != "" {
			obstacles[name] = reason
		}
	}
	return obstacles
}

func (f facts) returnObstacle(instance string) string {
	q := f.question(rules.Undo, spec.KindVRRPInstance.Named(instance), 0)
	if _, exists := q.ranking.Own(); !exists {
		return "the instance is being changed"
	}

	c := choose(q.ranking.Candidates(), func(s rules.Standing) rules.Decision { return rules.Decide(f.caseOf(q, s)) })
	switch c.Rule {
	case "":
		return "no other director can be read"
	case spec.RuleHeld:
		return "director " + c.successor.Name + " would not take over"
	case spec.RuleCutOff:
		return "director " + c.successor.Name + " cannot serve either"
	}
	return obstacleIn(c.Decision)
}
