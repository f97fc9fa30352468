package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/trial"
	"github.com/lvs-director/terraform-provider-lvs/internal/failpoint"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// pendingDelete is one DELETE on its way through the agent. Like a pendingPut, it belongs to one request, and each call
// of decide updates its findings. It is never provisional, because an explicit request is not rolled back.
type pendingDelete[Spec, State any] struct {
	kind objectKind[Spec, State]
	// key follows a rename if a Terraform resource sends the request.
	key     string
	request request

	// The findings of decide.
	changed    bool
	formerETag string
	kept       spec.KeptReason
	referrers  []spec.Subject
}

// delete deletes an object, unless it belongs to another resource or passes on to one. It succeeds if the object does
// not exist. It returns 202 for an object that drains.
func (k objectKind[Spec, State]) delete(ctx context.Context, a *api, key string, r request) (*deleteOutput, error) {
	if err := validateDelete(ctx, r); err != nil {
		return nil, err
	}
	failpoint.Reach(failpoint.Validated)

	p := &pendingDelete[Spec, State]{kind: k, key: key, request: r}
	write, err := a.admitWrite(ctx, trial.Write{Kind: k.Kind, Key: key, Deletes: true}, r, p.decide)
	if err != nil {
		return nil, err
	}
	defer write.done()

	if r.resource.Undo {
		defer a.config.Undoing()()
	}
	if err := write.store(ctx, nil); err != nil {
		return nil, a.errorBeforeStore(err, fmt.Sprintf("delete %s %q", k.Kind, p.key))
	}
	if p.changed {
		a.audit(ctx, "delete", k.Kind, p.key, p.formerETag, "")
	}
	if r.dryRun {
		return &deleteOutput{Status: http.StatusNoContent, Kept: string(p.kept)}, nil
	}

	if err := a.apply(ctx, k.Kind, p.key); err != nil {
		return nil, a.errorAfterStore(err,
			fmt.Sprintf("%s %q is deleted, but the kernel could not be updated; the agent will retry", k.Kind, p.key))
	}

	failpoint.Reach(failpoint.ReadBack)
	return p.response(a, write), nil
}

// validateDelete checks the parts of a request that do not depend on the desired state.
func validateDelete(ctx context.Context, r request) error {
	if err := requireWriteScope(ctx, r.dryRun); err != nil {
		return err
	}

	// A limited token cannot set a server's drain_timeout, and the parameter would have the same effect.
	if r.drain != nil && callerOf(ctx).limit != nil {
		return forbidden(ctx, errors.New("it cannot override drain_timeout: omit the parameter drain"))
	}

	for _, id := range []string{r.resource.ID, strings.TrimSuffix(r.resource.Plan, spec.AnyPlan)} {
		if err := spec.ValidateID(id); err != nil {
			return newProblem(http.StatusBadRequest, err.Error(), nil)
		}
	}
	return nil
}

// decide checks the preconditions, and returns the changes that delete the object. A dry run has none.
func (p *pendingDelete[Spec, State]) decide(d spec.Desired) ([]spec.Change, error) {
	k, r := p.kind, p.request
	if r.hasResource() {
		p.key = d.CurrentKey(k.Kind, p.key)
	}

	// Preconditions apply only to an object that exists, so that a retry does not fail because the first request succeeded.
	before, exists := k.Find(d, p.key)
	if exists {
		failed := cmp.Or(checkIfNoneMatch(k.Kind, p.key, r, before), checkIfMatch(k.Kind, p.key, r, exists, before))
		if failed != nil {
			return nil, failed
		}
	}

	outcome, err := k.outcomeOfDelete(d, p.key, r, exists)
	changes := outcome.Changes
	changes = slices.Concat(changes, d.ForgetCreations(changes), d.ForgetOwnerships(changes), d.DeleteEmptied(changes))
	if r.dryRun {
		changes = nil
	}

	p.kept = outcome.Kept
	p.referrers = r.resource.RemainingReferrers(d, k.Kind.Named(p.key))
	p.changed = len(changes) > 0
	if p.changed && exists {
		p.formerETag = spec.ETag(before)
	}
	return changes, err
}

// response returns the response to a delete that is stored and applied.
func (p *pendingDelete[Spec, State]) response(a *api, write *admittedWrite) *deleteOutput {
	out := &deleteOutput{Status: http.StatusNoContent, Kept: string(p.kept)}
	if p.kind.draining != nil {
		if _, isDraining := p.kind.draining(a.store.Desired(), p.key); isDraining {
			out.Status = http.StatusAccepted
		}
	}

	out.StagedBy = write.stagedBy()
	out.StillUsed = p.stillUsed(a.store.Desired())
	return out
}

// stillUsed describes the references to the deleted object that its plan leaves in place, or returns "".
func (p *pendingDelete[Spec, State]) stillUsed(d spec.Desired) string {
	// A virtual server that waits for its real servers is deleted without another request.
	if stays := p.kept != "" && p.kept != spec.KeptHasServers; stays {
		return ""
	}

	target := p.kind.Kind.Named(p.key)
	referrers := slices.Clone(p.referrers)

	// An anycast address may name the peers of other directors, as long as it has one here.
	if peerLeavesDirector := target.Kind == spec.KindBGPPeer && p.request.cascade; peerLeavesDirector {
		referrers = slices.DeleteFunc(referrers, func(address spec.Subject) bool { return hasLocalPeer(d, address.Name) })
	}

	if len(referrers) == 0 {
		return ""
	}
	return spec.DescribeReferrers(target, referrers)
}

func hasLocalPeer(d spec.Desired, address string) bool {
	return slices.ContainsFunc(d.AnycastAddresses[address].Peers, func(peer string) bool {
		_, exists := d.BGPPeers[peer]
		return exists
	})
}

// outcomeOfDelete returns the changes of a delete, and why they keep the object or a part of it.
func (k objectKind[Spec, State]) outcomeOfDelete(d spec.Desired, key string, r request, exists bool) (o ownership.Outcome, err error) {
	if exists {
		o = r.resource.Destroy(d, k.Kind, key)
		if o.Ambiguous {
			return o, ambiguousDestroy(k.Kind.Named(key))
		}
		if o.Kept != "" {
			return o, nil
		}
	}

	// Terraform may delete an object that is in use, because it deletes a replaced object before it updates the
	// dependents. The response reports those that it will not update.
	checksReferences := k.InUse != nil && !r.hasResource()
	if exists && checksReferences {
		if err := k.InUse(d, key); err != nil {
			return o, newProblem(http.StatusConflict, err.Error(), nil)
		}
	}

	if k.remains != nil {
		o.Kept = k.remains(d, key, r)
	}

	switch {
	case k.deleteChanges != nil:
		o.Changes, err = k.deleteChanges(d, key, r)
	case exists || r.drain != nil:
		o.Changes, err = deleteSingle(k.Kind, key, r)
	}
	return o, err
}

func ambiguousDestroy(object spec.Subject) *problem.Error {
	return newProblem(http.StatusConflict, fmt.Sprintf("one saved plan moves %s to another resource and one only destroys it, and "+
		"Terraform does not report which it is applying. Run terraform apply without a saved plan, or set plan_id in the provider "+
		"block and plan again", object), nil)
}

// deleteSingle returns the change that deletes an object without dependents.
func deleteSingle(kind spec.Kind, key string, r request) ([]spec.Change, error) {
	if r.drain != nil {
		return nil, newProblem(http.StatusUnprocessableEntity, "drain: only real servers have connections to drain", nil)
	}
	return []spec.Change{{Kind: kind, Key: key}}, nil
}
