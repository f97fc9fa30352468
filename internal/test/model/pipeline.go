package model

import (
	"context"
	"crypto/rand"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// hclFor returns a configuration as a pipeline plans it.
func hclFor(pipeline edit.Pipeline, c edit.Config, sources ...edit.Source) string {
	if pipeline != edit.PlanID {
		return c.HCL(sources...)
	}

	return fmt.Sprintf("provider \"lvs\" {\n  plan_id = %q\n}\n", rand.Text()) + c.HCL(sources...)
}

// write gives Terraform a configuration with the pipeline and the sources of a step.
func (r *runner) write(step edit.Step, c edit.Config) error {
	return r.terraform.Write(hclFor(step.Pipeline, c, step.Sources...), step.Sources...)
}

// applyIn applies the saved plan, or a new one, as a pipeline does.
func (r *runner) applyIn(ctx context.Context, pipeline edit.Pipeline, saved bool, onChange func()) Result {
	if pipeline == edit.Container {
		return r.terraform.ApplyInContainer(ctx, onChange)
	}

	return r.terraform.Apply(ctx, saved, onChange)
}

// planPullRequest makes a plan with the admin's token that is never applied.
func (r *runner) planPullRequest(ctx context.Context, c edit.Config) error {
	t, err := r.terraform.Checkout()
	if err != nil {
		return err
	}
	if err := t.Write(hclFor(r.step.Pipeline, c)); err != nil {
		return err
	}

	r.logf("the plan of a pull request\n%s", t.SavePlan(ctx).Output)

	return nil
}
