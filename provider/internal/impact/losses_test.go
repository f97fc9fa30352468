package impact

import (
	"context"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

func TestReplacedServiceIsReportedUnlessAnotherTakesItOver(t *testing.T) {
	warn := func(c Change[spec.VirtualServer]) (diags diag.Diagnostics) {
		for director := range c.Before {
			diags.AddWarning("lost on "+director, "Unless another resource takes it over.")
		}
		return diags
	}
	replace := func(ctx context.Context, p *Plan, _ map[string]*spec.Snapshot) diag.Diagnostics {
		before := map[string]Present[spec.VirtualServer]{"d1": {"web", st.Service()}}
		return p.AddReplacedService(ctx, Change[spec.VirtualServer]{Key: "web", Before: before}, warn)
	}
	heirOn := func(director string) resource {
		return func(_ context.Context, p *Plan, _ map[string]*spec.Snapshot) diag.Diagnostics {
			p.state.Propose(plan.Service("shop"), plan.Proposal{On: map[string]spec.Desired{director: {}}, Endpoint: new(st.Service()).Endpoint()})
			return nil
		}
	}
	type test struct {
		plan changes
		want string
	}
	clusterstub.Run(t, map[string]test{
		"no heir":                  {changes{replace}, "lost on d1"},
		"heir comes first":         {changes{heirOn("d1"), replace}, ""},
		"heir comes later":         {changes{replace, heirOn("d1")}, ""},
		"heir on another director": {changes{replace, heirOn("d2")}, "lost on d1"},
	}, func(t *testing.T, c test) {
		cluster, _ := clusterstub.New(t)
		if got := warnings(t, NewPlan(cluster, &plan.State{}), soon, c.plan...); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	})
}
