package system

import (
	"context"
	"iter"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/confirm"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/witness"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// newServerWait is how long a write waits for the first health checks of the servers that it adds.
	newServerWait = 500 * time.Millisecond
	// maxElectionWait bounds the wait of a write that restarts a VRRP instance.
	maxElectionWait = 10 * time.Second
	waitPoll        = 10 * time.Millisecond
	// clientSample is how many entries of the connection table are searched for clients.
	clientSample = 3000
)

// Observed implements witness.Director and confirm.Director.
type Observed struct {
	*System
	host.Network
	// Invalidate reports a change of the snapshot that causes no event.
	Invalidate func()
}

// Running implements witness.Director.
func (o Observed) Running() spec.Desired { return o.System.Running() }

// Desired implements confirm.Director.
func (o Observed) Desired() spec.Desired { return o.Store.Desired() }

// States implements witness.Director.
func (o Observed) States() map[string]spec.InstanceState { return o.Engine.States() }

// Partners implements witness.Director.
func (o Observed) Partners() spec.Partners { return o.System.Partners.Known() }

// Ask implements witness.Director.
func (o Observed) Ask(ctx context.Context, partner string, r spec.WitnessRequest) (spec.WitnessReport, error) {
	return o.System.Partners.Witness(ctx, partner, r)
}

// Scheduled implements witness.Director.
func (o Observed) Scheduled(ctx context.Context, services map[string]spec.VirtualServer) (map[string]uint64, error) {
	return o.Balancer.Scheduled(ctx, services)
}

// Connections implements witness.Director.
func (o Observed) Connections(ctx context.Context, service string) (map[netip.AddrPort]uint64, error) {
	return o.Balancer.Connections(ctx, service)
}

// Table implements witness.Director.
func (o Observed) Table() iter.Seq[conntable.Entry] { return o.Host.Connections() }

// LeavesQuiesced implements witness.Director.
func (o Observed) LeavesQuiesced() bool {
	value, err := o.Host.Settings.Machine.Sysctl("net.ipv4.vs.expire_quiescent_template")
	return err == nil && value != 0
}

// Excuses implements witness.Director. A server whose check has begun to fail explains lost connections until it leaves the
// table, unless no server passes.
func (o Observed) Excuses(object spec.Subject) bool {
	d := o.Running()
	if object.Kind == spec.KindVRRPInstance {
		for name, track := range d.VRRPInstances[object.Name].TrackScripts {
			if passing, known := o.Checker.Script(name); known && passing == track.Inverse && track.Proves(d.CheckScripts[name]) {
				return true
			}
		}
		return false
	}
	status, _ := o.Balancer.ServiceStatus(object.Name)
	if status.LiveWeight == 0 || status.SorryServer || status.FailingOpen {
		return true
	}
	var failing, passing bool
	for address := range d.RealServers[object.Name] {
		facts, checked := o.Checker.Facts(spec.ServerKey{VirtualServer: object.Name, Address: address})
		if server := status.RealServers[address.String()]; server.Healthy && checked && facts.Phase == spec.CheckRunning {
			failing, passing = failing || !facts.Passed, passing || facts.Passed
		}
	}
	return failing && passing
}

// Suspect implements witness.Director. The holder then reads the firewall again.
func (o Observed) Suspect(object spec.Subject) {
	if object.Kind == spec.KindVirtualServer {
		o.Balancer.Compare(object.Name)
	}
	o.Invalidate()
	o.Holder.Trigger()
}

// PathChanged implements witness.Director.
func (o Observed) PathChanged(object spec.Subject, from, to spec.Answer) {
	o.Invalidate()
	switch event := (spec.Event{Kind: object.Kind, Name: object.Name}); {
	case to.Verdict == spec.VerdictNo && from.Verdict != spec.VerdictNo:
		event.Type, event.Reason = spec.EventPathFailed, to.Detail
		o.Publish(event)
		o.Suspect(object)
	case from.Verdict == spec.VerdictNo && to.Verdict != spec.VerdictNo:
		event.Type = spec.EventPathRestored
		o.Publish(event)
	}
}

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
	services, read := d.IndexServices(), 0
	for e := range o.Host.Connections() {
		if read++; read > clientSample {
			break
		}
		name, _ := services.Find(spec.Protocol(strings.ToLower(e.Protocol)), e.Virtual)
		if service, server := d.VirtualServers[name], d.RealServers[name][e.Server]; e.Local && !e.IsTemplate() {
			if flows = append(flows, confirm.Flow{To: e.Server.Addr()}); server.Method(&service) == spec.NAT {
				flows = append(flows, confirm.Flow{To: e.Client.Addr()})
			}
		}
	}
	return flows, busy
}

// IsActive implements confirm.Director.
func (o Observed) IsActive(instance string) bool {
	status, _ := o.Engine.InstanceStatus(instance)
	return status.State == spec.InstanceActive
}

// AwaitElection implements confirm.Director.
func (o Observed) AwaitElection(ctx context.Context, instance string) {
	await(ctx, maxElectionWait, func() bool {
		s, exists := o.Engine.InstanceStatus(instance)
		return !exists || s.State == spec.InstanceActive || s.State == spec.InstanceFault || s.ActiveRouter != ""
	})
}

// AwaitServers implements confirm.Director.
func (o Observed) AwaitServers(ctx context.Context, added []spec.ServerKey) {
	if len(added) == 0 {
		return
	}
	await(ctx, newServerWait, func() bool {
		return !slices.ContainsFunc(added, func(key spec.ServerKey) bool {
			facts, checked := o.Checker.Facts(key)
			return checked && facts.Phase == spec.CheckPending
		})
	})
	o.Balancer.Trigger(added[0].VirtualServer)
	_ = o.Balancer.SyncServices(ctx) // it has logged what failed
}

func await(ctx context.Context, limit time.Duration, done func() bool) {
	for deadline := time.Now().Add(limit); !done() && time.Now().Before(deadline) && housekeeping.Sleep(ctx, waitPoll); {
	}
}
