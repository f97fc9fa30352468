package provider

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// rolloutPlan is the sequence in which one change reaches the directors.
type rolloutPlan struct {
	steps []rolloutStep
	// uninterruptible ignores Ctrl-C and the resource's timeout. It is for changes that are worst when half done.
	uninterruptible bool
	warnings        diag.Diagnostics
}

// rolloutStep changes some directors in parallel. The next step starts when all of them have succeeded.
type rolloutStep struct {
	directors []*director
	// deletes removes the object instead of writing it.
	deletes bool
	// hold keeps a director from becoming active for this long, or until a later step writes to it.
	hold time.Duration
	// before and after are optional checks around the change on each director. An error stops the rollout.
	before, after func(context.Context, *director) error
}

// rolloutWriter changes the object on one director.
type rolloutWriter[Spec any] struct {
	put    func(ctx context.Context, d *director, hold time.Duration) (Spec, error)
	delete func(context.Context, *director) (spec.KeptReason, error)
}

// rolloutResult says how far a rollout got. A director that it did not reach has no outcome.
type rolloutResult[Spec any] struct {
	written  outcomes[Spec]
	removed  outcomes[spec.KeptReason]
	warnings diag.Diagnostics
}

// runRollout runs the steps of a plan until one fails.
func runRollout[Spec any](ctx context.Context, plan rolloutPlan, w rolloutWriter[Spec]) rolloutResult[Spec] {
	if plan.uninterruptible {
		ctx = context.WithoutCancel(ctx)
	}
	result := rolloutResult[Spec]{written: outcomes[Spec]{}, removed: outcomes[spec.KeptReason]{}, warnings: plan.warnings}
	holds := map[string]time.Duration{}
	for _, step := range plan.steps {
		if step.deletes {
			maps.Copy(result.removed, runStep(ctx, step, w.delete))
		} else {
			maps.Copy(result.written, runStep(ctx, step, func(ctx context.Context, d *director) (Spec, error) {
				return w.put(ctx, d, step.hold)
			}))
		}
		for _, d := range step.directors {
			holds[d.name] = step.hold
		}
		if len(result.written.errs())+len(result.removed.errs()) > 0 {
			break
		}
	}
	maps.DeleteFunc(holds, func(name string, hold time.Duration) bool { return hold == 0 || result.written[name].err != nil })
	if held := slices.Sorted(maps.Keys(holds)); held != nil {
		result.warnings.AddWarning("Backups Are Held Back",
			fmt.Sprintf("%s: the change is made there, but not on the active director, whose adverts are no "+
				"longer heard there. Apply again within %s: until then they take no role, and after that they "+
				"become active beside it.", joinNames(held), holds[held[0]].Round(time.Second)))
	}
	return result
}

func runStep[T any](ctx context.Context, step rolloutStep, change func(context.Context, *director) (T, error)) outcomes[T] {
	return inParallel(ctx, step.directors, func(ctx context.Context, d *director) (value T, err error) {
		if step.before != nil {
			if err := step.before(ctx, d); err != nil {
				return value, err
			}
		}
		if value, err = change(ctx, d); err != nil || step.after == nil {
			return value, err
		}
		return value, step.after(ctx, d)
	})
}
