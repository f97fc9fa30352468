// Package report assembles a director's status, warnings and metrics. It changes nothing.
package report

import (
	"context"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/listener"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/doctor"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/event"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Reporter reads the components.
type Reporter struct{ *system.System }

// Status returns the present status.
func (r *Reporter) Status(ctx context.Context) spec.Status {
	// Read the events first, so that a reader who follows them from this revision misses none.
	events := r.Events.Status()
	services, table, drift := r.Balancer.Status(ctx)
	status := r.director(ctx, events, table, drift)
	status.VirtualServers = services

	view := r.newServiceView(status)
	for name, service := range services {
		services[name] = view.complete(name, service)
	}
	return status
}

// Measure returns Status without virtual servers, and these one by one, in order of their names.
func (r *Reporter) Measure(ctx context.Context) (spec.Status, iter.Seq2[string, spec.VirtualServerStatus]) {
	events := r.Events.Status()
	table, drift := r.Balancer.Overview(ctx)
	status := r.director(ctx, events, table, drift)

	return status, func(yield func(string, spec.VirtualServerStatus) bool) {
		view := r.newServiceView(status)
		for _, name := range slices.Sorted(maps.Keys(view.stored.VirtualServers)) {
			if service, applied := r.Balancer.ServiceStatus(name); applied && !yield(name, view.complete(name, service)) {
				return
			}
		}
	}
}

// director returns the status without virtual servers.
func (r *Reporter) director(ctx context.Context, events spec.EventsStatus, table spec.IPVSStatus, drift []spec.Drift) spec.Status {
	stored := r.Store.Desired()
	settings, settingsDrift := r.Settings.Status(ctx)

	status := spec.Status{
		Name:           r.Config.Name,
		Version:        r.Version,
		Dataplane:      r.Config.Dataplane,
		Revision:       stored.Revision,
		Events:         events,
		IPVS:           table,
		IPVSSettings:   settings,
		VRRPInstances:  r.Engine.Status(),
		CheckScripts:   r.Lineage.Complete(r.Checker.Scripts()),
		DefaultRoutes:  r.Gateways.Routes(),
		Hooks:          r.Hooks.Status(),
		RevokedTokens:  len(r.Listeners.Tokens().Revoked()),
		Certificates:   listener.Certificates(r.Config),
		Drift:          slices.Concat(drift, settingsDrift, r.Rules.Drift(), repairedLately(r.Events)),
		DerivedSync:    r.derivedSync(),
		DerivedSysctls: r.Settings.DerivedSysctls(),
		RevertedDrift:  r.Reverted.Recent(time.Now()),
	}
	status.Unforwarded = r.unforwarded(status.DerivedSysctls)
	status.BGPPeers, status.AnycastAddresses = r.Announcer.Status()
	if missed := stored.MissedChanges(); len(missed) > 0 {
		status.MissedChanges = missed
	}
	if err := r.Store.Degraded(); err != nil {
		status.Degraded = err.Error()
	}
	r.completeVIPs(&status)

	interfaces, err := r.Host.Interfaces() // /v1/status logs the error
	status.Addresses = stored.OwnAddresses(interfaces)

	// These programs have their reasons for services on the same addresses. kube-proxy puts its node ports on all of them.
	_, hasKubeProxy := interfaces[system.KubeProxyInterface]
	if hasKubeProxy || r.Host.Keepalived.MayManage(table.UnmanagedServices) {
		status.IPVS.UnmanagedServices = nil
	}

	warnings := r.Warnings(Operator)
	if err == nil && r.Host.Netfilter {
		status.Facts.Interfaces = interfaces
		host := doctor.Director{Desired: stored, Status: status, StateDir: r.Config.StateDir}
		warnings = append(warnings, doctor.HostWarnings(&host)...)
	}
	status.WarningFields = warnings.Fields()
	return status
}

// StatusOf returns the part of Status that contains one object. It neither reads the kernel's table nor visits other objects.
func (r *Reporter) StatusOf(ctx context.Context, kind spec.Kind, key string) (status spec.Status) {
	switch kind {
	case spec.KindVRRPInstance:
		if v, ok := r.Engine.InstanceStatus(key); ok {
			status.VRRPInstances = map[string]spec.VRRPInstanceStatus{key: v}
			r.completeVIPs(&status)
		}
	case spec.KindVirtualServer, spec.KindRealServerGroup, spec.KindRealServer:
		status = r.serviceStatus(ctx, kind, key)
	case spec.KindCheckScript:
		status.CheckScripts = r.Lineage.Complete(r.Checker.Scripts())
	case spec.KindIPVSSettings:
		status.IPVSSettings, _ = r.Settings.Status(ctx)
	case spec.KindAnycastAddress, spec.KindBGPPeer:
		status.BGPPeers, status.AnycastAddresses = r.Announcer.Status()
	}
	return status
}

func (r *Reporter) serviceStatus(ctx context.Context, kind spec.Kind, key string) (status spec.Status) {
	name, _, _ := strings.Cut(key, "/")
	var service spec.VirtualServerStatus
	var ok bool
	if kind != spec.KindRealServer {
		service, ok = r.Balancer.ServiceStatus(name)
	} else if server, err := spec.ParseServerKey(key); err == nil {
		service, ok = r.Balancer.ServerStatus(server)
	}
	if !ok {
		return status
	}

	if stored := r.Store.Desired(); kind == spec.KindVirtualServer && stored.MayLoop(name) {
		interfaces, _ := r.Host.Interfaces() // without addresses, no loop is reported
		status.IPVSSettings, _ = r.Settings.Status(ctx)
		status.Addresses = stored.OwnAddresses(interfaces)
	}

	view := r.newServiceView(status)
	if kind == spec.KindVirtualServer {
		service = view.complete(name, service)
	} else {
		view.addFacts(name, &service)
	}

	status.VirtualServers = map[string]spec.VirtualServerStatus{name: service}
	return status
}

// repairedShown is how long the status shows repaired drift.
const repairedShown = 10 * time.Minute

// repairedLately returns the drift that was repaired lately, each difference once, the last repair at the end.
func repairedLately(events *event.Log) []spec.Drift {
	repaired := []spec.Drift{}
	listed := map[spec.Drift]bool{}
	for _, e := range events.Since(time.Now().Add(-repairedShown), spec.EventDriftRepaired) {
		d := e.Repaired()
		place := d
		place.Actual, place.Repaired = "", time.Time{}
		if !listed[place] {
			listed[place] = true
			repaired = append(repaired, d)
		}
	}

	slices.Reverse(repaired)
	return repaired
}
