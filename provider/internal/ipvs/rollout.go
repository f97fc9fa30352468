package ipvs

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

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
		plannedActiveOnly := slices.ContainsFunc(checks(c.Want("")), onlyWhenActive)
		goesLast := func(s *spec.Snapshot, key string) bool {
			name := cluster.NameIn(key)
			service, exists := s.VirtualServers[name]
			if !exists {
				return false
			}

			onlyActiveChecks := plannedActiveOnly || onlyWhenActive(service.Spec.HealthCheck)
			if c.Cluster.Verify && onlyActiveChecks {
				return !serving.Carries(s, name)
			}
			return serving.Carries(s, name)
		}
		plan := rollout.BackupsFirst[Spec](goesLast)(ctx, c)

		// The last step deletes the object from the directors that lose it.
		if c.Cluster.Verify && len(c.Drop) > 0 {
			drop := &plan.Steps[len(plan.Steps)-1]
			drop.Lock = &c.Cluster.DrainLock
			drop.Before = mayDrop(c.ID)
		}
		return plan
	}
}

// planServiceRollout is the strategy of virtual servers. It warns if one cannot move to its new VIP yet.
func planServiceRollout(ctx context.Context, c rollout.Change[spec.VirtualServer]) rollout.Plan {
	plan := verifierFirst(serviceChecks)(ctx, c)
	before := c.Current(ctx)
	plan.Report = func() diag.Diagnostics { return pendingMove(ctx, c, before) }
	return plan
}

// pendingMove warns of the first director on which the real servers do not accept a virtual server's new VIP yet.
func pendingMove(ctx context.Context, c rollout.Change[spec.VirtualServer], before map[string]spec.VirtualServer) (diags diag.Diagnostics) {
	for _, d := range c.Keep {
		if was, ok := before[d.Name]; !ok || was.Address == c.Want(d.Name).Address {
			continue
		}

		service, err := d.Client.VirtualServers().Get(ctx, c.ID.Key)
		if err != nil {
			continue // the next plan has the same warning
		}
		for _, w := range service.Status.WarningDetails {
			if w.Code == spec.WarningVIPNotAccepted {
				diags.AddWarning(fmt.Sprintf("Virtual Server %s Has Not Moved Yet", c.ID.Key), fmt.Sprintf("On %s: %s", d.Name, w))
				return diags
			}
		}
	}
	return diags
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
