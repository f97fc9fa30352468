package impact

import (
	"context"
	"slices"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

func TestPlanWarnsOnceIfItDeletesAnObjectInUse(t *testing.T) {
	script, peer := spec.KindCheckScript.Named("a"), spec.KindBGPPeer.Named("a")
	deletes := func(object spec.Subject) resource {
		return func(ctx context.Context, p *Plan, _ map[string]*spec.Snapshot) diag.Diagnostics {
			p.AddDelete("d1", object, "Object")
			return p.CheckReferences(ctx, []spec.Subject{object})
		}
	}
	uses := func(object spec.Subject, director string) resource {
		return func(ctx context.Context, p *Plan, _ map[string]*spec.Snapshot) diag.Diagnostics {
			p.AddReferences(director, spec.KindAnycastAddress.Named("vip"), []spec.Subject{object})
			return p.CheckReferences(ctx, []spec.Subject{object})
		}
	}
	keeps := func(object spec.Subject, director string) resource {
		return func(_ context.Context, p *Plan, _ map[string]*spec.Snapshot) diag.Diagnostics {
			id := cluster.ObjectID{Kind: object.Kind, Key: object.Name}
			p.state.Update(func(all plan.Directors) { all.On(director).Wanted[id] = plan.Heir{} })
			return nil
		}
	}
	type test struct {
		plan changes
		want int
	}
	clusterstub.Run(t, map[string]test{
		"unused":                           {changes{deletes(script)}, 0},
		"not referable":                    {changes{deletes(spec.KindRealServer.Named("web/a"))}, 0},
		"delete comes first":               {changes{deletes(script), uses(script, "d1")}, 1},
		"reference comes first":            {changes{uses(script, "d1"), deletes(script)}, 1},
		"reference is planned again":       {changes{deletes(script), uses(script, "d1"), uses(script, "d1")}, 1},
		"used on another director":         {changes{deletes(script), uses(script, "d2")}, 0},
		"taken over":                       {changes{deletes(script), uses(script, "d1"), keeps(script, "d1")}, 0},
		"script stays on another director": {changes{deletes(script), uses(script, "d1"), keeps(script, "d2")}, 1},
		"peer stays on another director":   {changes{deletes(peer), uses(peer, "d1"), keeps(peer, "d2")}, 0},
		"peer stays nowhere":               {changes{deletes(peer), uses(peer, "d1")}, 1},
	}, func(t *testing.T, c test) {
		directors, _ := clusterstub.New(t)
		if got := slices.Concat(run(t, NewPlan(directors, &plan.State{}), soon, c.plan...)...); len(got) != c.want {
			t.Errorf("%v, want %d warnings", got, c.want)
		}
	})
}
