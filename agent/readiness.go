package agent

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/readiness"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (a *Agent) newGate() *readiness.Gate {
	return readiness.New(readiness.Config{
		Instances: a.engine, Others: a.partners.snapshots, Connections: a.learner.State,
		Self: func(ctx context.Context) *spec.Snapshot {
			return new(spec.NewSnapshot(a.store.Desired(), a.Status(ctx)))
		},
	})
}

func (a *Agent) newLearner() *connsync.Learner {
	return connsync.New(connsync.Config{
		Table: conntable.All(), Methods: a.forwardingMethods, Prepared: a.preparedToLearn, Log: a.log,
		Changed: func() {
			a.gate.Trigger()
			a.announcer.Trigger()
		},
	})
}

// setLearner gives the learner its settings. A simulated director has no connections.
func (a *Agent) setLearner(v *spec.IPVSSettings) {
	if v == nil || a.plane.interfaces == nil {
		a.learner.Set(nil)
		return
	}
	a.learner.Set(v.ConnectionSync)
}

func (a *Agent) preparedToLearn(ctx context.Context) bool {
	_, unchecked := a.balancer.Awaited(nil)
	settings, _ := a.settings.Status(ctx)
	return !unchecked && (settings.Backup != nil || settings.Master != nil)
}

// forwardingMethods returns a lookup of a connection's forwarding method. It cannot find those of a firewall mark.
func (a *Agent) forwardingMethods() func(conntable.Entry) (spec.ForwardingMethod, bool) {
	d := a.running()
	names := map[spec.Identity]string{}
	for name, v := range d.VirtualServers {
		names[v.Identity()] = name
	}
	return func(e conntable.Entry) (spec.ForwardingMethod, bool) {
		id := spec.Identity{Address: e.Virtual.Addr(), Port: int(e.Virtual.Port()), Protocol: spec.Protocol(strings.ToLower(e.Protocol))}
		name, found := names[id]
		if !found { // a service for all ports
			id.Port, e.Server = 0, netip.AddrPortFrom(e.Server.Addr(), 0)
			name, found = names[id]
		}
		service, server := d.VirtualServers[name], d.RealServers[name][e.Server]
		return server.Method(&service), found
	}
}

func (a *Agent) connectionSyncWarnings() (all spec.Warnings) {
	settings, state := a.store.Desired().IPVSSettings, a.learner.State()
	if settings == nil || settings.ConnectionSync == nil {
		return nil
	}
	v, object := settings.ConnectionSync, spec.Subject{Name: "connection_sync"}
	if state.BlockedIn || state.BlockedOut {
		all = append(all, spec.Warning{
			Code: spec.WarningSyncBlocked, Object: object,
			Message: "this director's firewall drops sync messages, so a failover would break open connections",
			Fix:     fmt.Sprintf("allow UDP to %s port %d on %s, in and out", v.Group, v.Port, v.Interface),
		})
	}
	if state.Overflowed {
		all = append(all, spec.Warning{
			Code: spec.WarningSyncIncomplete, Object: object,
			Message: fmt.Sprintf("there are more than %d open connections or %d UDP flows, so a director that reboots does not learn "+
				"all idle ones", connsync.MaxRecords, connsync.MaxRecords/2),
			Fix: "shorten connection_timeouts, or set preempt = false so that it stays backup",
		})
	}
	return all
}
