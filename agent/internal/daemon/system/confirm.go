package system

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/confirm"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/failover/witness"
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

// Traffic implements confirm.Director. The clients of dr and tunnel servers get no packets from a director.
func (o Observed) Traffic() (flows []confirm.Flow, busy []netip.AddrPort) {
	sockets, listening := o.Sockets(), map[uint16]bool{}
	for _, s := range sockets {
		listening[s.Local.Port()] = listening[s.Local.Port()] || !s.Remote.IsValid()
	}
	for _, s := range sockets {
		if !s.Remote.IsValid() || s.Remote.Addr() == s.Local.Addr() {
			continue
		}
		if flows = append(flows, confirm.Flow{From: s.Local.Addr(), To: s.Remote.Addr()}); listening[s.Local.Port()] && !slices.Contains(busy, s.Local) {
			busy = append(busy, s.Local)
		}
	}
	d := o.Running()
	if len(d.VirtualServers) == 0 || o.Host.Connections == nil {
		return flows, busy
	}
	for key := range d.RealServers.All() {
		if flows = append(flows, confirm.Flow{To: key.Address.Addr(), Server: true}); len(flows) >= len(sockets)+clientSample {
			break
		}
	}
	services, read := d.IndexServices(), 0
	for e := range o.Host.Connections() {
		if read++; read > clientSample {
			break
		}
		name, _ := services.Find(spec.Protocol(strings.ToLower(e.Protocol)), e.Virtual)
		if service, server := d.VirtualServers[name], d.RealServers[name][e.Server]; e.Local && !e.IsTemplate() && server.Method(&service) == spec.NAT {
			flows = append(flows, confirm.Flow{To: e.Client.Addr()})
		}
	}
	return flows, busy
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
	name, d := added[0].VirtualServer, o.Running()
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
	await(ctx, newServerWait, func() bool {
		return !slices.ContainsFunc(added, func(key spec.ServerKey) bool {
			facts, checked := o.Checker.Facts(key)
			return checked && facts.Phase == spec.CheckPending
		})
	})
	o.Balancer.Trigger(name)
	_ = o.Balancer.SyncServices(ctx) // it has logged what failed
	probe := func(key spec.ServerKey) error {
		only := d.Of(name)
		only.RealServers[name] = map[netip.AddrPort]spec.RealServer{key.Address: d.RealServers[name][key.Address]}
		return o.Unforwardable(ctx, only, o.Rules.Translates())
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
