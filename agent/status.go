package agent

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/event"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Status says what is happening now.
func (a *Agent) Status(ctx context.Context) spec.Status {
	events := a.events.Status() // first, so that a reader who follows events from here misses none
	services, table, drift := a.balancer.Status(ctx)
	a.addFacts(services)
	a.addCheckWarnings(services)
	a.addForwardingProblems(services)
	return a.status(ctx, events, services, table, drift)
}

// Measure returns Status without virtual servers, and these one by one, in order of their names.
func (a *Agent) Measure(ctx context.Context) (spec.Status, iter.Seq2[string, spec.VirtualServerStatus]) {
	events := a.events.Status()
	table, drift := a.balancer.Overview(ctx)
	status := a.status(ctx, events, nil, table, drift)
	return status, func(yield func(string, spec.VirtualServerStatus) bool) {
		desired := a.store.Desired()
		for _, name := range slices.Sorted(maps.Keys(desired.VirtualServers)) {
			service, ok := a.balancer.ServiceStatus(name)
			if !ok {
				continue // it is not applied yet
			}
			one := map[string]spec.VirtualServerStatus{name: service}
			a.addFacts(one)
			a.addCheckWarnings(one)
			a.addForwardingProblems(one)
			warnOfLoops(desired, one, status)
			if !yield(name, one[name]) {
				return
			}
		}
	}
}

// status returns the status with what the balancer has said.
func (a *Agent) status(ctx context.Context, events spec.EventsStatus, services map[string]spec.VirtualServerStatus,
	table spec.IPVSStatus, drift []spec.Drift,
) spec.Status {
	settings, settingsDrift := a.settings.Status(ctx)
	peers, anycast := a.announcer.Status()
	status := spec.Status{
		Name:           a.config.Name,
		Version:        a.version,
		Dataplane:      a.config.Dataplane,
		IPVS:           table,
		Revision:       a.store.Desired().Revision,
		Events:         events,
		VRRPInstances:  a.engine.Status(),
		VirtualServers: services,
		CheckScripts:   a.checker.Scripts(),
		IPVSSettings:   settings,
		AnycastStatus:  spec.AnycastStatus{BGPPeers: peers, AnycastAddresses: anycast},
		Hooks:          a.hooks.Status(),
		Certificates:   tlsFiles(a.config).Certificates(),
		Drift:          slices.Concat(drift, settingsDrift, a.rules.Drift(), repairedLately(a.events)),
	}
	if missed := a.store.Desired().MissedChanges(); len(missed) > 0 {
		status.MissedChanges = missed
	}
	a.addVirtualAddresses(status.VRRPInstances)
	a.addLocalServices(&status)
	a.addWarnings(&status)
	if err := a.store.Degraded(); err != nil {
		status.Degraded = err.Error()
	}
	return status
}

// addVirtualAddresses adds to the status of instances which addresses they are about.
func (a *Agent) addVirtualAddresses(instances map[string]spec.VRRPInstanceStatus) {
	desired := a.running().VRRPInstances
	for name, v := range instances {
		v.VirtualAddresses = slices.Clone(desired[name].VirtualAddresses)
		for _, excluded := range desired[name].ExcludedAddresses {
			v.VirtualAddresses = append(v.VirtualAddresses, excluded.Address)
		}
		instances[name] = v
	}
}

// Refresh reads the kernel's table again, unless that was done a moment ago.
func (a *Agent) Refresh(ctx context.Context) { a.balancer.Refresh(ctx) }

// StatusOf is the part of Status that is about an object. It does not read the kernel's table again. It costs nothing for
// the other objects, of which there may be thousands.
func (a *Agent) StatusOf(ctx context.Context, kind spec.Kind, key string) (status spec.Status) {
	if h, ok := kindHandlers[kind]; ok {
		status = h.status(a, ctx, key)
	}
	return status
}

func (a *Agent) instanceStatus(_ context.Context, key string) (status spec.Status) {
	if v, ok := a.engine.InstanceStatus(key); ok {
		status.VRRPInstances = map[string]spec.VRRPInstanceStatus{key: v}
		a.addVirtualAddresses(status.VRRPInstances)
		a.addLocalServices(&status)
	}
	return status
}

func (a *Agent) scriptStatus(_ context.Context, _ string) (status spec.Status) {
	status.CheckScripts = a.checker.Scripts()
	return status
}

func (a *Agent) settingsStatus(ctx context.Context, _ string) (status spec.Status) {
	status.IPVSSettings, _ = a.settings.Status(ctx)
	return status
}

func (a *Agent) serverStatus(_ context.Context, key string) (status spec.Status) {
	server, err := spec.ParseServerKey(key)
	if err != nil {
		return status
	}
	if v, ok := a.balancer.ServerStatus(server); ok {
		status.VirtualServers = map[string]spec.VirtualServerStatus{server.VirtualServer: v}
		a.addFacts(status.VirtualServers)
	}
	return status
}

func (a *Agent) groupStatus(_ context.Context, key string) (status spec.Status) {
	if v, ok := a.balancer.ServiceStatus(key); ok {
		status.VirtualServers = map[string]spec.VirtualServerStatus{key: v}
		a.addFacts(status.VirtualServers)
	}
	return status
}

func (a *Agent) serviceStatus(ctx context.Context, key string) (status spec.Status) {
	if status = a.groupStatus(ctx, key); status.VirtualServers != nil {
		a.addCheckWarnings(status.VirtualServers)
		a.addForwardingProblems(status.VirtualServers)
		a.addLoopWarningsOf(ctx, &status, key)
	}
	return status
}

// addFacts adds stages and the facts of health checks to the status of services.
func (a *Agent) addFacts(services map[string]spec.VirtualServerStatus) {
	a.addStages(services)
	for name, service := range services {
		for server, status := range service.RealServers {
			address, err := netip.ParseAddrPort(server)
			if err != nil {
				continue
			}
			if facts, ok := a.checker.Facts(spec.ServerKey{VirtualServer: name, Address: address}); ok {
				status.Check, status.Standby = &facts, facts.Standby && !status.Healthy
				service.RealServers[server] = status
			}
		}
	}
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

// Ready reports why the director does not do its work yet.
func (a *Agent) Ready() error {
	if err := a.store.Degraded(); err != nil {
		return fmt.Errorf("degraded: %w", err)
	}
	if !a.applied.Load() {
		return errors.New("the stored state is not applied yet")
	}
	return nil
}

// Alive returns if the parts still answer, and blocks otherwise.
func (a *Agent) Alive() {
	a.engine.Status()
	a.store.Desired()
}
