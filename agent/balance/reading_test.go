package balance

import (
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// everything omits every service from a dump.
func everything(ipvs.ServiceKey) bool { return true }

// The kernel's list of services may lack any of them while others change in another network namespace.
func TestIncompleteListing_DoesNotRemoveServices(t *testing.T) {
	live := []string{"-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 1"}
	up := func(d *director) {
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Healthy)
		d.Set(web(weights{a: 1, b: 1}))
		d.sync()
		d.wants(live...)
		d.table.OmitFromList(everything)
	}
	for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
		t.Run(string(policy), func(t *testing.T) {
			onDirector(t, policy, func(t *testing.T, d *director) {
				up(d)
				d.writes(0, func() { time.Sleep(3 * drift.DefaultResyncInterval) })
				if drift := d.Metrics().Drift; len(drift) > 0 || strings.Contains(d.log.String(), "drift detected") {
					t.Errorf("drift is %v, the log\n%s", drift, d.log)
				}
				if status, _, drift := d.Status(t.Context()); status["web"].State != spec.ServiceUp || len(drift) > 0 {
					t.Errorf("status is %+v, drift %v", status["web"], drift)
				}
			})
		})
	}
	t.Run("at the start", func(t *testing.T) {
		onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
			up(d)
			d.checks.set(a, spec.HealthUnknown) // its checks restart
			d.checks.set(b, spec.HealthUnknown)
			d.restart(drift.Repair)
			d.writes(0, func() { d.Set(web(weights{a: 1, b: 1})) })
			d.wants(live...)
		})
	})
	t.Run("of somebody else, taken over", func(t *testing.T) {
		onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
			up(d)
			d.checks.set(a, spec.HealthUnknown)
			d.checks.set(b, spec.HealthUnknown)
			d.ledger = &ledger{}
			d.restart(drift.Repair)
			d.writes(0, func() { d.Set(web(weights{a: 1, b: 1})) })
			d.wants(live...)
		})
	})
	t.Run("released", func(t *testing.T) {
		onDirector(t, drift.Repair, func(t *testing.T, d *director) {
			up(d)
			if err := d.Release(t.Context()); err != nil {
				t.Error(err)
			}
			d.wants()
		})
	})
}

// The agent's own unconfirmed writes are not drift.
func TestDrift_OwnUnreadWritesAreIgnored(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		silent := &meddled{Fake: d.table, written: func() { d.table.FailWith(syscall.ETIME) }}
		d.kernel = silent
		d.Set(plain(weights{a: 5, b: 1}))
		synctest.Wait()
		silent.written = nil
		d.Set(plain(weights{a: 7, b: 1}))
		d.table.FailWith(nil)
		time.Sleep(drift.DefaultResyncInterval)
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 7", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 1")
		if drift := d.Metrics().Drift; len(drift) > 0 {
			t.Errorf("drift is %v, the log\n%s", drift, d.log)
		}
	})
}
