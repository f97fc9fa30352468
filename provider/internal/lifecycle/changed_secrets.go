package lifecycle

import (
	"context"
	"errors"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// warnOfChangedSecrets reports the write-only values of an otherwise unchanged object that the directors do not have. The
// directors compare them, because even a salted digest in the state would reveal a short password.
func (r *clusterResource[Spec, State, M]) warnOfChangedSecrets(ctx context.Context, resp *resource.ModifyPlanResponse,
	config tfsdk.Config, p *planning[M],
) {
	if resp.Diagnostics.HasError() || len(p.names) == 0 {
		return
	}

	// All directors get the same secrets.
	if v := p.plan.ToSpec(p.names[0]); len(spec.GivenSecrets(&v)) == 0 || !config.Raw.IsFullyKnown() {
		return
	}

	results := cluster.InParallel(ctx, p.reachable(), func(ctx context.Context, d *cluster.Director) (dryRunResult, error) {
		return dryRunResult{warnings: r.kind.changedSecrets(ctx, d, p.plan.Key(), p.plan.ToSpec(d.Name))}, nil
	})
	warnings := r.dryRunWarnings(config.Schema.Type(), p.config, results.Values())
	warnings.AddWarnings(&resp.Diagnostics, "This Plan Does Not Apply a Changed Secret", "")
}

// changedSecrets returns what a dry run reports about the secrets of v. It ignores other failures, because the plan does not
// write the object.
func (k Kind[Spec, State]) changedSecrets(ctx context.Context, d *cluster.Director, key string, v Spec) (all spec.Warnings) {
	// Without verification, the dry run starts no check.
	options := k.UpdateOptions
	options.DryRun, options.Verify = true, false
	object, err := k.collection(d.Client).Put(ctx, d.KeyOf(k.id(key)), v, options)
	if err == nil {
		all = object.WarningDetails
	}

	// An HMAC key has no version, so a director rejects a new secret for it.
	if rejected, ok := errors.AsType[*client.Error](err); ok {
		for _, e := range rejected.Problem.Errors {
			all = append(all, spec.Warning{Code: spec.WarningSecretDiffers, Pointer: e.Pointer, Message: e.Detail})
		}
	}

	given := spec.GivenSecrets(&v)
	return slices.DeleteFunc(all, func(w spec.Warning) bool { return !slices.Contains(given, w.Pointer) })
}
