package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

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

func hasServersProblem(service string, servers, removing []spec.ServerKey) *problem.Error {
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

	// An undo gets here only for a group that its resource owns and did not take over: see ownership.Resource.Destroy.
	if !r.hasResource() || r.resource.Undo {
		return d.RemoveGroup(key, r.drain, now), nil
	}

	// Terraform does not order the destroy of a group and the creates of the single servers that replace it, so each
	// server is decided separately.
	d, changes := d.DissolveGroup(key, false)
	for _, server := range slices.Concat(d.ServersOf(key), d.Removing(key)) {
		serverChanges, err := deleteGroupMember(d, server, r)
		if err != nil {
			return nil, err
		}
		changes = append(changes, serverChanges...)
		changes = append(changes, d.ForgetOwnerships(serverChanges)...)
	}
	return changes, nil
}

// deleteGroupMember returns the changes that delete one server of a dissolved group, or that leave it to another resource.
func deleteGroupMember(d spec.Desired, server spec.ServerKey, r request) ([]spec.Change, error) {
	_, exists := d.RealServers.Get(server)
	outcome := r.resource.Destroy(d, spec.KindRealServer, server.String())
	if exists && outcome.Ambiguous {
		return nil, ambiguousDestroy(spec.KindRealServer.Named(server.String()))
	}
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
	if r.resource.Undo || r.resource.Transfers(d, spec.KindRealServerGroup, key) {
		return ""
	}

	d, _ = d.DissolveGroup(key, false)
	for _, server := range d.ServersOf(key) {
		kept := r.resource.Destroy(d, spec.KindRealServer, server.String()).Kept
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
