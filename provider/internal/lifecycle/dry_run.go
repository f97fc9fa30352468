package lifecycle

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
)

// dryRun reports at plan what a director would reject at apply. It returns the conflicts with other objects, by director.
func (r *clusterResource[Spec, State, M]) dryRun(ctx context.Context, resp *resource.ModifyPlanResponse,
	config tfsdk.Config, plan M, existed bool, targets []*cluster.Director,
) map[string]error {
	if !specKnown(resp.Plan) {
		return nil
	}

	errs, decided := r.kind.Rules.Check(r.conflicts, r.planned(plan))
	if errs != nil {
		r.addPlanErrors(resp, errs)
		return nil
	}

	results := r.dryRunOn(ctx, targets, config, plan, existed, ownership.Read(ctx, resp.Private))

	schemaType := config.Schema.Type()
	r.missingSecrets(schemaType, plan, results.Values()).AddErrors(&resp.Diagnostics, r.unableTo("Plan"))
	r.dryRunWarnings(schemaType, plan, results.Values()).AddWarnings(&resp.Diagnostics, r.kind.Title+mayBeUnintended, "")

	conflict, other := splitConflicts(results.Errs())
	failed := r.warnOfUnreachable(&resp.Diagnostics, other, "the change was not checked there")
	r.addErrors(&resp.Diagnostics, schemaType, plan, "Plan", failed)

	mayBeNewHost := !existed && anyError(other, client.MayBeStarting)
	if mayBeNewHost && r.cluster.OnUnreachable == cluster.UnreachableIsError {
		r.cluster.SuggestWaiting(&resp.Diagnostics)
	}

	// The directors know only the present form of the object's parent, so a check against its planned form overrules them.
	if decided {
		return nil
	}
	return conflict
}

// dryRunOn returns how each director would respond to the planned write.
func (r *clusterResource[Spec, State, M]) dryRunOn(ctx context.Context, targets []*cluster.Director, config tfsdk.Config,
	plan M, existed bool, owner ownership.Owner,
) cluster.Outcomes[dryRunResult] {
	key := plan.Key()
	options := r.kind.UpdateOptions
	if !existed {
		// Any ID will do for a new owner. The origin has only the workspace, so that the notes of this plan count.
		options = client.PutOptions{
			Owner:   r.cluster.PlanID(),
			Creates: ownership.FingerprintOf(ctx, config),
			Origin:  client.Origin{Workspace: r.cluster.Origin.Workspace},
		}
	}

	return cluster.InParallel(ctx, targets, func(ctx context.Context, d *cluster.Director) (dryRunResult, error) {
		// The snapshot is shared, so the plan waits for a stalled director once, and not for each object.
		s, err := d.Snapshot(ctx)
		if err != nil {
			return dryRunResult{}, err
		}

		o := options
		if !existed {
			o.Ungroup = r.transfers.MayUngroup(ctx, d, s, r.kind.id(key))
		}
		if err := r.kind.checkRename(ctx, d, key, r.putOptions(ctx, d, key, owner, o)); err != nil {
			return dryRunResult{}, err
		}

		result, err := r.kind.dryRun(ctx, d, s.Limited, key, plan.ToSpec(d.Name), o)
		result.warnings = append(result.warnings, r.kind.Rules.Warnings(r.conflicts, s, r.planned(plan))...)
		return result, r.kind.Rules.DropDeferred(s, key, err)
	})
}

// dryRunWarnings returns the warnings of a dry run, at the attributes that the directors named.
func (r *clusterResource[Spec, State, M]) dryRunWarnings(schemaType attr.Type, m M,
	results map[string]dryRunResult,
) diagnostic.List {
	var c diagnostic.List
	for _, director := range slices.Sorted(maps.Keys(results)) {
		for _, e := range r.kind.render(m, withConditions(results[director].warnings)) {
			c.AddField(director, schemaType, m.ConfigPointer(director, e.Pointer), e)
		}
	}
	return c
}

// withConditions qualifies the warnings that depend on a check script, whose resource may be planned later.
func withConditions(warnings spec.Warnings) spec.Warnings {
	qualified := slices.Clone(warnings)
	for i, w := range qualified {
		if w.Code == spec.WarningYieldWithoutTracker || w.Code == spec.WarningHookStartsTracked {
			qualified[i].Message += ", unless this plan changes what the trackers check"
		}
	}
	return qualified
}

// missingSecrets returns omitted secrets that one director can keep and another one, which is new to the object, does
// not have.
func (r *clusterResource[Spec, State, M]) missingSecrets(schemaType attr.Type, m M,
	results map[string]dryRunResult,
) diagnostic.List {
	var c diagnostic.List
	for _, director := range slices.Sorted(maps.Keys(results)) {
		for _, at := range slices.Sorted(maps.Keys(results[director].secrets)) {
			if results[director].secrets[at] != spec.SecretNone {
				continue
			}

			lacksSecret := func(other string) bool { return results[other].secrets[at] != spec.SecretKept }
			others := slices.DeleteFunc(slices.Sorted(maps.Keys(results)), lacksSecret)
			if len(others) == 0 {
				continue
			}

			field := at[strings.LastIndex(at, "/")+1:]
			detail := fmt.Sprintf("this director has no stored %[1]s, but %[2]s has one: set %[1]s", field, diagnostic.JoinNames(others))
			c.AddField(director, schemaType, m.ConfigPointer(director, at), spec.FieldError{Pointer: at, Detail: detail})
		}
	}
	return c
}

// splitConflicts separates conflicts with other objects of a director from other failures. During a plan a conflict is not
// an error yet, because the other objects may be about to change.
func splitConflicts(failed map[string]error) (conflict, other map[string]error) {
	conflict, other = map[string]error{}, map[string]error{}
	for director, err := range failed {
		if isConflict(err) {
			conflict[director] = err
		} else {
			other[director] = err
		}
	}
	return conflict, other
}

// rejection returns the error of a director that rejects fields.
func rejection(director string, status int, errs spec.FieldErrors) error {
	return &client.Error{Director: director, Op: "check",
		Problem: spec.Problem{Status: status, Detail: errs.Error(), Errors: errs}}
}

// dryRunResult is a director's response to a dry run.
type dryRunResult struct {
	warnings spec.Warnings
	// secrets has the outcome for each omitted secret, by JSON pointer.
	secrets map[string]spec.SecretFate
}

// dryRun reports how a director would respond to a write. An unresolved reference is not an error, because the same apply
// may create its target.
func (k Kind[Spec, State]) dryRun(ctx context.Context, d *cluster.Director, limited bool, key string, v Spec,
	o client.PutOptions,
) (r dryRunResult, err error) {
	// Only the director knows its host, what a limited token allows, and its stored secrets.
	needsDirector := k.Fit == nil || limited || spec.SecretsLeftOut(&v) != nil
	if needsDirector {
		o.DryRun = true
		object, err := k.collection(d.Client).Put(ctx, d.KeyOf(k.id(key)), v, o)
		if err != nil {
			return r, err
		}
		return dryRunResult{warnings: object.WarningDetails, secrets: object.Secrets}, nil
	}

	s, err := d.FreshSnapshot(ctx)
	if err != nil {
		return r, err
	}
	if conflicts := k.Fit(s, d.KeyOf(k.id(key)), v, o).Conflicts; conflicts != nil {
		return r, rejection(d.Name, http.StatusConflict, conflicts)
	}
	return r, nil
}
