package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/trial"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// trialTimeout leaves time to store a verified write and respond before httpserver.WriteTimeout.
const trialTimeout = httpserver.WriteTimeout - 20*time.Second

// decision returns the changes of a write. It may run more than once, and the last call counts.
type decision func(spec.Desired) ([]spec.Change, error)

// preview returns the state that a decision would produce.
func (decide decision) preview(d spec.Desired) (spec.Desired, error) {
	changes, err := decide(d)
	if err != nil {
		return d, err
	}
	return d.With(changes...)
}

// finalCheck can reject the complete changes of a write, within its transaction.
type finalCheck func(spec.Desired, []spec.Change) error

// admittedWrite is a write that the director has allowed to be stored.
//
// It has at most one admission at a time, and releases each exactly once. An admission becomes stale if the state that
// was verified changes before the transaction. store then releases it and requests another. All attempts share one
// trialTimeout. An admittedWrite belongs to one request and has no lock.
type admittedWrite struct {
	api    *api
	decide decision
	// admit requests an admission, and cancel cancels the context of those requests.
	admit  func() (trial.Admission, error)
	cancel context.CancelFunc

	admission trial.Admission
}

// admitWrite submits a write to the director for verification. The caller calls done once it has been applied or has failed.
func (a *api) admitWrite(ctx context.Context, w trial.Write, r request, decide decision) (*admittedWrite, error) {
	a.forgetReplan(ctx, r.resource)

	decide = permitted(ctx, w.Kind, w.Key, decide)
	w.Preview = decide.preview
	w.Verify = r.verify
	w.DryRun = r.dryRun
	w.Cascade = r.cascade
	w.By = r.resource
	w.SharedVIPs = r.sharedVIPs
	w.TrackersMayFail = r.trackersMayFail

	// A token's limits cover everything that it causes, including what the director runs or adds for its write.
	who := callerOf(ctx)
	w.MayRunScripts = who.writesAll()
	w.MayCompareSecrets = who.writesAll()
	if who.limit != nil {
		w.Permits = who.limit.Permits
	}

	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	admit := func() (trial.Admission, error) { return a.requestAdmission(ctx, w, decide) }
	admission, err := admit()
	if err != nil {
		cancel()
		return nil, err
	}

	return &admittedWrite{
		api:       a,
		decide:    decide,
		admit:     admit,
		cancel:    cancel,
		admission: admission,
	}, nil
}

// requestAdmission has the director verify a write once. An error is the response for the client.
func (a *api) requestAdmission(ctx context.Context, w trial.Write, decide decision) (admission trial.Admission, err error) {
	err = ctx.Err()
	if err == nil {
		admission, err = a.config.Admit(ctx, w)
	}

	object := w.Kind.Named(w.Key)
	response := a.rejection(ctx, object, err)
	if response != nil {
		a.requests.rejected(ctx, object, response, a.store.Desired(), decide)
	}
	return admission, response
}

// store commits the write together with the director's additions, and has it verified again if the state has changed
// meanwhile. check may be nil.
func (w *admittedWrite) store(ctx context.Context, check finalCheck) error {
	for {
		stale, err := w.tryStore(ctx, check)
		if errors.Is(err, trial.ErrSuperseded) {
			return newProblem(http.StatusConflict, err.Error()+": repeat the change if it is still intended", nil)
		}
		if err != nil || !stale {
			return err
		}

		w.release()
		w.admission, err = w.admit()
		if err != nil {
			return err
		}
	}
}

// tryStore runs one transaction. It stores nothing if the admission is stale.
func (w *admittedWrite) tryStore(ctx context.Context, check finalCheck) (stale bool, err error) {
	_, err = w.api.update(ctx, func(d spec.Desired) ([]spec.Change, error) {
		changes, err := withinLimit(ctx, w.changes)(d)
		stale = errors.Is(err, trial.ErrStale)
		if stale {
			// Unlike an error, an empty update waits until the newer state is stored, so the next trial can read it.
			return nil, nil
		}

		if err == nil {
			err = w.api.checkObjectShare(ctx, d, changes)
		}
		if err == nil && check != nil {
			err = check(d, changes)
		}
		return changes, err
	})
	return stale, err
}

// changes returns the changes of the request, followed by those that the director adds, such as a stage.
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

	amendments, err := w.admission.Amend(d, after)
	return append(changes, amendments...), err
}

// stagedBy returns the response header with the stages that the applied write has left.
func (w *admittedWrite) stagedBy() string {
	if w.admission.Staged == nil {
		return ""
	}

	// Releasing the admission may end a stage.
	w.release()

	stages := w.api.store.Desired().Stages
	return slices.DeleteFunc(w.admission.Staged(), func(s spec.StagedWrite) bool {
		_, remains := stages[s.VirtualServer]
		return !remains
	}).String()
}

// release reports to the director that the admission is no longer needed. It is idempotent.
func (w *admittedWrite) release() {
	if w.admission.Done == nil {
		return
	}

	w.admission.Done()
	w.admission.Done = nil
	w.api.snapshots.Invalidate()
}

func (w *admittedWrite) done() {
	w.release()
	w.cancel()
}

// rejection returns the response to a write that was not admitted or was rolled back. It returns nil if err is nil.
func (a *api) rejection(ctx context.Context, object spec.Subject, err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		err = &spec.Regression{Reason: fmt.Sprintf("the change could not be verified within %s", trialTimeout)}
	}

	if errs, ok := errors.AsType[spec.FieldErrors](err); ok {
		return invalidFields(http.StatusUnprocessableEntity, errs)
	}

	regression, ok := errors.AsType[*spec.Regression](err)
	if !ok {
		return a.errorBeforeStore(err, fmt.Sprintf("verify %s %q", object.Kind, object.Name))
	}

	a.log.Info("change rejected", "kind", string(object.Kind), "name", object.Name, "reason", regression.Reason, "caller", callerOf(ctx).name)

	p := newProblem(http.StatusConflict, abbreviate(regression.Reason), nil)
	p.Type = spec.ProblemRegression
	p.RetryFor = spec.Duration(regression.RetryFor)
	p.Starting = regression.Starting
	p.TripsTracker = regression.TripsTracker
	p.RolledBack = regression.RolledBack
	return p
}
