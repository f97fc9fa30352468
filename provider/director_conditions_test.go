package provider

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/snapshot"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// conditions are what a test imposes on a director, because it depends on a real host, on other routers, or on timing.
//
// A testDirector has no partners, and holds its VRRP instances in backup. No election can then change a role in the
// middle of a test, which assigns roles with setState. Tests with elections and partners use agents.
type conditions struct {
	// reports amend each status, in order.
	reports []func(*spec.Status)
	// drift lasts until the next write.
	drift        []spec.Drift
	rejection    spec.FieldErrors
	planWarnings spec.Warnings
	foreign      map[string]spec.KernelService
}

// intercept puts the conditions between the agent and its API.
func (d *testDirector) intercept(api *httpapi.Config) {
	own := *api
	d.components = own.Director
	d.store, d.events, d.routers = own.Store.(*store.Store), own.Events.(*event.Log), own.Routers
	api.Director, api.Partners = amendedDirector{own.Director, d}, noPartners{own.Partners}
	api.Snapshots = &snapshot.Cache{
		Status: api.Director.Status, Desired: own.Store.Desired, Events: own.Events.Status,
		Partners: func() spec.Partners { return nil }, JustWritten: func() []spec.Subject { return nil },
	}
	api.Routers, api.Anycast = assignedRoles{api.Director}, assignedRoles{api.Director}
	api.SpecWarnings = func(v any) spec.Warnings { return slices.Concat(own.SpecWarnings(v), d.imposed().planWarnings) }
	api.Table = func(ctx context.Context) (spec.IPVSTable, error) {
		table, err := own.Table(ctx)
		maps.Copy(table.Services, d.imposed().foreign)
		return table, err
	}
}

func (d *testDirector) imposed() conditions {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.conditions
}

func (d *testDirector) impose(change func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change()
	d.events.Publish(spec.Event{Type: spec.EventOdditySeen}) // any event invalidates the cached snapshot
}

func (d *testDirector) holdInstances() {
	for name := range d.store.Desired().VRRPInstances {
		_ = d.routers.Hold(name, time.Hour) // an address owner is active immediately
	}
}

type amendedDirector struct {
	httpapi.Director
	by *testDirector
}

func (d amendedDirector) Check(ctx context.Context, v any) spec.FieldErrors {
	return append(d.Director.Check(ctx, v), d.by.imposed().rejection...)
}

func (d amendedDirector) Apply(ctx context.Context, kind spec.Kind, key string) error {
	if d.by.imposed().drift != nil {
		d.by.setDrift()
	}
	defer d.by.holdInstances()
	return d.Director.Apply(ctx, kind, key)
}

func (d amendedDirector) Status(ctx context.Context) spec.Status {
	return d.amend(d.Director.Status(ctx))
}

func (d amendedDirector) StatusOf(ctx context.Context, kind spec.Kind, key string) spec.Status {
	return d.amend(d.Director.StatusOf(ctx, kind, key))
}

func (d amendedDirector) amend(s spec.Status) spec.Status {
	imposed := d.by.imposed()
	s.Drift = append(s.Drift, imposed.drift...)
	for _, report := range imposed.reports {
		report(&s)
	}
	return s
}

// noPartners keeps a director from learning of the others.
type noPartners struct{ httpapi.Partners }

func (noPartners) Tell(spec.Partners) error { return nil }

// assignedRoles keeps requests from changing the roles that the test has assigned.
type assignedRoles struct{ director httpapi.Director }

func (assignedRoles) Failover(context.Context, string) error { return nil }
func (assignedRoles) EndFailover(string) error               { return nil }
func (assignedRoles) EndHold(string)                         {}

func (r assignedRoles) Hold(name string, _ time.Duration) error {
	if r.director.StatusOf(context.Background(), spec.KindVRRPInstance, name).VRRPInstances[name].State == spec.InstanceActive {
		return &httpapi.Conflict{Reason: "it is active here"}
	}
	return nil
}

// busyTable counts an open connection to each real server while busy is set.
type busyTable struct {
	*ipvs.Fake
	busy *atomic.Bool
}

func (b busyTable) Read(ctx context.Context, expected ...ipvs.ServiceKey) (ipvs.Table, ipvs.Stats, error) {
	return b.count(b.Fake.Read(ctx, expected...))
}

func (b busyTable) ReadServices(ctx context.Context, keys ...ipvs.ServiceKey) (ipvs.Table, ipvs.Stats, error) {
	return b.count(b.Fake.ReadServices(ctx, keys...))
}

func (b busyTable) count(table ipvs.Table, stats ipvs.Stats, err error) (ipvs.Table, ipvs.Stats, error) {
	if b.busy.Load() {
		for _, service := range stats {
			for server := range service.Destinations {
				service.Destinations[server] = ipvs.DestinationStats{Connections: ipvs.Connections{Active: 1}}
			}
		}
	}
	return table, stats, err
}

func (d *testDirector) setDrift(drift ...spec.Drift) { d.impose(func() { d.drift = drift }) }

func (d *testDirector) setRejection(errs ...spec.FieldError) { d.impose(func() { d.rejection = errs }) }

func (d *testDirector) setPlanWarning(all ...spec.Warning) { d.impose(func() { d.planWarnings = all }) }

// setForeign adds services to the reported IPVS table.
func (d *testDirector) setForeign(all map[string]spec.KernelService) {
	d.impose(func() { d.foreign = all })
}

// report amends every later status.
func (d *testDirector) report(amend func(*spec.Status)) {
	d.impose(func() { d.reports = append(d.reports, amend) })
}

// amended returns a copy of a map with each value changed.
func amended[V any](all map[string]V, amend func(key string, v *V)) map[string]V {
	all = maps.Clone(all)
	for key, v := range all {
		amend(key, &v)
		all[key] = v
	}
	return all
}

func (d *testDirector) reportInstance(name string, amend func(*spec.VRRPInstanceStatus)) {
	d.report(func(s *spec.Status) {
		s.VRRPInstances = amended(s.VRRPInstances, func(key string, v *spec.VRRPInstanceStatus) {
			if key == name {
				amend(v)
			}
		})
	})
}

func (d *testDirector) reportServices(amend func(name string, v *spec.VirtualServerStatus)) {
	d.report(func(s *spec.Status) { s.VirtualServers = amended(s.VirtualServers, amend) })
}

func (d *testDirector) reportServers(amend func(address string, v *spec.RealServerStatus)) {
	d.reportServices(func(_ string, v *spec.VirtualServerStatus) { v.RealServers = amended(v.RealServers, amend) })
}

func (d *testDirector) setState(instance string, state spec.InstanceState) {
	d.reportInstance(instance, func(v *spec.VRRPInstanceStatus) {
		if v.State, v.Reason = state, ""; state == spec.InstanceFault {
			v.Reason = "eth0 is down"
		}
	})
}

func (d *testDirector) setFailedOver(instance string) {
	d.reportInstance(instance, func(v *spec.VRRPInstanceStatus) { v.State, v.Failover = spec.InstanceBackup, true })
}

// setWarning makes an instance active, with a warning about another router.
func (d *testDirector) setWarning(instance, text string) {
	d.setState(instance, spec.InstanceActive)
	d.reportInstance(instance, func(v *spec.VRRPInstanceStatus) {
		v.WarningFields = spec.Warnings{{Code: spec.WarningOtherRouters, Message: text}}.Fields()
	})
}

// receiveAdverts makes each status of the instance "web" count one more advert with this mismatch.
func (d *testDirector) receiveAdverts(oddity string) {
	var adverts atomic.Uint64
	d.reportInstance("web", func(v *spec.VRRPInstanceStatus) {
		n := adverts.Add(1)
		v.ActiveRouter, v.AdvertsReceived, v.Oddities = "192.0.2.11", n, map[string]uint64{oddity: n}
	})
}

// setConnections sets the connections of real servers by address. Servers that are not listed fail their checks.
func (d *testDirector) setConnections(connections map[string]uint64) {
	d.reportServers(func(address string, v *spec.RealServerStatus) {
		if v.ActiveConnections, v.Healthy = connections[address]; v.Drain != nil {
			v.ConnectionsLeft = v.ActiveConnections
		}
	})
}

func (d *testDirector) setServiceWarning(text string) {
	d.reportServices(func(_ string, v *spec.VirtualServerStatus) {
		v.WarningFields = spec.Warnings{{Code: spec.WarningForwardingLoop, Message: text}}.Fields()
	})
}

func (d *testDirector) setAnycast(state spec.AnycastState) {
	d.report(func(s *spec.Status) {
		s.AnycastAddresses = amended(s.AnycastAddresses, func(_ string, v *spec.AnycastAddressState) {
			v.State, v.Reason, v.Waits = state, "the test says so", false
		})
	})
}

func (d *testDirector) setScript(name string, state spec.CheckScriptState) {
	d.report(func(s *spec.Status) {
		s.CheckScripts = map[string]spec.CheckScriptStatus{name: {CheckScriptState: state}}
	})
}

// setAddresses sets the host's own addresses.
func (d *testDirector) setAddresses(own ...netip.Addr) {
	d.report(func(s *spec.Status) { s.Addresses = own })
}
