package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/trial"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// trialTimeout leaves time to store a verified write and respond before writeTimeout.
const trialTimeout = writeTimeout - 20*time.Second

// decision returns the changes of a write. It may run more than once, and the last call counts.
type decision func(spec.Desired) ([]spec.Change, error)

// admittedWrite is a write that the director has allowed to be stored.
type admittedWrite struct {
	api       *api
	decide    decision
	admit     func() (trial.Admission, error)
	admission trial.Admission
	cancel    context.CancelFunc
	// stored is the write as its last transaction saw it. It has no states if the write could not be staged.
	stored staging.Write
}

// admitted submits a write to the director for verification. The caller calls done once it has been applied or has failed.
func (a *api) admitted(ctx context.Context, w trial.Write, r request, decide decision) (_ *admittedWrite, err error) {
	a.forgetReplan(ctx, r.resource)

	decide = permitted(ctx, w.Kind, w.Key, decide)
	w.Verify, w.DryRun, w.Cascade, w.By = r.verify, r.dryRun, r.cascade, r.resource
	w.SharedVIPs, w.TrackersMayFail, w.MayRunScripts = r.sharedVIPs, r.trackersMayFail, callerOf(ctx).writesAll()
	if limit := callerOf(ctx).limit; limit != nil {
		w.Permits = limit.Permits
	}
	w.Preview = func(d spec.Desired) (spec.Desired, error) {
		changes, err := decide(d)
		if err != nil {
			return d, err
		}
		return d.With(changes...)
	}
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	write := &admittedWrite{api: a, decide: decide, cancel: cancel, admit: func() (admission trial.Admission, err error) {
		if a.admit == nil {
			return admission, nil
		}
		if err = ctx.Err(); err == nil {
			admission, err = a.admit(ctx, w)
		}
		if err = a.rejection(ctx, w.Kind.Named(w.Key), err); err != nil {
			a.requests.rejected(ctx, w.Kind.Named(w.Key), err, a.store.Desired(), decide)
		}
		return admission, err
	}}
	write.stored = staging.Write{Object: w.Kind.Named(w.Key), By: w.By}
	if write.admission, err = write.admit(); err != nil {
		cancel()
		return nil, err
	}
	return write, nil
}

// store commits the write together with the director's additions, and has it verified again if the state has changed
// meanwhile. check can reject the final changes, and may be nil.
func (w *admittedWrite) store(ctx context.Context, check func(spec.Desired, []spec.Change) error) error {
	for {
		stale := false
		_, err := w.api.update(ctx, func(d spec.Desired) ([]spec.Change, error) {
			changes, err := withinLimit(ctx, w.changes)(d)
			if stale = errors.Is(err, trial.ErrStale); stale {
				return nil, nil // unlike an error, this waits until the newer state is readable
			}
			if err == nil {
				err = w.api.checkObjectShare(ctx, d, changes)
			}
			if err == nil && check != nil {
				err = check(d, changes)
			}
			return changes, err
		})
		if errors.Is(err, trial.ErrSuperseded) {
			return newProblem(http.StatusConflict, err.Error()+": repeat the change if it is still intended", nil)
		}
		if err != nil || !stale {
			return err
		}
		w.release()
		if w.admission, err = w.admit(); err != nil {
			return err
		}
	}
}

func (w *admittedWrite) changes(d spec.Desired) ([]spec.Change, error) {
	if w.admission.Valid != nil && !w.admission.Valid(d) {
		return nil, trial.ErrStale
	}
	changes, err := w.decide(d)
	if err != nil || w.admission.Amend == nil {
		return changes, err
	}
	after, err := d.With(changes...)
	if err != nil {
		return nil, err
	}
	w.stored.Before, w.stored.After = d, after
	more, err := w.admission.Amend(d, after)
	return append(changes, more...), err
}

// guesses returns a warning for each stage that the applied write has left for a plan which may not be its own.
func (w *admittedWrite) guesses() spec.Warnings {
	if w.admission.Amend == nil {
		return nil
	}

	w.release() // this may end a stage

	return w.stored.Guesses(w.api.store.Desired())
}

func (w *admittedWrite) release() {
	if w.admission.Done != nil {
		w.admission.Done()
		w.admission.Done = nil
		w.api.snapshots.Invalidate()
	}
}

func (w *admittedWrite) done() {
	w.release()
	w.cancel()
}

// rejection returns the response to a write that was not admitted.
func (a *api) rejection(ctx context.Context, object spec.Subject, err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		err = &spec.Regression{Reason: fmt.Sprintf("the change could not be verified within %s", trialTimeout)}
	}
	regression, ok := errors.AsType[*spec.Regression](err)
	if !ok {
		return a.errorBeforeStore(err, fmt.Sprintf("verify %s %q", object.Kind, object.Name))
	}
	a.log.Info("change rejected", "kind", string(object.Kind), "name", object.Name, "reason", regression.Reason, "caller", callerOf(ctx).name)
	p := newProblem(http.StatusConflict, abbreviate(regression.Reason), nil)
	p.Type, p.RetryFor, p.Starting = spec.ProblemRegression, spec.Duration(regression.RetryFor), regression.Starting
	p.TripsTracker, p.RolledBack = regression.TripsTracker, regression.RolledBack
	return p
}
