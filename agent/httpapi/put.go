package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/confirm"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/trial"
	"github.com/lvs-director/terraform-provider-lvs/internal/failpoint"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// pendingPut is one PUT, and what its last decision found.
type pendingPut[Spec, State any] struct {
	kind    objectKind[Spec, State]
	key     string
	value   Spec
	request request
	caller  string
	omitted spec.LeftOut
	lookup  Lookup // nil for most objects

	creates    bool
	former     string // ETag of the object before the change
	secrets    map[string]spec.SecretFate
	unresolved spec.FieldErrors
	// provisional is nil unless the write is verified.
	provisional *confirm.Write
}

// put stores and applies an object, and returns it as it was read back. It also applies an unchanged object, which
// repairs drift.
func (k objectKind[Spec, State]) put(ctx context.Context, a *api, key string, body []byte,
	r request,
) (*objectOutput[Spec, State], error) {
	p := &pendingPut[Spec, State]{kind: k, key: key, request: r, caller: callerOf(ctx).name}
	if err := p.validate(ctx, a, body); err != nil {
		return nil, err
	}
	if k.lookUp != nil {
		p.lookup = k.lookUp(ctx, key, p.value)
	}
	if a.writes != nil && r.verify && !r.dryRun {
		a.writes.Await(ctx, k.Kind.Named(key))
	}
	write, err := a.admitted(ctx, trial.Write{Kind: k.Kind, Key: key}, r, p.decide)
	if err != nil {
		return nil, err
	}
	defer write.done()
	if p.provisional, err = p.begin(ctx, a); err != nil {
		return nil, err
	}
	if p.provisional != nil {
		defer p.provisional.End()
	}
	if err := a.beginHold(key, r); err != nil {
		return nil, err
	}

	failpoint.Reach(failpoint.Validated)
	if r.dryRun {
		return p.dryRun(ctx, a)
	}
	if err := p.store(ctx, a, write); err != nil {
		return nil, err
	}
	if err := p.apply(ctx, a, write); err != nil {
		return nil, err
	}
	if r.hold == "" {
		a.endHold(k.Kind, key)
	}
	failpoint.Reach(failpoint.ReadBack)
	status := http.StatusOK
	if p.creates {
		status = http.StatusCreated
	}
	answer := k.answer(a.director.StatusOf(ctx, k.Kind, key), status, key, p.value)
	warnings := slices.Concat(p.warnings(a.store.Desired()), write.guesses())
	if len(warnings) > 0 {
		answer.Body.SetWarnings(warnings)
	}
	return answer, nil
}

// warnings returns the warnings in the response to a stored write.
func (p *pendingPut[Spec, State]) warnings(stored spec.Desired) (all spec.Warnings) {
	if p.lookup != nil {
		all = p.lookup.Warnings(stored)
	}
	if p.provisional != nil && p.provisional.Unverified() != "" {
		all = append(all, spec.Warning{Code: spec.WarningUnconfirmed, Object: p.kind.Kind.Named(p.key),
			Message: "the path of clients is unverified, so check that they can still connect: " + p.provisional.Unverified()})
	}
	return all
}

// apply applies the stored object, and has a verified one confirmed.
func (p *pendingPut[Spec, State]) apply(ctx context.Context, a *api, write *admittedWrite) error {
	applying := ctx
	if p.provisional != nil { // it must be confirmed even if the client has disconnected
		applying = context.WithoutCancel(ctx)
	}
	err := a.errorAfterStore(a.apply(applying, p.kind.Kind, p.key),
		fmt.Sprintf("%s %q is stored but could not be applied; the agent will retry", p.kind.Kind, p.key))
	if p.provisional == nil {
		return err
	}
	write.release() // this may end a stage
	p.provisional.Stored()
	return cmp.Or(p.confirm(ctx, a, p.provisional), err)
}

// validate decodes the object, and checks it by itself and against the host.
func (p *pendingPut[Spec, State]) validate(ctx context.Context, a *api, body []byte) error {
	k, r := p.kind, p.request
	if err := requireWriteScope(ctx, r.dryRun); err != nil {
		return err
	}
	if errs := k.ValidateKey(p.key); errs != nil {
		return invalidFields(http.StatusUnprocessableEntity, errs)
	}
	if err := spec.Decode(body, &p.value); err != nil {
		return invalidFields(http.StatusBadRequest, fieldErrors(err))
	}
	if limit := callerOf(ctx).limit; limit != nil && isServerKind(k.Kind) {
		// This comes before anything that compares secrets or runs a check.
		if err := limit.PermitsWrite(spec.Change{Kind: k.Kind, Key: p.key, Value: p.value}); err != nil {
			return forbidden(ctx, err)
		}
	}
	p.omitted = spec.SecretsLeftOut(&p.value)
	state := k.preparedState(a.store.Desired(), p.key, p.value, r)
	secrets, err := k.completeSecrets(state, p.key, &p.value, p.omitted, r)
	if err != nil {
		return err
	}
	if err := spec.ValidateIdempotencyKey(r.idempotencyKey); err != nil {
		return newProblem(http.StatusBadRequest, "Idempotency-Key: "+err.Error(), nil)
	}
	if err := spec.ValidateID(r.resource.ID); err != nil {
		return newProblem(http.StatusBadRequest, "owner: "+err.Error(), nil)
	}
	if errs := a.director.Check(ctx, p.value); errs != nil {
		return invalidFields(http.StatusUnprocessableEntity, errs)
	}
	if r.dryRun && !callerOf(ctx).writesAll() { // any comparison with a stored secret could confirm a guess
		stored, _ := k.Find(state, p.key)
		spec.ReplaceSecrets(&p.value, &stored)
		p.secrets, p.omitted = secrets, nil // the replacements must not be validated
	}
	return nil
}

// decide checks the object against the other objects, and returns the changes that store it.
func (p *pendingPut[Spec, State]) decide(d spec.Desired) (_ []spec.Change, err error) {
	k, key, r := p.kind, p.key, p.request
	var first []spec.Change
	if k.prepare != nil {
		d, first = k.prepare(d, key, p.value, r)
	}
	if p.omitted != nil { // the stored secrets may have changed since validate
		if p.secrets, err = k.completeSecrets(d, key, &p.value, p.omitted, r); err != nil {
			return nil, err
		}
	}

	before, exists := k.Find(d, key)
	equal := exists && spec.Equal(before, p.value)
	if failed := checkPreconditions(d, k.Kind, key, r, exists, equal, before); failed != nil {
		return nil, failed
	}
	var fit spec.Fit
	if k.fit != nil {
		fit = k.fit(d, key, p.value, r)
	} else {
		fit = k.Fit(d, key, p.value)
	}
	if len(fit.Conflicts) > 0 {
		return nil, invalidFields(http.StatusConflict, fit.Conflicts)
	}
	changes := []spec.Change{{Kind: k.Kind, Key: key, Value: p.value}}
	if p.lookup != nil && fit.Unresolved == nil {
		if changes, err = p.lookup.Changes(d, r.verify); err != nil {
			return nil, err
		}
	} else if k.putChanges != nil {
		changes = k.putChanges(d, key, p.value)
	}
	if p.unresolved = fit.Unresolved; r.dryRun {
		return slices.Concat(first, changes), nil
	}
	if fit.Unresolved != nil {
		return nil, invalidFields(http.StatusUnprocessableEntity, fit.Unresolved)
	}

	owned := r.resource.Put(d, k.Kind, key, exists, r.ifNoneMatch != "")
	if !exists && r.resource.ID == "" {
		owned = append(owned, spec.MarkUnmanaged(k.Kind, key, p.caller)...)
	}
	if p.creates, p.former = !exists, ""; exists {
		p.former = spec.ETag(before)
	}
	if equal && first == nil && (k.isComplete == nil || k.isComplete(d, key)) {
		return owned, nil
	}
	if changes = slices.Concat(changes, d.ForgetCreations(changes), d.ForgetOwnerships(changes)); !exists {
		changes = append(changes, d.Create(k.Kind, key, r.idempotencyKey, time.Now())...)
	}
	return slices.Concat(first, changes, owned), nil
}

// store commits the decision in one transaction, and records it in the audit log.
func (p *pendingPut[Spec, State]) store(ctx context.Context, a *api, write *admittedWrite) error {
	kind, held, changed := p.kind.Kind, p.request.hold != "", false
	resumeHold := func() {}
	if held && !p.isStored(a.store.Desired()) {
		resumeHold = a.suspendHoldIfSlow(p.key, p.request)
	}
	err := write.store(ctx, func(d spec.Desired, changes []spec.Change) error {
		if changed = len(changes) > 0; p.provisional != nil {
			p.provisional.Storing(d, changes)
		}
		return a.checkCapacity(d, changes)
	})
	resumeHold()
	if err != nil {
		if held {
			a.endHold(kind, p.key)
		}
		return p.storeError(ctx, a, err)
	}
	if changed {
		a.audit(ctx, "put", kind, p.key, p.former, spec.ETag(p.value))
	}
	if held {
		a.audit(ctx, "hold", kind, p.key, "", "")
	}
	return nil
}

// isStored reports whether a state already has the object as the request wants it.
func (p *pendingPut[Spec, State]) isStored(d spec.Desired) bool {
	stored, exists := p.kind.Find(d, p.key)
	return exists && spec.Equal(stored, p.value)
}

// storeError returns the response to a transaction that has failed. A lookup can reject a write that needs no trial.
func (p *pendingPut[Spec, State]) storeError(ctx context.Context, a *api, err error) error {
	if _, rejected := errors.AsType[*spec.Regression](err); rejected {
		return a.rejection(ctx, p.kind.Kind.Named(p.key), err)
	}
	return a.errorBeforeStore(err, fmt.Sprintf("store %s %q", p.kind.Kind, p.key))
}

// dryRun returns the response that the PUT would get, with warnings.
func (p *pendingPut[Spec, State]) dryRun(ctx context.Context, a *api) (*objectOutput[Spec, State], error) {
	k := p.kind
	var overCapacity error
	_, err := a.store.Update(func(d spec.Desired) ([]spec.Change, error) {
		changes, err := permitted(ctx, k.Kind, p.key, p.decide)(d)
		overCapacity = cmp.Or(a.checkObjectShare(ctx, d, changes), a.checkCapacity(d, changes))
		return nil, err
	})
	if err != nil {
		return nil, p.storeError(ctx, a, err)
	}
	warnings := spec.Removals(p.secrets)
	if a.dryRunWarnings != nil {
		warnings = append(warnings, a.dryRunWarnings(p.value)...)
	}
	if overCapacity != nil { // only a warning, because the apply may delete other objects first
		warnings = append(warnings, spec.Warning{Code: spec.WarningObjectLimit, Message: overCapacity.Error()})
	}
	answer := k.answer(a.director.StatusOf(ctx, k.Kind, p.key), http.StatusOK, p.key, p.value)
	answer.Body.Unresolved, answer.Body.Secrets = p.unresolved, p.secrets
	answer.Body.SetWarnings(warnings.About(k.Kind.Named(p.key)))
	return answer, nil
}

// preparedState returns the desired state after the changes of prepare.
func (k objectKind[Spec, State]) preparedState(d spec.Desired, key string, v Spec, r request) spec.Desired {
	if k.prepare != nil {
		d, _ = k.prepare(d, key, v, r)
	}
	return d
}

// completeSecrets sets omitted secrets to the stored ones, and validates the object. Calling it again with a later
// state is fine.
func (k objectKind[Spec, State]) completeSecrets(d spec.Desired, key string, v *Spec, omitted spec.LeftOut,
	r request,
) (map[string]spec.SecretFate, error) {
	before, exists := k.Find(d, key)
	if !exists && k.draining != nil {
		before, exists = k.draining(d, key)
	}
	var stored any
	if exists {
		stored = &before
	}
	secrets, missing := omitted.Keep(stored, r.keepSecrets)
	if errs := k.Validate(key, v); errs != nil {
		return nil, invalidFields(http.StatusUnprocessableEntity, errs)
	}
	if missing != nil {
		return nil, invalidFields(http.StatusUnprocessableEntity, missing)
	}
	return secrets, nil
}
