package balance

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// following is a desired state whose service follows the VRRP instance "outside".
func following(d spec.Desired) spec.Desired {
	d = with(d, func(v *spec.VirtualServer) { v.Follow = "outside" })
	d.VRRPInstances["outside"] = spec.VRRPInstance{}
	return d
}

func (d *director) setActive(active bool) {
	d.SyncRoles(d.t.Context(), d.SetRoles(map[string]bool{"outside": active})...)
}

var (
	served = []string{
		"-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1",
		"-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 5",
	}
	nothing []string
)

func TestFollow_ServiceIsInTheTableWhileTheInstanceIsActive(t *testing.T) {
	for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
		t.Run(string(policy), func(t *testing.T) {
			onDirector(t, policy, func(t *testing.T, d *director) {
				d.checks.set(a, spec.Healthy)
				d.checks.set(b, spec.Healthy)
				d.setActive(false)
				d.Set(following(web(weights{a: 1, b: 5})))
				d.wants(nothing...)
				// The table must be complete when SyncRoles returns, because the VIPs are added next.
				d.setActive(true)
				if got := d.table.String(); got == "" {
					t.Error("SyncRoles returned before the service was in the table")
				}
				d.wants(served...)
				d.writes(0, func() { d.setActive(true); time.Sleep(time.Minute) })
				d.setActive(false)
				d.wants(nothing...)
				if len(d.ledger.disk) != 1 {
					t.Errorf("the ledger has %v, want the service reserved for the next takeover", d.ledger.disk)
				}
				// Check results from the standby period apply immediately.
				d.checks.set(a, spec.Unhealthy)
				d.Trigger("web")
				d.wants(nothing...)
				d.setActive(true)
				d.wants(served[0], "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 0", served[2])
				if got := d.Metrics().Drift; len(got) > 0 {
					t.Errorf("drift was counted: %v", got)
				}
			})
		})
	}
}

// A restart, and an upgrade, change nothing until the VRRP state is known.
func TestFollow_UnknownRoleKeepsTheTableAsItIs(t *testing.T) {
	want := following(web(weights{a: 1, b: 5}))
	for name, next := range map[string]func(*director){
		"restart": func(d *director) { d.restart(drift.Repair); d.Set(want) },
		"upgrade": func(d *director) { d.succeed(drift.Repair, want) },
	} {
		for role, table := range map[bool][]string{true: served, false: nothing} {
			t.Run(name, func(t *testing.T) {
				onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
					d.checks.set(a, spec.Healthy)
					d.checks.set(b, spec.Healthy)
					d.Set(want)
					d.setActive(role)
					d.wants(table...)
					d.writes(0, func() { next(d); time.Sleep(time.Minute) })
					d.wants(table...)
					d.writes(0, func() { d.setActive(role) })
					d.setActive(!role)
					d.wants(map[bool][]string{true: served, false: nothing}[!role]...)
				})
			})
		}
	}
}

func TestFollow_StatusExplainsWhyTheServiceIsNotInTheTable(t *testing.T) {
	const (
		backup = `this director is not active in VRRP instance "outside", which the service follows`
		absent = `this director has no VRRP instance "outside", which the service follows`
		early  = `VRRP instance "outside", which the service follows, has not started yet`
	)
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		wantStatus := func(state, standby string) {
			t.Helper()
			synctest.Wait()
			services, kernel, drift := d.Status(t.Context())
			got := services["web"].VirtualServerState
			if diff := cmp.Diff(spec.VirtualServerState{State: state, LiveWeight: 1, Standby: standby}, got); diff != "" {
				t.Errorf("state (-want +got):\n%s", diff)
			}
			if len(drift)+len(kernel.ForeignServices) > 0 {
				t.Errorf("drift %v, foreign services %v", drift, kernel.ForeignServices)
			}
			table, err := d.Table(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if got := table.Standby["tcp/192.0.2.100:80"].Reason; got != standby {
				t.Errorf("the table says %q, want %q", got, standby)
			}
		}
		want := following(web(weights{a: 1}))
		d.Set(want)
		wantStatus(spec.ServiceUp, early)
		d.setActive(false)
		wantStatus(spec.ServiceUp, backup)
		d.setActive(true)
		wantStatus(spec.ServiceUp, "")
		gone := want.Clone()
		delete(gone.VRRPInstances, "outside")
		d.Set(gone)
		wantStatus(spec.ServiceUp, absent)
		d.wants(nothing...)
		// A recreated instance starts like a new one.
		d.Set(want)
		wantStatus(spec.ServiceUp, early)
		if up, known := d.Service("web"); !up || !known {
			t.Errorf("for those who track it, the service is up %t, known %t", up, known)
		}
	})
}

// Another program, such as the previous load balancer, has created the service on a backup director.
func TestFollow_ForeignServiceOnABackup(t *testing.T) {
	add := func(d *director) {
		d.table.Edit(func(t ipvs.Table) {
			t[tcp("192.0.2.100:80")] = ipvs.Service{
				Options: ipvs.Options{Scheduler: "rr"}, Destinations: map[netip.AddrPort]ipvs.Destination{},
			}
		})
	}
	onBackup := func(policy drift.Policy, test func(*testing.T, *director)) func(*testing.T) {
		return func(t *testing.T) {
			onDirector(t, policy, func(t *testing.T, d *director) {
				d.setActive(false)
				test(t, d)
			})
		}
	}
	t.Run("is removed when ours is created", onBackup(drift.Repair, func(_ *testing.T, d *director) {
		add(d)
		d.Set(spec.Desired{})
		d.sync()
		d.SetDesired(following(plain(weights{a: 1})))
		d.setActive(false)
		if err := d.SyncServices(d.t.Context(), "web"); err != nil {
			d.t.Error(err)
		}
		d.wants(nothing...)
	}))
	t.Run("is drift that is repaired", onBackup(drift.Repair, func(t *testing.T, d *director) {
		d.Set(following(plain(weights{a: 1})))
		d.setActive(false)
		synctest.Wait()
		add(d)
		time.Sleep(drift.DefaultResyncInterval)
		d.wants(nothing...)
		if got := d.Metrics().Drift["present"]; got != 1 {
			t.Errorf("counted %d times", got)
		}
		if got := d.events.Since(time.Time{}, spec.EventDriftRepaired); len(got) != 1 {
			t.Errorf("events of repairs: %v", got)
		}
	}))
	t.Run("is drift that is reported", onBackup(drift.Report, func(t *testing.T, d *director) {
		d.Set(following(plain(weights{a: 1})))
		d.setActive(false)
		synctest.Wait()
		add(d)
		time.Sleep(drift.DefaultResyncInterval)
		d.wants("-A -t 192.0.2.100:80 -s rr")
		if diff := cmp.Diff([]string{"web  present=true, want false"}, d.drift()); diff != "" {
			t.Errorf("drift (-want +got):\n%s", diff)
		}
		d.sync()
		d.wants(nothing...)
	}))
}

// A takeover does not wait for a slow pass. The state change is applied afterward.
func TestSyncRoles_ReturnsWhenTheContextIsDone(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(following(plain(weights{a: 1})))
		d.setActive(false)
		if _, err := d.Suspend(t.Context()); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		d.SyncRoles(ctx, d.SetRoles(map[string]bool{"outside": true})...)
		if took := time.Since(began); took != time.Second {
			t.Errorf("it took %s", took)
		}
		d.Continue()
		time.Sleep(time.Second)
		d.wants(served[:2]...)
	})
}

// A takeover does not wait for a kernel module.
func TestServiceOnStandbyHasItsModulesLoaded(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		v := following(plain(weights{a: 1}))
		web := v.VirtualServers["web"]
		web.Scheduler, web.Persistence = "sed", &spec.Persistence{Timeout: spec.Duration(time.Minute), Engine: "sip"}
		v.VirtualServers["web"] = web
		d.Set(v)
		d.setActive(false)
		d.sync()
		if diff := cmp.Diff([]string{"sed sip"}, d.table.Loaded()); diff != "" {
			t.Errorf("loaded (-want +got):\n%s", diff)
		}
	})
}

func TestFollow_TakeoverNeedsNoDisk(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Healthy)
		d.setActive(false)
		d.Set(following(web(weights{a: 1, b: 5})))
		d.wants(nothing...)
		d.ledger.setFull(true)
		for range 2 {
			d.setActive(true)
			d.wants(served...)
			d.setActive(false)
			d.wants(nothing...)
		}
		d.ledger.setFull(false)
		d.Set(spec.Desired{})
		if d.wants(nothing...); len(d.ledger.disk) > 0 {
			t.Errorf("after the delete, the ledger has %v", d.ledger.disk)
		}
	})
}

func TestFollow_ServiceGoesWithAVIPThatMovesToAnotherInstance(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Healthy)
		want := following(web(weights{a: 1, b: 5}))
		want.VRRPInstances["next"] = spec.VRRPInstance{VirtualAddresses: []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24")}}
		d.setActive(false)
		d.Set(want)
		d.wants(nothing...)
		d.SyncRoles(t.Context(), d.SetRoles(map[string]bool{"next": true})...)
		d.wants(served...)
		if _, waiting, _ := d.Followers(); waiting != 0 {
			t.Error("the service counts as waiting, so backup_only would stop it")
		}
		d.SyncRoles(t.Context(), d.SetInstances(following(web(weights{a: 1, b: 5})), "next")...)
		d.wants(nothing...)
	})
}
