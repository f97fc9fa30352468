package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/confirm"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/trial"
	"github.com/lvs-director/terraform-provider-lvs/internal/failpoint"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// pendingPut is one PUT on its way through the agent. It is validated, admitted, stored and applied, in that order, and
// a verified one is then confirmed or rolled back. A dry run ends after its admission.
//
// It belongs to one request and has no lock. decide runs several times, on ever newer states, and overwrites its
// findings. Once the write is stored, they describe the state that its transaction saw.
type pendingPut[Spec, State any] struct {
	kind    objectKind[Spec, State]
	key     string
	value   Spec
	request request
	caller  string
	// omitted has the secrets that the body omits.
	omitted spec.LeftOut
	// lookup is nil except for a group with discovery.
	lookup Lookup
	// provisional is nil unless the write is verified.
	provisional *confirm.Write

	// The findings of the last call of decide.
	before     spec.Desired
	creates    bool
	formerETag string
	secrets    map[string]spec.SecretFate
	unresolved spec.FieldErrors
}

// put stores and applies an object, and returns it as it was read back. It also applies an unchanged object, which
// repairs drift.
func (k objectKind[Spec, State]) put(ctx context.Context, a *api, key string, body []byte,
	r request,
) (*objectOutput[Spec, State], error) {
	p := &pendingPut[Spec, State]{kind: k, key: key, request: r, caller: callerOf(ctx).name}
	out, err := p.run(ctx, a, body)
	if err != nil || r.dryRun {
		return out, err
	}

	// These may take a probe, which must not delay other writes, so they come after this one has ended.
	if layout := p.layoutWarnings(ctx, a); len(layout) > 0 {
		out.Body.SetWarnings(slices.Concat(out.Body.WarningDetails, layout))
	}
	return out, nil
}

// run takes the request through its steps.
func (p *pendingPut[Spec, State]) run(ctx context.Context, a *api, body []byte) (*objectOutput[Spec, State], error) {
	k, key, r := p.kind, p.key, p.request
	if err := p.validate(ctx, a, body); err != nil {
		return nil, err
	}
	if k.lookUp != nil {
		p.lookup = k.lookUp(ctx, key, p.value)
	}

	// A retry must not succeed as a write without changes while the first attempt may still be rolled back.
	if p.isProvisional() {
		a.config.Writes.Await(ctx, k.Kind.Named(key))
	}

	write, err := a.admitWrite(ctx, trial.Write{Kind: k.Kind, Key: key}, r, p.decide)
	if err != nil {
		return nil, err
	}
	defer write.done()

	p.provisional, err = p.beginProvisional(ctx, a)
	if err != nil {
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

	// A PUT without a hold ends the hold of an earlier one.
	if r.hold == "" {
		a.endHold(k.Kind, key)
	}

	failpoint.Reach(failpoint.ReadBack)
	return p.response(ctx, a, write), nil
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
	if errs := spec.RejectPlaceholders(p.value); errs != nil {
		return invalidFields(http.StatusUnprocessableEntity, errs)
	}

	// The token's limit is checked before anything that compares secrets or runs a check.
	if limit := callerOf(ctx).limit; limit != nil && isServerKind(k.Kind) {
		if err := limit.PermitsWrite(spec.Change{Kind: k.Kind, Key: p.key, Value: p.value}); err != nil {
			return forbidden(ctx, err)
		}
	}

	p.omitted = spec.SecretsLeftOut(&p.value)
	state, _ := k.prepared(a.store.Desired(), p.key, p.value, r)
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

	// Any comparison with a stored secret could confirm a guess, so a caller without the write scope gets a dry run in
	// which all secrets are unchanged.
	if r.dryRun && !callerOf(ctx).writesAll() {
		stored, _ := k.Find(state, p.key)
		spec.ReplaceSecrets(&p.value, &stored)
		p.secrets = secrets
		p.omitted = nil // This keeps decide from validating the replacements.
	}

	return nil
}

// decide checks the object against the other objects, and returns the changes that store it.
func (p *pendingPut[Spec, State]) decide(d spec.Desired) (_ []spec.Change, err error) {
	k, key, r := p.kind, p.key, p.request

	d, prepared := k.prepared(d, key, p.value, r)

	// The stored secrets may have changed since validate.
	if p.omitted != nil {
		p.secrets, err = k.completeSecrets(d, key, &p.value, p.omitted, r)
		if err != nil {
			return nil, err
		}
	}

	before, exists := k.Find(d, key)
	equal := exists && spec.Equal(before, p.value)
	if failed := checkPreconditions(d, k.Kind, key, r, exists, equal, before); failed != nil {
		return nil, failed
	}

	fit := p.fit(d)
	if len(fit.Conflicts) > 0 {
		return nil, invalidFields(http.StatusConflict, fit.Conflicts)
	}

	changes, err := p.objectChanges(d, fit)
	if err != nil {
		return nil, err
	}

	// A dry run only lists unresolved references, because the same apply may create their targets first.
	p.unresolved = fit.Unresolved
	if r.dryRun {
		return slices.Concat(prepared, changes), nil
	}
	if fit.Unresolved != nil {
		return nil, invalidFields(http.StatusUnprocessableEntity, fit.Unresolved)
	}

	p.before = d
	p.creates = !exists
	p.formerETag = ""
	if exists {
		p.formerETag = spec.ETag(before)
	}

	// Even an unchanged object may pass to another resource.
	ownerChanges := p.ownerChanges(d, exists)
	isUnchanged := equal && prepared == nil && k.isStoredCompletely(d, key)
	if isUnchanged {
		return ownerChanges, nil
	}

	changes = slices.Concat(changes, d.ForgetCreations(changes), d.ForgetOwnerships(changes))
	if !exists {
		// The idempotency key is stored in the same transaction, so that a retry succeeds even after a crash.
		changes = append(changes, d.Create(k.Kind, key, r.idempotencyKey, time.Now())...)
	}

	return slices.Concat(prepared, changes, ownerChanges), nil
}

// fit returns the object's conflicts with other objects, and its unresolved references.
func (p *pendingPut[Spec, State]) fit(d spec.Desired) spec.Fit {
	if p.kind.fit != nil {
		return p.kind.fit(d, p.key, p.value, p.request)
	}
	return p.kind.Fit(d, p.key, p.value)
}

// objectChanges returns the changes that store the object and its parts, such as the servers of a group.
func (p *pendingPut[Spec, State]) objectChanges(d spec.Desired, fit spec.Fit) ([]spec.Change, error) {
	switch {
	case p.lookup != nil && fit.Unresolved == nil:
		return p.lookup.Changes(d, p.request.verify)
	case p.kind.putChanges != nil:
		return p.kind.putChanges(d, p.key, p.value), nil
	default:
		return []spec.Change{{Kind: p.kind.Kind, Key: p.key, Value: p.value}}, nil
	}
}

// ownerChanges returns the changes that record which Terraform resource owns the object.
func (p *pendingPut[Spec, State]) ownerChanges(d spec.Desired, exists bool) []spec.Change {
	r := p.request
	changes := r.resource.Put(d, p.kind.Kind, p.key, exists, r.isCreate())

	// A missing owner does not prove that an object is unmanaged, because an import leaves none either.
	if !exists && !r.hasResource() {
		changes = append(changes, spec.MarkUnmanaged(p.kind.Kind, p.key, p.caller)...)
	}
	return changes
}

// store commits the decision in one transaction, and records it in the audit log.
func (p *pendingPut[Spec, State]) store(ctx context.Context, a *api, write *admittedWrite) error {
	kind := p.kind.Kind
	hasHold := p.request.hold != ""

	// A hold may be lifted only while the instance has its previous form, in which it accepts the active director's adverts.
	resumeHold := func() {}
	if hasHold && !p.isStored(a.store.Desired()) {
		resumeHold = a.suspendHoldIfSlow(p.key, p.request)
	}

	changed := false
	err := write.store(ctx, func(d spec.Desired, changes []spec.Change) error {
		changed = len(changes) > 0
		if p.provisional != nil {
			p.provisional.Storing(d, changes)
		}
		return a.checkCapacity(d, changes)
	})
	resumeHold()
	if err != nil {
		if hasHold {
			a.endHold(kind, p.key)
		}
		return p.storeError(ctx, a, err)
	}

	if changed {
		a.audit(ctx, "put", kind, p.key, p.formerETag, spec.ETag(p.value))
	}
	if hasHold {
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

// apply applies the stored object, and has a verified one confirmed.
func (p *pendingPut[Spec, State]) apply(ctx context.Context, a *api, write *admittedWrite) error {
	// A provisional write must be confirmed even if the client has disconnected.
	applyCtx := ctx
	if p.provisional != nil {
		applyCtx = context.WithoutCancel(ctx)
	}

	err := a.errorAfterStore(a.apply(applyCtx, p.kind.Kind, p.key),
		fmt.Sprintf("%s %q is stored but could not be applied; the agent will retry", p.kind.Kind, p.key))
	if p.provisional == nil {
		return err
	}

	// Releasing the admission may end a stage, which has to be settled before Stored is called.
	write.release()
	p.provisional.Stored()

	return cmp.Or(p.confirm(ctx, a), err)
}

// response returns the response to a write that is stored and applied.
func (p *pendingPut[Spec, State]) response(ctx context.Context, a *api, write *admittedWrite) *objectOutput[Spec, State] {
	status := http.StatusOK
	if p.creates {
		status = http.StatusCreated
	}
	routing := p.routingWarnings(a) // first, because it waits for the kernel
	out := p.kind.output(a.director.StatusOf(ctx, p.kind.Kind, p.key), status, p.key, p.value)

	warnings := slices.Concat(p.warnings(a.store.Desired()), routing)
	if len(warnings) > 0 {
		out.Body.SetWarnings(warnings)
	}
	out.StagedBy = write.stagedBy()
	return out
}

// warnings returns the warnings in the response to a stored write.
func (p *pendingPut[Spec, State]) warnings(stored spec.Desired) (all spec.Warnings) {
	if p.lookup != nil {
		all = p.lookup.Warnings(stored)
	}
	if p.provisional != nil && p.provisional.Unverified() != "" {
		all = append(all, spec.Warning{
			Code:    spec.WarningUnconfirmed,
			Object:  p.kind.Kind.Named(p.key),
			Message: "the path of clients is unverified, so check that they can still connect: " + p.provisional.Unverified(),
		})
	}
	return all
}

// routingWarnings returns the virtual routes and rules that a stored instance cannot install.
func (p *pendingPut[Spec, State]) routingWarnings(a *api) spec.Warnings {
	if p.kind.Kind != spec.KindVRRPInstance {
		return nil
	}
	return a.config.RoutingWarnings(p.key).About(p.kind.Kind.Named(p.key))
}

// layoutWarnings returns what a stored write of a service or its servers requires of the network.
func (p *pendingPut[Spec, State]) layoutWarnings(ctx context.Context, a *api) (all spec.Warnings) {
	if changesService := p.kind.Kind == spec.KindVirtualServer || isServerKind(p.kind.Kind); !changesService {
		return nil
	}

	service, _, _ := strings.Cut(p.key, "/")
	addsFirstServers := isServerKind(p.kind.Kind) && len(p.before.RealServers[service]) == 0
	if addsFirstServers {
		all = a.config.FirstServerWarnings(ctx, service)
	}

	return append(all, a.store.Desired().ReturnRouteWarnings(p.before, service, a.hostAddresses)...)
}

// hostAddresses returns the addresses of all interfaces, or none if they are not known.
func (a *api) hostAddresses() (all []netip.Prefix) {
	facts, _ := a.config.Facts()
	for _, iface := range facts.Interfaces {
		all = append(all, iface.Addresses...)
	}
	return all
}

// dryRun returns the response that the PUT would get, with warnings.
func (p *pendingPut[Spec, State]) dryRun(ctx context.Context, a *api) (*objectOutput[Spec, State], error) {
	k := p.kind

	// This update stores nothing, but checkCapacity may only be called within one.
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
	if stored, exists := k.Find(a.store.Desired(), p.key); exists && callerOf(ctx).writesAll() {
		warnings = append(warnings, spec.UnversionedChanges(&p.value, &stored)...)
	}
	warnings = append(warnings, a.config.SpecWarnings(p.value)...)

	// A reader must not direct probes at an address of its choice.
	if instance, ok := any(p.value).(spec.VRRPInstance); ok && callerOf(ctx).writesAll() {
		warnings = append(warnings, a.config.ProbeVIPs(ctx, instance)...)
	}

	// The object limit is only a warning, because the apply may delete other objects first.
	if overCapacity != nil {
		warnings = append(warnings, spec.Warning{Code: spec.WarningObjectLimit, Message: overCapacity.Error()})
	}

	out := k.output(a.director.StatusOf(ctx, k.Kind, p.key), http.StatusOK, p.key, p.value)
	out.Body.Unresolved = p.unresolved
	out.Body.Secrets = p.secrets
	out.Body.SetWarnings(warnings.About(k.Kind.Named(p.key)))
	return out, nil
}

// prepared returns the additional changes that a request implies, and the state against which its object is checked.
func (k objectKind[Spec, State]) prepared(d spec.Desired, key string, v Spec, r request) (spec.Desired, []spec.Change) {
	if k.prepare == nil {
		return d, nil
	}
	return k.prepare(d, key, v, r)
}

// isStoredCompletely reports whether a PUT of an equal spec has nothing to add. Single servers can equal a group, for
// example, and still lack its marker.
func (k objectKind[Spec, State]) isStoredCompletely(d spec.Desired, key string) bool {
	return k.isComplete == nil || k.isComplete(d, key)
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
