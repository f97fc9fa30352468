// Package staging keeps the previous form of a virtual server in service during an edit that takes several writes. Its
// functions are pure. docs/decisions/applying-changes.md has the design.
//
// The store has the objects as they were written, and a spec.Stage with the previous form. Effective combines them into the
// state that the director runs. A virtual server has at most one stage, which goes through these transitions:
//
//   - Begin creates it from the running form. Later writes keep that form and its start time.
//   - BeginExcept and Release change single servers in it, for requests that must not wait for the edit.
//   - Finish ends it, and puts the stored form into effect.
//   - Expire ends it, and restores the stored objects from it.
//   - A rollback restores it with RolledBack set, which keeps it from ending by itself until Resume.
//
// Each of these functions returns changes, which the caller stores in the transaction that provided the state.
package staging

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Begin returns the changes that keep a virtual server running as it did before a write. blocked is for
// Stage.Blocked.
func Begin(before, after spec.Desired, name, blocked string, now time.Time) []spec.Change {
	return BeginExcept(before, after, name, blocked, nil, now)
}

// BeginExcept is Begin, except that the weight, creation or deletion of some servers takes effect immediately.
func BeginExcept(before, after spec.Desired, name, blocked string, immediate []netip.AddrPort, now time.Time) (changes []spec.Change) {
	if _, exists := after.VirtualServers[name]; !exists {
		return nil
	}

	stage, staged := before.Stages[name]
	if !staged {
		stage = newStage(before, name, now)
	}

	modified := !staged || stage.Blocked != blocked || len(immediate) > 0
	stage.Blocked = blocked

	// An access restriction is an explicit request, so it does not wait for the rest of the edit.
	restricted := stage.Service.RestrictedLike(after.VirtualServers[name])
	if !spec.Equal(restricted.Clients, stage.Service.Clients) {
		stage.Service = restricted
		modified = true
	}

	stage.Servers = withStoredWeights(stage, after.RealServers[name], immediate)

	// Deleting a drained server must not end its maintenance.
	for address := range before.Drains[name] {
		_, stays := after.RealServers[name][address]
		if server := stage.Servers[address]; server.Weight > 0 && !stays {
			server.Weight = 0
			stage.Servers[address] = server
			modified = true
		}
	}

	if modified {
		changes = append(changes, spec.Change{Kind: spec.KindStage, Key: name, Value: stage})
	}

	// A deleted server that the stage keeps starts to drain only when the stage ends.
	for _, key := range after.Removing(name) {
		if _, kept := stage.Servers[key.Address]; kept {
			changes = append(changes, spec.Change{Kind: spec.KindDrain, Key: key.String()})
		}
	}
	return changes
}

// newStage returns a stage with the form that a virtual server has in a state.
func newStage(d spec.Desired, name string, now time.Time) spec.Stage {
	service := d.VirtualServers[name]
	return spec.Stage{
		Service: service,
		Servers: d.RealServers[name],
		VIP:     Effective(d).SourceOf(service.Address),
		Since:   now,
	}
}

// Resume returns the change that lets a stage which was rolled back end by itself again, or nil for any other stage.
func Resume(d spec.Desired, name string) []spec.Change {
	stage := d.Stages[name]
	if !stage.RolledBack {
		return nil
	}

	stage.RolledBack = false
	return []spec.Change{{Kind: spec.KindStage, Key: name, Value: stage}}
}

// withStoredWeights returns a copy of the servers of a stage in which some follow the stored servers.
func withStoredWeights(stage spec.Stage, stored map[netip.AddrPort]spec.RealServer, addresses []netip.AddrPort) map[netip.AddrPort]spec.RealServer {
	servers := map[netip.AddrPort]spec.RealServer{}
	maps.Copy(servers, stage.Servers)

	for _, address := range addresses {
		running, runs := servers[address]
		switch server, exists := stored[address]; {
		case !exists:
			delete(servers, address)
		case runs:
			running.Weight = server.Weight
			servers[address] = running
		case len(stage.Service.Admit(address, server)) == 0:
			servers[address] = server
		}
	}
	return servers
}

// Release returns the changes that start the removal of a deleted server which only a stage keeps in service. It returns
// nil for any other server.
func Release(d spec.Desired, key spec.ServerKey, now time.Time) []spec.Change {
	stage := d.Stages[key.VirtualServer]
	server, kept := stage.Servers[key.Address]
	if _, stored := d.RealServers.Get(key); stored || !kept {
		return nil
	}

	stage.Servers = withStoredWeights(stage, nil, []netip.AddrPort{key.Address})
	drain := spec.Drain{Server: &server, Since: now, Timeout: *stage.Service.Resolve(server).DrainTimeout}

	return []spec.Change{
		{Kind: spec.KindStage, Key: key.VirtualServer, Value: stage},
		{Kind: spec.KindDrain, Key: key.String(), Value: drain},
	}
}

// Redundant reports whether a stage contains nothing that differs from the stored form.
func Redundant(d spec.Desired, name string) bool {
	stage := d.Stages[name]
	sameServer := func(a, b spec.RealServer) bool { return spec.Equal(a, b) }

	return spec.Equal(stage.Service, d.VirtualServers[name]) &&
		maps.EqualFunc(stage.Servers, d.RealServers[name], sameServer) &&
		!hasLostVIP(d, stage)
}

// Finish returns the changes that put the stored form of a virtual server into effect. Servers that only its stage had
// start to drain, and stored servers that no longer fit are removed.
func Finish(d spec.Desired, name string, now time.Time) (changes []spec.Change) {
	for _, address := range Misfits(d, name) {
		changes = append(changes, d.RemoveServer(spec.ServerKey{VirtualServer: name, Address: address}, 0, now)...)
	}
	changes = slices.Concat(changes, d.ForgetCreations(changes), d.ForgetOwnerships(changes))

	stage, staged := d.Stages[name]
	if !staged {
		return changes
	}

	service := d.VirtualServers[name]
	for address, server := range stage.Servers {
		key := spec.ServerKey{VirtualServer: name, Address: address}
		timeout := *service.Resolve(server).DrainTimeout
		if _, stays := d.RealServers.Get(key); !stays && timeout > 0 {
			drain := spec.Drain{Server: &server, Since: now, Timeout: timeout}
			changes = append(changes, spec.Change{Kind: spec.KindDrain, Key: key.String(), Value: drain})
		}
	}

	return append(changes, spec.Change{Kind: spec.KindStage, Key: name})
}

// Expire returns the changes that roll back an edit which never became able to serve. The next plan shows that as drift.
// It returns nil if the edit cannot be rolled back: the stage then stays, even while its own servers are down, because they
// may recover and the edit may not.
func Expire(d spec.Desired, name string, now time.Time) []spec.Change {
	if !Reversible(d, name) {
		return nil
	}

	stage := d.Stages[name]
	changes := []spec.Change{{Kind: spec.KindVirtualServer, Key: name, Value: stage.Service}}
	for address, server := range stage.Servers {
		if server.Weight > 0 {
			changes = append(changes, d.PutServer(spec.ServerKey{VirtualServer: name, Address: address}, server)...)
		}
	}

	restored, _ := d.With(changes...) // stored keys and values are valid
	return append(changes, Finish(restored, name, now)...)
}

// Reversible reports whether the stored objects can be made to serve exactly as a stage does.
func Reversible(d spec.Desired, name string) bool {
	stage, staged := d.Stages[name]
	if !staged {
		return false
	}

	// Restoring a destroyed object would leave it in service without a Terraform resource.
	if hasLostVIP(d, stage) {
		return false
	}
	for address := range stage.Servers {
		if _, exists := d.RealServers[name][address]; !exists {
			return false
		}
	}

	// A rollback keeps the servers that the edit has added, and must not give clients to one that the stage keeps out.
	running := runningServers(d, name)
	for address, server := range d.RealServers[name] {
		keptOut := server.Weight > 0 && running[address].Weight == 0
		if keptOut && len(stage.Service.Admit(address, server)) == 0 {
			return false
		}
	}
	return true
}

// Misfits returns the real servers that their virtual server does not admit, such as those on its previous port.
func Misfits(d spec.Desired, name string) (addresses []netip.AddrPort) {
	service := d.VirtualServers[name]
	for address, server := range d.RealServers[name] {
		if len(service.Admit(address, server)) > 0 {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// Warning describes the stage of a virtual server to an operator.
func Warning(d spec.Desired, name string) spec.Warning {
	stage := d.Stages[name]
	problem := "a change is incomplete"
	outcome := "the director keeps it for as long as the change cannot serve"
	if stage.RolledBack {
		problem = "the last part of a change was rolled back"
		outcome = "the director keeps it until the next apply"
	}
	if Reversible(d, name) {
		outcome = "at " + stage.Deadline().UTC().Format("2006-01-02 15:04 MST") + " the change is rolled back"
	}

	w := spec.Warning{
		Code:   spec.WarningChangeStaged,
		Object: spec.KindVirtualServer.Named(name),
		Message: fmt.Sprintf("%s, so the director still serves %s with the previous configuration; %s",
			problem, stage.Service.Endpoint(), outcome),
		Fix: "complete or revert the change, and apply again",
	}
	if stage.RolledBack {
		w.Fix += ". If the plan is empty and the stored configuration is right, put it into effect with DELETE /v1/virtual-servers/" +
			name + "/stage on each director"
	} else if stage.Blocked != "" {
		w.Code = spec.WarningVIPNotAccepted
		w.Fix = "the service moves as soon as its real servers accept the new VIP. " + stage.Blocked
	}
	return w
}
