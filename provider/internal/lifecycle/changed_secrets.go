package lifecycle

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

const replacedKeyHint = "\n\nThe stored secret stays valid until you do. To rotate it, replace the ID in keys and in active_key " +
	"(in a module, auth_key_id). To keep it, restore or omit secret_wo."

// checkSecrets reports the write-only values of an otherwise unchanged object that the directors do not have. The
// directors compare them, because even a salted digest in the state would reveal a short password.
func (r *clusterResource[Spec, State, M]) checkSecrets(ctx context.Context, resp *resource.ModifyPlanResponse,
	config tfsdk.Config, p *planning[M],
) {
	if resp.Diagnostics.HasError() || len(p.names) == 0 {
		return
	}

	// All directors get the same secrets.
	if v := p.plan.ToSpec(p.names[0]); len(spec.GivenSecrets(&v)) == 0 || !config.Raw.IsFullyKnown() {
		return
	}

	results := cluster.InParallel(ctx, p.reachable(), func(ctx context.Context, d *cluster.Director) (spec.Warnings, error) {
		return r.kind.changedSecrets(ctx, d, p.plan.Key(), p.plan.ToSpec(d.Name)), nil
	}).Values()

	// A key is replaced because it has leaked, so a run that keeps it must not succeed.
	var keys, others diagnostic.List
	for _, director := range slices.Sorted(maps.Keys(results)) {
		for _, e := range r.kind.render(p.config, results[director]) {
			list := &others
			if spec.IsHMACSecret(e.Pointer) && !r.mayNeverApply() {
				list = &keys
				e.Detail += replacedKeyHint
			}
			list.AddField(director, config.Schema.Type(), p.config.ConfigPointer(director, e.Pointer), e)
		}
	}

	keys.AddErrors(&resp.Diagnostics, r.unableTo("Plan"))
	others.AddWarnings(&resp.Diagnostics, "This Plan Does Not Apply a Changed Secret", "")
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
