package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/trial"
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

	// The response has no body for warnings, so the header reports a stage that may belong to another plan.
	if p.kept == "" && len(write.guesses()) > 0 {
		out.Kept = string(spec.KeptStaged)
	}
	return out
}

// outcomeOfDelete returns the changes of a delete, and why they keep the object or a part of it.
func (k objectKind[Spec, State]) outcomeOfDelete(d spec.Desired, key string, r request, exists bool) (o ownership.Outcome, err error) {
	if exists {
		o = r.resource.Destroy(d, k.Kind, key, time.Now())
		if o.Kept != "" {
			return o, nil
		}
	}

	// Terraform may delete an object that is in use. It checks references during the plan, and deletes a replaced object
	// before it updates the dependents.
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

// deleteSingle returns the change that deletes an object without dependents.
func deleteSingle(kind spec.Kind, key string, r request) ([]spec.Change, error) {
	if r.drain != nil {
		return nil, newProblem(http.StatusUnprocessableEntity, "drain: only real servers have connections to drain", nil)
	}
	return []spec.Change{{Kind: kind, Key: key}}, nil
}

// deleteServer returns the changes that drain a real server and then delete it.
func deleteServer(d spec.Desired, key string, r request) ([]spec.Change, error) {
	parsed, _ := spec.ParseServerKey(key) // an invalid key finds no server
	server, exists := d.RealServers.Get(parsed)
	if !exists {
		// The spec of a server that is already being removed is in its drain.
		server = spec.DefaultRealServer()
		if drain, _ := d.Drains.Get(parsed); drain.Removes() {
			server = *drain.Server
		}
	}

	if exists && hasGroup(d, parsed.VirtualServer) {
		return nil, newProblem(http.StatusConflict,
			fmt.Sprintf("the real servers of virtual server %q are one group, which owns all of them: put the group "+
				"without this one", parsed.VirtualServer), nil)
	}

	service := d.VirtualServers[parsed.VirtualServer]
	timeout := *service.Resolve(server).DrainTimeout
	if r.drain != nil {
		timeout = *r.drain
	}
	return d.RemoveServer(parsed, timeout, time.Now()), nil
}

// deleteService returns the changes that delete a virtual server, with its real servers if the request specifies cascade.
func deleteService(d spec.Desired, key string, r request) ([]spec.Change, error) {
	if r.drain != nil {
		return nil, newProblem(http.StatusUnprocessableEntity,
			"drain: a virtual server is deleted immediately: delete its real servers first, which drains them, and then "+
				"the virtual server", nil)
	}
	if _, exists := d.VirtualServers[key]; !exists {
		return nil, nil
	}

	servers, removing := d.ServersOf(key), d.Removing(key)
	hasServers := len(servers)+len(removing) > 0
	if hasServers && !r.cascade {
		// Terraform destroys the servers that it manages too, so the virtual server only has to wait for them.
		if r.hasResource() && r.resource.ServersAreManaged(d, key) {
			return deleteWithLastServer(d, key)
		}
		return nil, hasServersProblem(key, servers, removing)
	}

	changes := []spec.Change{{Kind: spec.KindVirtualServer, Key: key}}
	if hasGroup(d, key) {
		changes = append(changes, spec.Change{Kind: spec.KindRealServerGroup, Key: key})
	}
	for _, server := range slices.Concat(servers, removing) {
		changes = append(changes, d.RemoveServer(server, 0, time.Time{})...)
	}
	return changes, nil
}

func hasServersProblem(service string, servers, removing []spec.ServerKey) *problem {
	list := func(keys []spec.ServerKey) string {
		const most = 10
		names := make([]string, 0, most+1)
		for _, s := range keys {
			if len(names) == most {
				names = append(names, fmt.Sprintf("and %d more", len(keys)-most))
				break
			}
			names = append(names, s.Address.String())
		}
		return strings.Join(names, ", ")
	}

	if len(servers) == 0 {
		return newProblem(http.StatusConflict, fmt.Sprintf(
			"virtual server %q has real servers that are still draining: wait until %s are removed, or add ?cascade=true "+
				"to close their connections", service, list(removing)), nil)
	}
	return newProblem(http.StatusConflict, fmt.Sprintf(
		"virtual server %q has real servers: delete %s first, or add ?cascade=true, which does not wait for their "+
			"connections. Check whether they are in service, because clients will lose them", service, list(servers)), nil)
}

// deleteGroup returns the changes that delete a group. A server that another resource takes over stays.
func deleteGroup(d spec.Desired, key string, r request) ([]spec.Change, error) {
	now := time.Now()
	if !r.hasResource() || r.resource.Undo {
		return d.RemoveGroup(key, r.drain, now), nil
	}

	// Terraform does not order the destroy of a group and the creates of the single servers that replace it, so each
	// server is decided separately.
	d, changes := d.DissolveGroup(key, false)
	for _, server := range slices.Concat(d.ServersOf(key), d.Removing(key)) {
		serverChanges, err := deleteGroupMember(d, server, r, now)
		if err != nil {
			return nil, err
		}
		changes = append(changes, serverChanges...)
		changes = append(changes, d.ForgetOwnerships(serverChanges)...)
	}
	return changes, nil
}

// deleteGroupMember returns the changes that delete one server of a dissolved group, or that leave it to another resource.
func deleteGroupMember(d spec.Desired, server spec.ServerKey, r request, now time.Time) ([]spec.Change, error) {
	_, exists := d.RealServers.Get(server)
	outcome := r.resource.Destroy(d, spec.KindRealServer, server.String(), now)
	if exists && outcome.Kept != "" {
		return outcome.Changes, nil
	}
	return deleteServer(d, server.String(), r)
}

// deleteWithLastServer returns the changes that delete a virtual server as soon as its last real server is gone. Servers
// that were released for another resource have no owner left to delete them, so they are deleted immediately.
func deleteWithLastServer(d spec.Desired, service string) (changes []spec.Change, err error) {
	if d.Ownerships.Get(spec.KindRealServerGroup, service).Released {
		d, changes = d.DissolveGroup(service, true)
	}

	for _, server := range d.ServersOf(service) {
		if !d.Ownerships.Get(spec.KindRealServer, server.String()).Released {
			continue
		}
		removal, err := deleteServer(d, server.String(), request{})
		if err != nil {
			return nil, err
		}
		changes = append(changes, removal...)
		changes = append(changes, d.ForgetOwnerships(removal)...)
	}

	release := d.Release(spec.KindVirtualServer, service)
	d, err = d.With(release...)
	if err != nil {
		return nil, err
	}
	return slices.Concat(changes, release, d.DeleteEmptied(changes)), nil
}

// remainsOfGroup returns why a server outlasts its group, unless the plan intends that.
func remainsOfGroup(d spec.Desired, key string, r request) spec.KeptReason {
	now := time.Now()
	if r.resource.Undo || r.resource.Transfers(d, spec.KindRealServerGroup, key, now) {
		return ""
	}

	d, _ = d.DissolveGroup(key, false)
	for _, server := range d.ServersOf(key) {
		kept := r.resource.Destroy(d, spec.KindRealServer, server.String(), now).Kept
		if kept != "" && kept != spec.KeptTransferred {
			return kept
		}
	}
	return ""
}

// remainsOfService reports a virtual server that stays for real servers of other resources.
func remainsOfService(d spec.Desired, key string, r request) spec.KeptReason {
	isUnreleased := func(server spec.ServerKey) bool {
		return !d.OwnershipOf(spec.KindRealServer, server.String()).Released
	}

	if !r.cascade && slices.ContainsFunc(d.ServersOf(key), isUnreleased) {
		return spec.KeptHasServers
	}
	return ""
}
