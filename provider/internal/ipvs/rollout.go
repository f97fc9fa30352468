package ipvs

import (
	"context"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
)

// verifierFirst is the strategy of virtual servers and their real servers. Backups go first, unless only the active
// director runs the health checks: a backup would then store a mistake that it cannot detect. checks returns the health
// checks in a spec.
func verifierFirst[Spec any](checks func(Spec) []*spec.HealthCheck) rollout.Strategy[Spec] {
	return func(ctx context.Context, c rollout.Change[Spec]) rollout.Plan {
		planned := slices.ContainsFunc(checks(c.Want("")), onlyWhenActive)
		goesLast := func(s *spec.Snapshot, key string) bool {
			name := cluster.NameIn(key)
			service, exists := s.VirtualServers[name]
			reversed := c.Cluster.Verify && s.Verifies && (planned || onlyWhenActive(service.Spec.HealthCheck))
			return exists && serving.Carries(s, name) != reversed
		}
		return rollout.BackupsFirst[Spec](goesLast)(ctx, c)
	}
}

func onlyWhenActive(check *spec.HealthCheck) bool { return check != nil && check.OnlyWhenActive }

func serviceChecks(v spec.VirtualServer) []*spec.HealthCheck {
	return []*spec.HealthCheck{v.HealthCheck}
}

func serverChecks(v spec.RealServer) []*spec.HealthCheck { return []*spec.HealthCheck{v.HealthCheck} }

func groupChecks(v spec.RealServerGroup) (checks []*spec.HealthCheck) {
	for _, server := range v.Servers {
		checks = append(checks, server.HealthCheck)
	}
	return checks
}
