package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/failpoint"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// objectKind adds to a kind's descriptor how the API writes its objects. Most kinds need none of the additions.
type objectKind[Spec, State any] struct {
	*spec.Descriptor[Spec, State]
	// prepare makes the changes that a request asks for beside its object, such as the end of a group. It may be nil.
	prepare func(d spec.Desired, key string, v Spec, r request) (spec.Desired, []spec.Change)
	// putChanges and deleteChanges return the changes that put and delete an object. If they are nil, it is the object
	// alone.
	putChanges    func(d spec.Desired, key string, v Spec) []spec.Change
	deleteChanges func(d spec.Desired, key string, r request) ([]spec.Change, error)
	// remains returns why a part of the object outlasts deleteChanges. It may be nil.
	remains func(d spec.Desired, key string, r request) spec.KeptReason
	// isComplete reports whether an object with an equal spec is stored completely, so that a PUT changes nothing. nil
	// means that it always is.
	isComplete func(d spec.Desired, key string) bool
	// maxBody bounds the body of a PUT in bytes; 0 means MaxBody.
	maxBody int64
	// draining returns an object that was deleted and is still there. It is nil for kinds that do not drain.
	draining func(d spec.Desired, key string) (Spec, bool)
}

// request holds the parameters and headers of a PUT or DELETE.
type request struct {
	dryRun, cascade bool
	ungroup         bool           // of a real server: ends the group that owns it
	drain           *spec.Duration // how long a delete may drain; nil means as the spec says
	hold            string         // of a VRRP instance: a duration, or ""
	ifMatch         entityTags
	ifNoneMatch     entityTags
	idempotencyKey  string
	keepSecrets     bool // keep omitted secrets also without a version; a missing one is an error
	resource        ownership.Resource
}

func (k objectKind[Spec, State]) get(ctx context.Context, a *api, key string) (*objectOutput[Spec, State], error) {
	d := a.store.Desired()
	v, ok := k.Find(d, key)
	if !ok && k.draining != nil {
		if v, ok = k.draining(d, key); !ok { // its virtual server may have got another name meanwhile
			current := d.CurrentKey(k.Kind, key)
			if v, ok = k.draining(d, current); ok {
				key = current
			}
		}
	}
	if !ok {
		return nil, newProblem(http.StatusNotFound,
			fmt.Sprintf("%s %q does not exist on this director", k.Kind, key), nil)
	}
	a.director.Refresh(ctx)
	return k.answer(a.director.StatusOf(ctx, k.Kind, key), http.StatusOK, key, v), nil
}

// put stores and applies an object, and returns it as it was read back. It applies also without a change, because a PUT
// asks for that state whatever has become of it meanwhile.
func (k objectKind[Spec, State]) put(ctx context.Context, a *api, key string, body []byte,
	r request,
) (*objectOutput[Spec, State], error) {
	// Validate the request, and ask the machine whether it can do this.
	if err := requireWriteScope(ctx, r.dryRun); err != nil {
		return nil, err
	}
	if errs := k.ValidateKey(key); errs != nil {
		return nil, invalidFields(http.StatusUnprocessableEntity, errs)
	}
	var v Spec
	if err := spec.Decode(body, &v); err != nil {
		return nil, invalidFields(http.StatusBadRequest, fieldErrors(err))
	}
	omitted := spec.SecretsLeftOut(&v)
	if _, err := k.completeSecrets(k.preparedState(a.store.Desired(), key, v, r), key, &v, omitted, r); err != nil {
		return nil, err
	}
	if err := spec.ValidateIdempotencyKey(r.idempotencyKey); err != nil {
		return nil, newProblem(http.StatusBadRequest, "Idempotency-Key: "+err.Error(), nil)
	}
	if err := spec.ValidateID(r.resource.ID); err != nil {
		return nil, newProblem(http.StatusBadRequest, "owner: "+err.Error(), nil)
	}
	if errs := a.director.Check(ctx, v); errs != nil {
		return nil, invalidFields(http.StatusUnprocessableEntity, errs)
	}

	// Hold the instance back before it can change.
	if err := a.beginHold(key, r); err != nil {
		return nil, err
	}

	// Store the object in one transaction, together with the checks that depend on the other objects.
	failpoint.Reach(failpoint.Validated)
	status := http.StatusOK
	var unresolved spec.FieldErrors
	var former string // ETag of the object before the change
	var secrets map[string]spec.SecretFate
	changed := false
	var overCapacity error // of a dry run
	_, err := a.store.Update(func(d spec.Desired) ([]spec.Change, error) {
		var first []spec.Change
		if k.prepare != nil {
			d, first = k.prepare(d, key, v, r)
		}
		if omitted != nil { // the stored secrets may have changed since the first time
			var err error
			if secrets, err = k.completeSecrets(d, key, &v, omitted, r); err != nil {
				return nil, err
			}
		}

		// Check the preconditions, and the object against the others.
		before, exists := k.Find(d, key)
		equal := exists && spec.Equal(before, v)
		if p := checkPreconditions(d, k.Kind, key, r, exists, equal, before); p != nil {
			return nil, p
		}
		fit := k.Fit(d, key, v)
		if fit.Conflicts != nil {
			return nil, invalidFields(http.StatusConflict, fit.Conflicts)
		}
		if !exists {
			status = http.StatusCreated
		}
		changes := []spec.Change{{Kind: k.Kind, Key: key, Value: v}}
		if k.putChanges != nil {
			changes = k.putChanges(d, key, v)
		}
		if r.dryRun {
			status, unresolved = http.StatusOK, fit.Unresolved
			overCapacity = a.checkCapacity(d, slices.Concat(first, changes))
			return nil, nil
		}
		if fit.Unresolved != nil {
			return nil, invalidFields(http.StatusUnprocessableEntity, fit.Unresolved)
		}

		// Return the changes: of the ownership alone if the object is stored already.
		owned := r.resource.Put(d, k.Kind, key, exists, r.ifNoneMatch != "")
		if exists {
			former = spec.ETag(before)
		}
		if equal && first == nil && (k.isComplete == nil || k.isComplete(d, key)) {
			changed = len(owned) > 0
			return owned, nil
		}
		changed = true
		if changes = slices.Concat(changes, d.ForgetCreations(changes), d.ForgetOwnerships(changes)); !exists {
			changes = append(changes, d.Create(k.Kind, key, r.idempotencyKey, time.Now())...)
		}
		changes = append(append(first, changes...), owned...)
		return changes, a.checkCapacity(d, changes)
	})
	if err != nil {
		if r.hold != "" && !r.dryRun {
			a.endHold(k.Kind, key)
		}
		return nil, a.errorBeforeStore(err, fmt.Sprintf("store %s %q", k.Kind, key))
	}

	// Apply it, and answer with what was read back.
	if changed {
		a.audit(ctx, "put", k.Kind, key, former, spec.ETag(v))
	}
	if r.hold != "" && !r.dryRun {
		a.audit(ctx, "hold", k.Kind, key, "", "")
	}
	if !r.dryRun {
		if err := a.apply(ctx, k.Kind, key); err != nil {
			return nil, a.errorAfterStore(err,
				fmt.Sprintf("%s %q is stored and will be tried again, but could not be applied", k.Kind, key))
		}
		if r.hold == "" {
			a.endHold(k.Kind, key)
		}
	}
	failpoint.Reach(failpoint.ReadBack)
	answer := k.answer(a.director.StatusOf(ctx, k.Kind, key), status, key, v)
	answer.Body.Unresolved = unresolved
	if r.dryRun {
		warnings := spec.Removals(secrets)
		if a.dryRunWarnings != nil {
			warnings = append(warnings, a.dryRunWarnings(v)...)
		}
		if overCapacity != nil { // only a warning, because the apply may delete other objects first
			warnings = append(warnings, spec.Warning{Code: spec.WarningObjectLimit, Message: overCapacity.Error()})
		}
		answer.Body.Secrets = secrets
		answer.Body.SetWarnings(warnings.About(k.Kind.Named(key)))
	}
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

// checkPreconditions checks If-Match and If-None-Match (RFC 9110 §13). A retry must not fail because the first request
// succeeded. So an equal spec matches, and so does an object that was created with the same idempotency key.
func checkPreconditions(d spec.Desired, of spec.Kind, key string, r request, exists, equal bool, before any) *problem {
	if exists && !d.CreatedBy(of, key, r.idempotencyKey, time.Now()) && !r.resource.MayTakeOver(d, of, key, equal, time.Now()) {
		if err := checkIfNoneMatch(of, key, r, before); err != nil {
			return err
		}
	}
	if equal {
		return nil
	}
	return checkIfMatch(of, key, r, exists, before)
}

func checkIfNoneMatch(of spec.Kind, key string, r request, before any) *problem {
	switch {
	case r.ifNoneMatch == "" || !r.ifNoneMatch.hasWeak(spec.ETag(before)):
		return nil
	case r.ifNoneMatch == "*":
		return newProblem(http.StatusPreconditionFailed, fmt.Sprintf("%s %q exists already", of, key), nil)
	}
	return newProblem(http.StatusPreconditionFailed,
		fmt.Sprintf("%s %q is still as If-None-Match says that it must not be", of, key), nil)
}

func checkIfMatch(of spec.Kind, key string, r request, exists bool, before any) *problem {
	if r.ifMatch == "" || exists && r.ifMatch.hasStrong(spec.ETag(before)) {
		return nil
	}
	return newProblem(http.StatusPreconditionFailed,
		fmt.Sprintf("%s %q is not what it was when you read it: read it again", of, key), nil)
}

// capacity spares the count of all objects for each one that is created.
type capacity struct {
	// most is the limit for which room was counted, and room how many objects may surely be added.
	most, room int
}

// checkCapacity refuses changes that raise the number of objects above the limit. It is called within Store.Update.
func (a *api) checkCapacity(d spec.Desired, changes []spec.Change) error {
	more := 0
	for _, c := range changes {
		exists, counts := d.Has(c.Kind, c.Key)
		switch {
		case counts && c.Value != nil && !exists:
			more++
		case counts && c.Value == nil && exists:
			more--
		}
	}
	if more <= 0 || a.maxObjects == nil {
		return nil
	}
	most := a.maxObjects()
	if most <= 0 {
		return nil
	}
	if a.capacity.most == most && a.capacity.room >= more {
		a.capacity.room -= more
		return nil
	}
	n := d.Objects()
	a.capacity = capacity{most, max(0, most-n-more)}
	if n+more > most {
		return newProblem(http.StatusInsufficientStorage, fmt.Sprintf(
			"this director keeps %d objects and may keep %d: raise limits.objects in the agent's file", n, most), nil)
	}
	return nil
}

func (k objectKind[Spec, State]) answer(now spec.Status, status int, key string, v Spec) *objectOutput[Spec, State] {
	etag := spec.ETag(v)
	return &objectOutput[Spec, State]{
		Status: status,
		ETag:   etag,
		Body:   spec.Object[Spec, State]{Spec: v, Status: k.State(now, key), ETag: etag},
	}
}
