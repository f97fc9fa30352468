package agent

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/trial"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (a *Agent) newLearner() *connsync.Learner {
	return connsync.New(connsync.Config{
		Open: a.plane.openSync, Table: func(yield func(conntable.Entry) bool) { a.plane.connections()(yield) },
		Remote: a.remoteServices, Prepared: a.preparedToLearn, Log: a.log,
		Servers: func() connsync.Servers { return connsync.ServersOf(a.running()) },
		Sources: func() connsync.Sources {
			if sources := a.sources.Load(); sources != nil {
				return sources.index()
			}
			return nil
		},
		Conntrack: &a.translations,
		Changed: func() {
			a.gate.Trigger()
			a.announcer.Trigger()
		},
	})
}

// natSources finds the source NAT addresses of some services.
type natSources struct {
	services map[string]spec.VirtualServer
	index    func() connsync.Sources
}

// setSources updates the source NAT addresses. Their index is built when the next sync message needs it.
// The caller holds applying.
func (a *Agent) setSources(d spec.Desired, changed ...string) {
	before := a.sources.Load()
	if !a.rules.Translates() {
		a.sources.Store(nil)
		return
	}
	a.sources.Store(&natSources{d.VirtualServers, sync.OnceValue(func() connsync.Sources { return connsync.SourcesOf(d) })})
	if len(changed) == 0 {
		changed = d.SourceNATServices()
	}
	if before == nil || slices.ContainsFunc(changed, func(name string) bool {
		was, is := before.services[name], d.VirtualServers[name]
		return is.SourceNAT != nil && (was.SourceAddress() != is.SourceAddress() || was.Endpoint() != is.Endpoint() || !slices.Equal(was.Ports(), is.Ports()))
	}) {
		a.learner.Refetch()
	}
}

// setLearner gives the learner its settings. The memory data plane has no connections.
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

func (a *Agent) remoteServices() []netip.AddrPort {
	interfaces, err := a.plane.interfaces()
	if err != nil {
		return nil
	}
	d := a.running()
	return connsync.RemoteServices(d, d.OwnAddresses(interfaces))
}

// prepareHandover returns when the VIPs of these VRRP instances can move without the loss of a connection. Call done when
// they have moved.
func (a *Agent) prepareHandover(ctx context.Context, moves func(instance string) bool) (done func()) {
	for name, state := range a.engine.States() {
		if state == spec.InstanceActive && moves(name) {
			return a.learner.AwaitHandover(ctx)
		}
	}
	return func() {}
}

// prepareVIPMove delays a write that moves a VIP without the readiness gate, until the directors share their newest connections.
// The handover lasts until a new instance can have won its election.
func (a *Agent) prepareVIPMove(ctx context.Context, w trial.Write) {
	if w.DryRun || w.Kind != spec.KindVRRPInstance || a.plane.isLocal == nil {
		return
	}
	before := a.store.Desired().VRRPInstances[w.Key]
	leaves := w.Deletes && w.Cascade                         // the other members stay
	if !w.Deletes && a.store.Desired().IPVSSettings != nil { // a backup treats a lower priority as a failure, and does not wait
		after, err := w.Preview(a.store.Desired())
		leaves = err == nil && after.VRRPInstances[w.Key].Priority < before.Priority
	}
	takes := slices.ContainsFunc(w.SharedVIPs, func(vip netip.Addr) bool { return !slices.Contains(before.VIPs(), vip) && !a.plane.isLocal(vip) })
	if leaves && a.engine.States()[w.Key] == spec.InstanceActive || takes {
		time.AfterFunc(vipMoveHandover, a.learner.AwaitHandover(ctx))
	}
}

// vipMoveHandover covers an election with adverts that are up to 4 s apart, together with the handover's lease.
const vipMoveHandover = 15 * time.Second

func (a *Agent) connectionSyncWarnings() (all spec.Warnings) {
	settings, state := a.store.Desired().IPVSSettings, a.learner.State()
	if settings == nil || settings.ConnectionSync == nil {
		return nil
	}
	v, object := settings.ConnectionSync, spec.Subject{Name: "connection_sync"}
	blocked := spec.Warning{
		Code: spec.WarningSyncBlocked, Object: object,
		Message: "this director's firewall drops sync messages, so a failover would break open connections",
		Fix:     fmt.Sprintf("allow UDP to %s port %d on %s, in and out", v.Group, v.Port, v.Interface),
	}
	if state.BlockedIn || state.BlockedOut {
		all = append(all, blocked)
	} else if peer := a.monitor.Silent(); peer != "" {
		blocked.Message = fmt.Sprintf("the sync messages of director %s do not arrive, so a failover would break open connections", peer)
		blocked.Fix = fmt.Sprintf("allow multicast UDP to %s port %d in its firewall and in the network on %s", v.Group, v.Port, v.Interface)
		all = append(all, blocked)
	}
	if state.ConntrackError != nil {
		all = append(all, spec.Warning{
			Code: spec.WarningSyncBlocked, Object: spec.Subject{Name: "conntrack"},
			Message: "cannot copy source NAT ports, so a failover would break open connections: " + state.ConntrackError.Error(),
			Fix:     "raise net.netfilter.nf_conntrack_max if the table is full, and check that the module nf_conntrack_netlink can load",
		})
	}
	if state.Overflowed {
		all = append(all, spec.Warning{
			Code: spec.WarningSyncIncomplete, Object: object,
			Message: fmt.Sprintf("there are more than %d open connections or %d UDP flows, so a director that reboots does not learn "+
				"all idle ones", connsync.MaxRecords, connsync.MaxRecords/2),
			Fix: "set preempt = false so that it stays backup",
		})
	}
	return all
}
