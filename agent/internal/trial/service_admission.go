package trial

import (
	"context"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// serviceAdmission takes a write of a virtual server or its real servers from its arrival to its transaction.
type serviceAdmission struct {
	verifier *Verifier
	arrival  spec.Desired
	// judged is the write as it was evaluated. trial is nil if that needed no trial.
	judged *serviceWrite
	trial  *verdict
	// final and result are the write and its verdict inside the transaction.
	final  *serviceWrite
	result verdict
	unlock func()
}

func (v *Verifier) admitService(ctx context.Context, w Write, name string) (_ Admission, err error) {
	if began := time.Now(); !w.DryRun {
		defer func() { v.waits.record(name, w, began, err) }()
	}
	if needed, err := v.needsDecision(w, name); !needed || err != nil {
		return Admission{Valid: func(before spec.Desired) bool {
			_, staged := before.Stages[name]
			return !staged || w.DryRun
		}}, err
	}
	a := &serviceAdmission{verifier: v, unlock: func() {}}
	if err := a.judge(ctx, w, name); err != nil || w.DryRun {
		a.unlock()
		return Admission{}, err
	}
	return Admission{Amend: a.amend, Done: func() { a.done(ctx) }}, nil
}

// needsDecision filters out the writes that cannot matter.
func (v *Verifier) needsDecision(w Write, name string) (bool, error) {
	d := v.Store.Desired()
	_, staged := d.Stages[name]
	exists, _ := d.Has(w.Kind, w.Key)
	switch {
	case w.DryRun && (!w.Verify || len(d.RealServers[name]) == 0):
		return false, nil
	case staged, w.Verify && d.EditPlanned(name):
		return true, nil
	case !w.Verify, w.Deletes, len(d.RealServers[name]) == 0, w.Kind == spec.KindRealServer && !exists:
		return false, nil
	}
	before, after, err := v.preview(w)
	return err == nil && change{name, before, after}.mayHurt(), err
}

// judge runs the trial of a write if it needs one. Only then does it wait for other writes.
func (a *serviceAdmission) judge(ctx context.Context, w Write, name string) (err error) {
	v := a.verifier
	if a.judged, err = v.observe(w, name); err != nil {
		return err
	}
	a.arrival = a.judged.stored.from
	if a.judged.needsTrial() && !w.DryRun {
		locks := &v.locks
		if a.judged.stored.onlyTakesOut() && !a.judged.replaces() {
			locks = &v.removalLocks
		}
		unlock, err := locks.lock(ctx, name)
		if err != nil {
			return err
		}
		a.unlock = unlock
		if a.judged, err = v.observe(w, name); err != nil {
			return err
		}
	}
	if !a.judged.needsTrial() {
		return nil
	}
	result, err := v.tryWrite(ctx, a.judged)
	a.trial = &result
	return a.judged.explain(err)
}

// amend decides again on the state inside the transaction, and returns the changes of the stage.
func (a *serviceAdmission) amend(before, after spec.Desired) ([]spec.Change, error) {
	name, now := a.judged.stored.name, time.Now()
	s := describe(a.judged.Write, change{name, before, after})
	s.level, s.healthy = a.judged.level, a.judged.healthy
	if err := s.superseded(a.arrival); err != nil {
		return nil, err
	}
	if changes := s.release(now); changes != nil {
		a.final = s
		return changes, nil
	}
	result, decided := s.withoutTrial()
	switch judged := a.judged; {
	case !sameForm(judged.stored.from, before, name):
		return nil, ErrStale
	case decided:
	case a.trial == nil, change{name, judged.stored.from, before}.invalidatesTrial(), judged.whole.strandsVIP() != s.whole.strandsVIP():
		return nil, ErrStale
	default:
		result = *a.trial
	}
	if !result.hold && s.staged && !s.mayFinish(after) {
		result = s.withinStage(decided)
	}
	a.final, a.result = s, result
	if result.hold {
		return s.hold(result, now)
	}
	changes := s.plan.Obsolete(after, s.By, now)
	if s.reshapes() {
		changes = slices.Concat(changes, staging.Finish(after, name, now))
	}
	return changes, nil
}

// hold returns the changes that keep the previous form running. A write that does more than take servers out may be
// correcting an edit that was rolled back.
func (s *serviceWrite) hold(result verdict, now time.Time) ([]spec.Change, error) {
	name, before, after := s.stored.name, s.stored.from, s.stored.to
	changes := staging.BeginExcept(before, after, name, result.blocked, result.immediate, now)
	if !before.Stages[name].RolledBack || s.By.Undo || s.stored.onlyTakesOut() || !s.mayFinish(after) {
		return changes, nil
	}
	held, err := after.With(changes...)
	return append(changes, staging.Resume(held, name)...), err
}

func (a *serviceAdmission) done(ctx context.Context) {
	defer a.unlock()
	v, s := a.verifier, a.final
	if s == nil {
		return
	}
	v.afterWrite(s.stored.name, s.staged)
	if s.plan.Awaits(s.stored.to) || s.expectsUnknown() { // another edit has begun
		v.arrived.set(s.stored.name, false)
	}
	if a.result.review && s.mayFinish(s.stored.to) {
		v.reviewArrived(ctx, s.stored.name)
	}
}
