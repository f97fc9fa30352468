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

// delete deletes an object. It succeeds if the object does not exist. It returns 202 for an object that drains.
func (k objectKind[Spec, State]) delete(ctx context.Context, a *api, key string, r request) (*deleteOutput, error) {
	if err := requireWriteScope(ctx, r.dryRun); err != nil {
		return nil, err
	}
	if r.drain != nil && callerOf(ctx).limit != nil {
		return nil, forbidden(ctx, errors.New("it cannot override drain_timeout: omit the parameter drain"))
	}
	for _, id := range []string{r.resource.ID, strings.TrimSuffix(r.resource.Plan, spec.AnyPlan)} {
		if err := spec.ValidateID(id); err != nil {
			return nil, newProblem(http.StatusBadRequest, err.Error(), nil)
		}
	}

	// Store the change, unless the object belongs to another resource or passes on to one.
	failpoint.Reach(failpoint.Validated)
	var former string
	changed := false
	out := &deleteOutput{Status: http.StatusNoContent}
	write, err := a.admitted(ctx, trial.Write{Kind: k.Kind, Key: key, Deletes: true}, r, func(d spec.Desired) ([]spec.Change, error) {
		if r.resource.ID != "" {
			key = d.CurrentKey(k.Kind, key)
		}
		before, exists := k.Find(d, key)
		if exists {
			if err := cmp.Or(checkIfNoneMatch(k.Kind, key, r, before),
				checkIfMatch(k.Kind, key, r, exists, before)); err != nil {
				return nil, err
			}
		}
		outcome, err := k.outcomeOfDelete(d, key, r, exists)
		changes := outcome.Changes
		out.Kept = string(outcome.Kept)
		changes = slices.Concat(changes, d.ForgetCreations(changes), d.ForgetOwnerships(changes),
			d.DeleteEmptied(changes))
		if r.dryRun {
			changes = nil
		}
		if changed = len(changes) > 0; changed && exists {
			former = spec.ETag(before)
		}
		return changes, err
	})
	if err != nil {
		return nil, err
	}
	defer write.done()
	if err := write.store(ctx, nil); err != nil {
		return nil, a.errorBeforeStore(err, fmt.Sprintf("delete %s %q", k.Kind, key))
	}

	// Apply it, and find out whether the object still drains.
	if changed {
		a.audit(ctx, "delete", k.Kind, key, former, "")
	}
	if r.dryRun {
		return out, nil
	}
	if err := a.apply(ctx, k.Kind, key); err != nil {
		return nil, a.errorAfterStore(err,
			fmt.Sprintf("%s %q is deleted, but the kernel could not be updated; the agent will retry",
				k.Kind, key))
	}
	failpoint.Reach(failpoint.ReadBack)
	if k.draining != nil {
		if _, still := k.draining(a.store.Desired(), key); still {
			out.Status = http.StatusAccepted
		}
	}
	if out.Kept == "" && len(write.guesses()) > 0 {
		out.Kept = string(spec.KeptStaged)
	}
	return out, nil
}

// outcomeOfDelete returns the changes of a delete, and why they keep the object or a part of it.
func (k objectKind[Spec, State]) outcomeOfDelete(d spec.Desired, key string, r request, exists bool) (o ownership.Outcome, err error) {
	if exists {
		if o = r.resource.Destroy(d, k.Kind, key, time.Now()); o.Kept != "" {
			return o, nil
		}
	}
	// Terraform checks references at plan, and deletes a replaced object before it updates the dependents.
	if exists && k.InUse != nil && r.resource.ID == "" {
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

// deleteServer returns the changes that delete a real server: it drains first.
func deleteServer(d spec.Desired, key string, r request) ([]spec.Change, error) {
	parsed, _ := spec.ParseServerKey(key) // an invalid key finds no server
	server, exists := d.RealServers.Get(parsed)
	if !exists {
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
		return nil, newProblem(http.StatusUnprocessableEntity, "drain: a virtual server is deleted immediately: delete its real servers first, which drains them, and then "+
			"the virtual server", nil)
	}
	if _, exists := d.VirtualServers[key]; !exists {
		return nil, nil
	}
	changes := []spec.Change{{Kind: spec.KindVirtualServer, Key: key}}
	servers, removing := d.ServersOf(key), d.Removing(key)
	switch last := len(servers)+len(removing) == 0; {
	case !last && !r.cascade && r.resource.ID != "" && r.resource.ServersAreManaged(d, key):
		// Terraform destroys the servers, too, and the service is deleted with the last one
		return deleteWithLastServer(d, key)
	case !last && !r.cascade:
		return nil, hasServersProblem(key, servers, removing)
	}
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
	if r.resource.ID == "" || r.resource.Undo {
		return d.RemoveGroup(key, r.drain, now), nil
	}
	d, changes := d.DissolveGroup(key, false)
	for _, server := range slices.Concat(d.ServersOf(key), d.Removing(key)) {
		_, exists := d.RealServers.Get(server)
		outcome := r.resource.Destroy(d, spec.KindRealServer, server.String(), now)
		one := outcome.Changes
		if !exists || outcome.Kept == "" {
			var err error
			if one, err = deleteServer(d, server.String(), r); err != nil {
				return nil, err
			}
		}
		changes = append(append(changes, one...), d.ForgetOwnerships(one)...)
	}
	return changes, nil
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
		gone, err := deleteServer(d, server.String(), request{})
		if err != nil {
			return nil, err
		}
		changes = append(append(changes, gone...), d.ForgetOwnerships(gone)...)
	}
	release := d.Release(spec.KindVirtualServer, service)
	if d, err = d.With(release...); err != nil {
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
		if kept := r.resource.Destroy(d, spec.KindRealServer, server.String(), now).Kept; kept != "" && kept != spec.KeptTransferred {
			return kept
		}
	}
	return ""
}

// remainsOfService reports a virtual server that stays for real servers of other resources.
func remainsOfService(d spec.Desired, key string, r request) spec.KeptReason {
	if !r.cascade && slices.ContainsFunc(d.ServersOf(key), func(server spec.ServerKey) bool {
		return !d.OwnershipOf(spec.KindRealServer, server.String()).Released
	}) {
		return spec.KeptHasServers
	}
	return ""
}
