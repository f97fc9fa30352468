package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/trial"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// trialTimeout leaves time to store a verified write and respond before writeTimeout.
const trialTimeout = writeTimeout - 20*time.Second

// decision returns the changes of a write. It may run more than once, and the last call counts.
type decision func(spec.Desired) ([]spec.Change, error)

// admitted asks the director whether a write may be stored. It returns the decision with the director's additions, and
// a function to call once the write has been applied or has failed.
func (a *api) admitted(ctx context.Context, w trial.Write, r request, decide decision) (_ decision, done func(), _ error) {
	if decide = permitted(ctx, w.Kind, w.Key, decide); a.admit == nil {
		return decide, func() {}, nil
	}
	w.Verify, w.DryRun, w.Cascade, w.By = r.verify, r.dryRun, r.cascade, r.resource
	w.Preview = func(d spec.Desired) (spec.Desired, error) {
		changes, err := decide(d)
		if err != nil {
			return d, err
		}
		return d.With(changes...)
	}
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	admission, err := a.admit(ctx, w)
	if err != nil {
		cancel()
		return nil, nil, a.rejection(w, err)
	}
	return amended(decide, admission.Amend), func() {
		if admission.Done != nil {
			admission.Done()
			a.snapshots.applied.Add(1)
		}
		cancel()
	}, nil
}

func amended(decide decision, amend func(spec.Desired) []spec.Change) decision {
	if amend == nil {
		return decide
	}
	return func(d spec.Desired) ([]spec.Change, error) {
		changes, err := decide(d)
		if err != nil {
			return nil, err
		}
		after, err := d.With(changes...)
		if err != nil {
			return nil, err
		}
		return append(changes, amend(after)...), nil
	}
}

// rejection returns the response to a write that was not admitted.
func (a *api) rejection(w trial.Write, err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		err = &spec.Regression{Reason: fmt.Sprintf("the change could not be verified within %s", trialTimeout)}
	}
	regression, ok := errors.AsType[*spec.Regression](err)
	if !ok {
		return a.errorBeforeStore(err, fmt.Sprintf("verify %s %q", w.Kind, w.Key))
	}
	a.log.Info("change rejected", "kind", string(w.Kind), "name", w.Key, "reason", regression.Reason)
	p := newProblem(http.StatusConflict, abbreviate(regression.Reason), nil)
	p.Type, p.RetryFor = spec.ProblemRegression, spec.Duration(regression.RetryFor)
	return p
}
