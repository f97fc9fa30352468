package balance

import (
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func initially(state spec.InitialState) func(*spec.VirtualServer) {
	return func(v *spec.VirtualServer) { v.InitialState = state }
}

func TestSuspectedServer_KeepsItsState(t *testing.T) {
	onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
		d.table.Edit(func(table ipvs.Table) {
			table[tcp("192.0.2.100:80")] = ipvs.Service{
				Options: ipvs.Options{Scheduler: "wrr"},
				Destinations: map[netip.AddrPort]ipvs.Destination{
					netip.MustParseAddrPort(a): {Forwarding: ipvs.DirectRouting, Weight: 1},
				},
			}
		})
		d.checks.set(a, spec.SuspectedUnhealthy)
		d.checks.set(b, spec.SuspectedUnhealthy)
		d.writes(0, func() { d.Set(web(weights{a: 1, b: 1})) })
		d.checks.set(a, spec.Unhealthy)
		d.Trigger()
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 0")
	})
}

func TestInitialStateUp_ServerIsInTheTableUntilItFails(t *testing.T) {
	const service, first, second = "-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 1"
	onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
		d.Set(with(web(weights{a: 1}), initially(spec.InitialUp)))
		d.wants(service, first)
		d.checks.set(a, spec.SuspectedUnhealthy)
		d.Trigger()
		d.wants(service, first)
		d.Set(with(web(weights{a: 1, b: 1}), initially(spec.InitialUp))) // one that comes later
		d.wants(service, first, second)
		d.checks.set(a, spec.Unhealthy)
		d.Trigger()
		d.wants(service, "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 0", second)

		// A restart does not add a server that was out of the table.
		down := with(web(weights{a: 1, b: 1}), func(v *spec.VirtualServer) { v.InitialState, v.OnFailure = spec.InitialUp, spec.Remove })
		d.Set(down)
		d.wants(service, second)
		d.checks.set(a, spec.HealthUnknown)
		d.restart(drift.Repair)
		d.Set(down)
		d.wants(service, second)
	})
}

func TestServer_OverridesItsServicesInitialState(t *testing.T) {
	onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
		want := web(weights{a: 1, b: 1})
		want.RealServers.Put(server(a), spec.RealServer{Weight: 1, InitialState: spec.InitialUp, OnFailure: spec.Remove})
		d.Set(want)
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1")
		d.checks.set(b, spec.Healthy)
		d.sync()
		d.checks.set(a, spec.Unhealthy)
		d.checks.set(b, spec.Unhealthy)
		d.Trigger()
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 0")
	})
}

// A server with a check of its own is checked though its service has none.
func TestServer_OwnCheckCountsWhereTheServiceHasNone(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		want := plain(weights{a: 1, b: 1})
		want.RealServers.Put(server(b), spec.RealServer{Weight: 1, HealthCheck: &spec.HealthCheck{Probes: spec.Probes{TCP: &spec.TCPCheck{}}}})
		d.Set(want)
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1")
		d.sync()
		if status, _, _ := d.Status(t.Context()); status["web"].RealServers[b].Healthy {
			t.Error("the server without a verdict is healthy in status")
		}
	})
}

// A backup that does not check takes over with a full table, except for what it knows to be down.
func TestServerAssumedHealthy_IsHealthyUnlessItWasUnhealthyBefore(t *testing.T) {
	const service, first, second = "-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 1"
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		removing := with(web(weights{a: 1, b: 1}), func(v *spec.VirtualServer) { v.OnFailure = spec.Remove })
		d.checks.set(a, spec.AssumedHealthy)
		d.checks.set(b, spec.AssumedHealthy)
		d.Set(removing)
		d.wants(service, first, second)
		if up, known := d.Service("web"); !up || !known {
			t.Errorf("the service: up %t, known %t", up, known)
		}
		d.checks.set(a, spec.Unhealthy)
		d.Trigger()
		d.wants(service, second)

		d.checks.set(a, spec.AssumedHealthy)
		d.restart(drift.Repair) // it was taken out by the process before, for a reason
		d.Set(removing)
		d.wants(service, second)
		d.checks.set(a, spec.Healthy)
		d.Trigger()
		d.wants(service, first, second)
	})
}
