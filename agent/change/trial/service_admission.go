package trial

import (
	"context"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// serviceAdmission takes a write of a virtual server or its real servers from its arrival to its transaction. It belongs to
// one request, and its three phases run in sequence:
//
//  1. judge runs before the transaction, and may block. If the write needs a trial, it locks the service and runs that.
//  2. amend runs inside the transaction, possibly more than once. It applies the rules again, and uses the result of the trial
//     only if nothing that the trial relied on has changed.
//  3. done runs after the write has been applied or has failed, and unlocks the service.
type serviceAdmission struct {
	verifier *Verifier
	// arrival is the stored state when the write arrived.
	arrival spec.Desired
	// unlock is never nil.
	unlock func()

	// judged is the write as it was evaluated. trial is nil if that needed no trial.
	judged *serviceWrite
	trial  *verdict

	// final and result are the write and its verdict inside the transaction. final is nil until amend has reached a verdict.
	final  *serviceWrite
	result verdict
}

// admitService decides about a write of a virtual server or its real servers.
func (v *Verifier) admitService(ctx context.Context, w Write, name string) (_ Admission, err error) {
	if !w.DryRun {
		began := time.Now()
		defer func() { v.waits.record(name, w, began, err) }()
	}

	if needed, err := v.needsDecision(w, name); !needed || err != nil {
		// The write needs a decision after all if a stage begins before its transaction.
		isUnstaged := func(before spec.Desired) bool {
			_, staged := before.Stages[name]
			return !staged || w.DryRun
		}
		forgetPlans := func(before, after spec.Desired) ([]spec.Change, error) {
			return revertedPlans(w, before, after, name), nil
		}
		return Admission{Valid: isUnstaged, Amend: forgetPlans}, err
	}

	a := &serviceAdmission{verifier: v, unlock: func() {}}
	if err := a.judge(ctx, w, name); err != nil || w.DryRun {
		a.unlock()
		return Admission{}, err
	}
	return Admission{Amend: a.amend, Staged: a.staged, Done: func() { a.done(ctx) }}, nil
}

// revertedPlans returns the changes that forget the applied plans which a write undoes. An undo still needs its own.
func revertedPlans(w Write, before, after spec.Desired, name string) []spec.Change {
	if w.By.Undo {
		return nil
	}
	return staging.Reverted(before, after, name)
}

// needsDecision filters out the writes that cannot matter.
func (v *Verifier) needsDecision(w Write, name string) (bool, error) {
	d := v.Store.Desired()
	_, staged := d.Stages[name]
	exists, _ := d.Has(w.Kind, w.Key)

	verifiable := w.Verify && len(d.RealServers[name]) > 0
	createsServer := w.Kind == spec.KindRealServer && !exists

	switch {
	case w.DryRun && !verifiable:
		return false, nil
	case staged:
		// Every write either ends the stage or continues it.
		return true, nil
	case w.Verify && d.EditPlanned(name):
		// The write may be part of a compound edit.
		return true, nil
	case !verifiable:
		return false, nil
	case w.Deletes, createsServer:
		// By itself, a delete is an explicit request, and a new server takes no healthy weight away.
		return false, nil
	}

	before, after, err := v.preview(w)
	if err != nil {
		return false, err
	}
	return change{name, before, after}.mayHurt(), nil
}

// judge runs the trial of a write if it needs one. Only then does it wait for other writes.
func (a *serviceAdmission) judge(ctx context.Context, w Write, name string) (err error) {
	v := a.verifier
	a.judged, err = v.observe(w, name)
	if err != nil {
		return err
	}
	a.arrival = a.judged.stored.from

	if a.judged.needsTrial() && !w.DryRun {
		unlock, err := v.queueOf(a.judged).lock(ctx, name)
		if err != nil {
			return err
		}
		a.unlock = unlock

		// The writes ahead in the queue may have changed the service.
		a.judged, err = v.observe(w, name)
		if err != nil {
			return err
		}
	}
	if !a.judged.needsTrial() {
		return nil
	}
	if hasAmbiguousPlan(a.judged) {
		return a.judged.plan.Ambiguity()
	}

	result, err := v.tryWrite(ctx, a.judged)
	a.trial = &result
	return a.judged.explain(err)
}

// queueOf returns the locks on which a write waits for its trial.
func (v *Verifier) queueOf(s *serviceWrite) *namedLocks {
	if s.stored.onlyTakesOut() && !s.replaces() {
		return &v.removalLocks
	}
	return &v.locks
}

// amend decides again on the state inside the transaction, and returns the changes of the stage.
func (a *serviceAdmission) amend(before, after spec.Desired) ([]spec.Change, error) {
	now := time.Now()
	s := describe(a.judged.Write, change{a.judged.stored.name, before, after})
	s.level = a.judged.level
	s.healthy = a.judged.healthy

	if err := s.superseded(a.arrival); err != nil {
		return nil, err
	}
	if changes := s.release(now); changes != nil {
		a.final = s
		return changes, nil
	}

	result, err := a.finalVerdict(s)
	if err != nil {
		return nil, err
	}
	a.final = s
	a.result = result

	settled := append(staging.Settle(before, after, s.stored.name, s.By), revertedPlans(s.Write, before, after, s.stored.name)...)
	if result.stages() {
		changes, err := s.changesToStage(result, now)
		return append(changes, settled...), err
	}
	return append(s.changesToTakeEffect(now), settled...), nil
}

// finalVerdict returns the verdict of the write inside its transaction, or ErrStale if it has to be judged again.
func (a *serviceAdmission) finalVerdict(s *serviceWrite) (verdict, error) {
	if !sameForm(a.judged.stored.from, s.stored.from, s.stored.name) {
		return verdict{}, ErrStale
	}

	result, decided := s.withoutTrial()
	if !decided {
		if !a.hasValidTrial(s) {
			return verdict{}, ErrStale
		}
		result = *a.trial
	}

	// A token's limits cover everything that it causes, and the end of a stage puts the whole edit into effect.
	endsStage := s.staged && !result.stages()
	if endsStage && !s.mayFinish(s.stored.to) {
		return s.withinStage(decided), nil
	}
	return result, nil
}

// hasValidTrial reports whether the write had a trial whose result still applies inside the transaction.
func (a *serviceAdmission) hasValidTrial(s *serviceWrite) bool {
	if a.trial == nil {
		return false
	}

	meanwhile := change{name: s.stored.name, from: a.judged.stored.from, to: s.stored.from}
	return !meanwhile.invalidatesTrial() && a.judged.whole.strandsVIP() == s.whole.strandsVIP()
}

// changesToStage returns the changes that keep the previous form running.
func (s *serviceWrite) changesToStage(result verdict, now time.Time) ([]spec.Change, error) {
	name, before, after := s.stored.name, s.stored.from, s.stored.to
	changes := staging.BeginExcept(before, after, name, result.blocked, result.immediate, now)
	if !before.Stages[name].RolledBack {
		return changes, nil
	}

	// A write that does more than take servers out may be correcting the edit that was rolled back, so the stage may end by
	// itself again.
	mayCorrect := !s.By.Undo && !s.stored.onlyTakesOut()
	if !mayCorrect || !s.mayFinish(after) {
		return changes, nil
	}

	staged, err := after.With(changes...)
	return append(changes, staging.Resume(staged, name)...), err
}

// changesToTakeEffect returns the changes that put the stored form into effect, and delete obsolete plan notes.
func (s *serviceWrite) changesToTakeEffect(now time.Time) []spec.Change {
	changes := s.plan.Obsolete(s.stored.to, s.By, now)
	if s.reshapes() {
		changes = slices.Concat(changes, staging.Finish(s.stored.to, s.stored.name, now))
	}
	return changes
}

func (a *serviceAdmission) staged() spec.StagedWrites {
	if !a.result.stages() {
		return nil
	}
	return spec.StagedWrites{{VirtualServer: a.final.stored.name, Rule: a.result.stagedBy}}
}

// done ends the stage if the write has completed it, and unlocks the service.
func (a *serviceAdmission) done(ctx context.Context) {
	defer a.unlock()

	v, s := a.verifier, a.final
	if s == nil {
		return
	}
	v.afterWrite(s.stored.name, s.staged)

	// If another edit has begun, the periodic review must not end the stage before that one has arrived too.
	if awaitsMoreWrites(s) || s.expectsUnknown() {
		v.arrived.remove(s.stored.name)
	}

	if a.result.review && s.mayFinish(s.stored.to) {
		v.reviewArrived(ctx, s.stored.name)
	}
}
