package system

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/confirm"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/witness"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// newServerWait is how long a write waits for the first health checks of the servers that it adds.
	newServerWait = 500 * time.Millisecond
	// maxElectionWait bounds the wait of a write that restarts a VRRP instance.
	maxElectionWait = 10 * time.Second
	waitPoll        = 10 * time.Millisecond
	// serverSample is how many new servers of a write are probed.
	serverSample = 16
	// clientSample is how many entries of the connection table are searched for clients.
	clientSample = 3000
)

// Desired implements confirm.Director.
func (o Observed) Desired() spec.Desired { return o.Store.Desired() }

// Before implements confirm.Director.
func (o Observed) Before(ctx context.Context, s witness.Scope, inherited witness.Baseline) (witness.Baseline, string) {
	return o.Witness.Before(ctx, s, inherited)
}

// Lost implements confirm.Director.
func (o Observed) Lost(ctx context.Context, b witness.Baseline) string { return o.Witness.Lost(ctx, b) }

// Traffic implements confirm.Director.
func (o Observed) Traffic() (flows []confirm.Flow, busy []netip.AddrPort) {
	sockets := o.Sockets()
	flows, busy = localTraffic(sockets)

	d := o.Running()
	if len(d.VirtualServers) == 0 {
		return flows, busy
	}

	for key := range d.RealServers.All() {
		flows = append(flows, confirm.Flow{To: key.Address.Addr(), Server: true})
		if len(flows) >= len(sockets)+clientSample {
			break
		}
	}

	return append(flows, o.natClients(d)...), busy
}

// localTraffic returns the flows of the host's own programs, and the endpoints on which those programs have clients.
func localTraffic(sockets []host.Socket) (flows []confirm.Flow, busy []netip.AddrPort) {
	listening := map[uint16]bool{}
	for _, s := range sockets {
		if !s.Remote.IsValid() {
			listening[s.Local.Port()] = true
		}
	}

	for _, s := range sockets {
		if !s.Remote.IsValid() || s.Remote.Addr() == s.Local.Addr() {
			continue
		}

		flows = append(flows, confirm.Flow{From: s.Local.Addr(), To: s.Remote.Addr()})
		if listening[s.Local.Port()] && !slices.Contains(busy, s.Local) {
			busy = append(busy, s.Local)
		}
	}

	return flows, busy
}

// natClients samples the flows to the clients of nat servers. Those of dr and tunnel servers get no packets from a director.
func (o Observed) natClients(d spec.Desired) (flows []confirm.Flow) {
	services := d.IndexServices()
	read := 0
	for e := range o.Host.Connections() {
		read++
		if read > clientSample {
			break
		}
		if !e.Local || e.IsTemplate() {
			continue
		}

		name, _ := services.Find(spec.Protocol(strings.ToLower(e.Protocol)), e.Virtual)
		service, server := d.VirtualServers[name], d.RealServers[name][e.Server]
		if server.Method(&service) == spec.NAT {
			flows = append(flows, confirm.Flow{To: e.Client.Addr()})
		}
	}

	return flows
}

// Instance implements confirm.Director.
func (o Observed) Instance(name string) spec.VRRPInstanceState {
	status, _ := o.Engine.InstanceStatus(name)
	if status.State == spec.InstanceFault {
		status.LocalService = o.LocalService(name)
	}
	return status.VRRPInstanceState
}

// AwaitElection implements confirm.Director.
func (o Observed) AwaitElection(ctx context.Context, instance string) {
	await(ctx, maxElectionWait, func() bool {
		s, exists := o.Engine.InstanceStatus(instance)
		return !exists || s.State == spec.InstanceActive || s.State == spec.InstanceFault || s.ActiveRouter != ""
	})
}

// Settle implements confirm.Director.
func (o Observed) Settle() { o.Engine.Settle() }

// TryServers implements confirm.Director. There may be no witness, or a least-connection scheduler may keep it away from a server
// that does not respond, so the servers are probed directly. Silence counts only if an established server does better.
func (o Observed) TryServers(ctx context.Context, added []spec.ServerKey) (evidence string) {
	if len(added) == 0 {
		return ""
	}

	name := added[0].VirtualServer
	d := o.Running()
	inService := func(key spec.ServerKey) bool {
		status, _ := o.Balancer.ServerStatus(key)
		_, exists := d.RealServers.Get(key)
		return exists && status.RealServers[key.Address.String()].Weight > 0
	}

	servers := d.ServersOf(name)
	control := slices.IndexFunc(servers, func(key spec.ServerKey) bool { return !slices.Contains(added, key) && inService(key) })
	if control < 0 {
		return ""
	}

	// A new server may enter the table only after its first check.
	isPending := func(key spec.ServerKey) bool {
		facts, checked := o.Checker.Facts(key)
		return checked && facts.Phase == spec.CheckPending
	}
	await(ctx, newServerWait, func() bool { return !slices.ContainsFunc(added, isPending) })
	o.Wake(FirstChecksEnded, name)
	_ = o.Balancer.SyncServices(ctx) // it has logged what failed

	probe := func(key spec.ServerKey) error {
		only := d.Of(name)
		only.RealServers[name] = map[netip.AddrPort]spec.RealServer{key.Address: d.RealServers[name][key.Address]}
		return o.Unforwardable(ctx, only, o.Rules.OwnsConntrack())
	}
	var probes errgroup.Group
	for _, key := range added[:min(len(added), serverSample)] {
		if inService(key) {
			probes.Go(func() error { return probe(key) })
		}
	}

	if failure := probes.Wait(); failure != nil && probe(servers[control]) == nil {
		return failure.Error()
	}
	return ""
}

func await(ctx context.Context, limit time.Duration, done func() bool) {
	for deadline := time.Now().Add(limit); !done() && time.Now().Before(deadline); {
		if !goroutine.Sleep(ctx, waitPoll) {
			return
		}
	}
}
