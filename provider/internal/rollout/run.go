// Package rollout applies one change to several directors in a safe order. A Strategy plans the steps, and Run executes
// them. See docs/decisions/applying-changes.md.
package rollout

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// Plan is the sequence in which one change reaches the directors.
type Plan struct {
	Steps []Step
	// Uninterruptible ignores Ctrl-C and the resource's timeout. It is for changes that are worst when half done.
	Uninterruptible bool
	// MustAgree means that the directors stop working together while only some of them have the change. None gets it before
	// all have shown that they can store it, and a write that fails on one is undone on the others. A hold implies it.
	MustAgree bool
	// Lacks reports whether a director is known to run without the change. If it is set, the directors change one by one,
	// and the earlier ones return to their previous form while a write stalls.
	Lacks    func(context.Context, *cluster.Director) bool
	Warnings diag.Diagnostics
	// Report returns the problems that did not stop the steps. It is nil if the steps collect none.
	Report func() diag.Diagnostics
	// Hears reports whether a held director receives adverts, so that the active one must have the change. Holds require it.
	Hears func(context.Context, *cluster.Director) bool
}

// Step changes some directors in parallel. The next step starts when all of them have succeeded.
type Step struct {
	Directors []*cluster.Director
	// Deletes removes the object instead of writing it.
	Deletes bool
	// Interim selects the spec that is written. The zero value is the planned one.
	Interim Interim
	// Hold keeps a director from becoming active for this long, or until a later step writes to it.
	Hold time.Duration
	// Lock, if set, is held during the step, to exclude the disruptive steps of other resources.
	Lock sync.Locker
	// Before and After are optional checks around the change on each director. An error stops the rollout.
	Before, After func(context.Context, *cluster.Director) error
}

// Interim identifies specs that directors get before the planned one. Change.Interim returns it.
type Interim int

// Writer changes the object on one director.
type Writer[Spec any] struct {
	Put    func(ctx context.Context, d *cluster.Director, step Step) (Spec, error)
	Delete func(context.Context, *cluster.Director) (spec.KeptReason, error)
	// Undo reverses the last Put of this rollout. It is nil for a create, whose caller rolls back.
	Undo func(context.Context, *cluster.Director) error
	// Writable returns an error if a director cannot store a change now.
	Writable func(context.Context, *cluster.Director) error
}

// Result records how far a rollout got. A director that it did not reach has no outcome, and neither has one whose
// successful write was undone. Otherwise the outcome is that of the director's last step.
type Result[Spec any] struct {
	Written  cluster.Outcomes[Spec]
	Removed  cluster.Outcomes[spec.KeptReason]
	Warnings diag.Diagnostics
}

// Run runs the steps of a plan until one fails. It then restores the directors that it has changed, if the change has stopped
// traffic, or has left directors separated that must agree.
func Run[Spec any](ctx context.Context, plan Plan, w Writer[Spec]) Result[Spec] {
	result := Result[Spec]{Written: cluster.Outcomes[Spec]{}, Removed: cluster.Outcomes[spec.KeptReason]{}}
	for name, err := range plan.unwritable(ctx, w.Writable) {
		result.Written[name] = cluster.Outcome[Spec]{Err: err}
	}
	if len(result.Written) > 0 {
		return result
	}

	if plan.Uninterruptible {
		ctx = context.WithoutCancel(ctx)
	}

	if plan.Lacks != nil && w.Undo != nil {
		plan.Steps, w = oneByOne(plan.Steps), bridgeStalls(w, plan.Lacks)
	}

	result.Warnings = plan.Warnings
	attempted, holds := result.runSteps(ctx, plan.Steps, w)
	if plan.Report != nil {
		result.Warnings.Append(plan.Report()...)
	}

	// A complete rollout lifts every hold, so one that remains means that the directors may not accept each other's adverts.
	failures := slices.Collect(maps.Values(result.Written.Errs()))
	stoppedTraffic := slices.ContainsFunc(failures, client.IsRolledBack)
	disagree := plan.MustAgree && len(failures) > 0
	mustRestore := stoppedTraffic || disagree || len(holds) > 0

	if mustRestore && w.Undo != nil {
		restored := result.restore(context.WithoutCancel(ctx), attempted, holds, w.Undo, plan.Hears)
		for _, name := range restored {
			delete(holds, name)
		}
	}

	result.warnOfHolds(holds)
	return result
}

// runSteps runs steps until one fails. It returns the directors that it tried to write to, in order, and the holds that may
// still be in effect.
func (r *Result[Spec]) runSteps(ctx context.Context, steps []Step,
	w Writer[Spec],
) (attempted []*cluster.Director, holds map[string]time.Duration) {
	holds = map[string]time.Duration{}
	for _, step := range steps {
		if step.Deletes {
			maps.Copy(r.Removed, runStep(ctx, step, w.Delete))
		} else {
			put := func(ctx context.Context, d *cluster.Director) (Spec, error) { return w.Put(ctx, d, step) }
			maps.Copy(r.Written, runStep(ctx, step, put))
		}

		for _, d := range step.Directors {
			if !step.Deletes && !slices.Contains(attempted, d) {
				attempted = append(attempted, d)
			}

			// A failed write may or may not have been stored, so it counts as setting a hold, but not as lifting one.
			switch {
			case step.Hold > 0:
				holds[d.Name] = step.Hold
			case step.Deletes, r.Written[d.Name].Err == nil:
				delete(holds, d.Name)
			}
		}

		if len(r.Written.Errs())+len(r.Removed.Errs()) > 0 {
			break
		}
	}
	return attempted, holds
}

// warnOfHolds warns of the directors that stay held back, except for those that already have an error.
func (r *Result[Spec]) warnOfHolds(holds map[string]time.Duration) {
	heldBack := slices.DeleteFunc(slices.Sorted(maps.Keys(holds)), func(name string) bool { return r.Written[name].Err != nil })
	if len(heldBack) == 0 {
		return
	}

	r.Warnings.AddWarning("Backups Are Held Back",
		fmt.Sprintf("%s: the change was applied there but not on the active director, whose adverts are now dropped. "+
			"Apply again within %s: the changed directors stay backup until then. Afterward, they can become active too "+
			"(split brain), unless they follow the active director through its API.",
			diagnostic.JoinNames(heldBack), holds[heldBack[0]].Round(time.Second)))
}

// unwritable returns the directors that would keep the others separated from them, because their write would wait for the
// disk. A stalled write can be neither withdrawn nor undone, so this is asked in advance.
func (p Plan) unwritable(ctx context.Context, writable func(context.Context, *cluster.Director) error) map[string]error {
	separates := p.MustAgree || slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Hold > 0 })
	if !separates {
		return nil
	}

	var directors []*cluster.Director
	for _, step := range p.Steps {
		for _, d := range step.Directors {
			if !step.Deletes && !slices.Contains(directors, d) {
				directors = append(directors, d)
			}
		}
	}

	return cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (struct{}, error) {
		return struct{}{}, writable(ctx, d)
	}).Errs()
}

// restore undoes the writes, the last one first, and returns the directors that have their previous form again. It omits
// any undo that would separate a held director from the active one. It removes from holds the directors that turn out to
// receive adverts.
func (r *Result[Spec]) restore(ctx context.Context, attempted []*cluster.Director, holds map[string]time.Duration,
	undo func(context.Context, *cluster.Director) error, hears func(context.Context, *cluster.Director) bool,
) (restored []string) {
	// kept has the directors that keep the change. activeUnknown means that one without a hold did not respond, and may have it.
	var kept []string
	var activeUnknown bool

	heldIsGone := slices.ContainsFunc(attempted, func(d *cluster.Director) bool {
		return holds[d.Name] > 0 && client.IsUnreachable(r.Written[d.Name].Err)
	})

	for _, d := range slices.Backward(attempted) {
		failure := r.Written[d.Name].Err
		hasChange := failure == nil
		heldBack := holds[d.Name] > 0

		switch {
		case client.IsRolledBack(failure):
			// The director has restored itself.

		case heldBack && kept != nil:
			// An undo would separate it from the director that keeps the change.

		case client.IsUnreachable(failure):
			if !heldBack {
				activeUnknown = true
			}

		case heldBack && activeUnknown && hears(ctx, d):
			// The adverts show that the active director has the change, and that only its response was lost.
			delete(holds, d.Name)

		case heldIsGone && !heldBack && hasChange:
			// A held director that is gone returns with the change, so the active one has to keep it.
			kept = append(kept, d.Name)

		default:
			if err := undo(ctx, d); err != nil {
				if hasChange {
					kept = append(kept, d.Name)
				}
				continue
			}

			restored = append(restored, d.Name)
			if hasChange {
				delete(r.Written, d.Name)
			}
		}
	}

	if kept != nil {
		r.Warnings.AddWarning("Change Remains on Some Directors", fmt.Sprintf("The failed change is still in effect on %s, "+
			"because it could not be undone there. Fix the cause of the error and apply again now: traffic that goes there uses the "+
			"change.", diagnostic.JoinNames(slices.Sorted(slices.Values(kept)))))
	}
	return restored
}

func runStep[T any](ctx context.Context, step Step, change func(context.Context, *cluster.Director) (T, error)) cluster.Outcomes[T] {
	if step.Lock != nil {
		step.Lock.Lock()
		defer step.Lock.Unlock()
	}

	return cluster.InParallel(ctx, step.Directors, func(ctx context.Context, d *cluster.Director) (value T, err error) {
		if step.Before != nil {
			if err := step.Before(ctx, d); err != nil {
				return value, err
			}
		}

		value, err = change(ctx, d)
		if err != nil || step.After == nil {
			return value, err
		}
		return value, step.After(ctx, d)
	})
}
