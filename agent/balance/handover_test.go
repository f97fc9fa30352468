package balance

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// succeed simulates a handover to a new process.
func (d *director) succeed(policy drift.Policy, want spec.Desired) {
	d.t.Helper()
	h, err := d.Suspend(d.t.Context())
	if err != nil {
		d.t.Fatal(err)
	}
	data, err := spec.Encode(h)
	if err != nil {
		d.t.Fatal(err)
	}
	var handed Handover
	if err := spec.Decode(data, &handed); err != nil {
		d.t.Fatal(err)
	}
	d.stop()
	d.start(d.t, policy)
	d.TakeOver(handed)
	d.SetDesired(want)
	if err := d.Resync(d.t.Context()); err != nil {
		d.t.Error(err)
	}
}

func TestTakeOver_SlowStartContinues(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		want := with(web(weights{a: 100, b: 100}), slowly)
		d.Set(want)
		synctest.Wait()
		d.checks.set(a, spec.Healthy)
		d.Trigger()
		synctest.Wait()
		time.Sleep(15 * time.Second)
		synctest.Wait()
		weight := func() uint32 {
			table, _, _ := d.table.Read(d.t.Context())
			return table[tcp("192.0.2.100:80")].Destinations[netip.MustParseAddrPort(a)].Weight
		}
		before := weight()
		d.writes(0, func() { d.succeed(drift.Repair, want) })
		if got := weight(); got != before || got < 45 || got > 55 {
			t.Errorf("weight %d became %d", before, got)
		}
		time.Sleep(16 * time.Second)
		synctest.Wait()
		if got := weight(); got != 100 {
			t.Errorf("in the end it has weight %d", got)
		}
	})
}

// Under the policy Report, a fresh start reverts external changes, but a handover preserves them.
func TestTakeOver_ReportedDriftIsPreserved(t *testing.T) {
	onDirector(t, drift.Report, func(_ *testing.T, d *director) {
		want := web(weights{a: 1})
		d.checks.set(a, spec.Healthy)
		d.Set(want)
		synctest.Wait()
		d.operator("192.0.2.100:80", a, 9)
		d.writes(0, func() { d.succeed(drift.Report, want) })
		d.writes(0, func() { time.Sleep(time.Minute) })
		if got := d.drift(); len(got) != 1 {
			t.Errorf("drift: %v", got)
		}
		d.writes(1, func() { d.restart(drift.Report); d.Set(want) })
	})
}

// A table that was lost with the kernel module is not drift.
func TestTakeOver_LostTableIsWrittenAgain(t *testing.T) {
	onDirector(t, drift.Report, func(_ *testing.T, d *director) {
		want := plain(weights{a: 1})
		d.Set(want)
		synctest.Wait()
		d.succeed(drift.Report, want)
		d.table.FailWith(ipvs.ErrUnavailable)
		d.table.Edit(func(t ipvs.Table) { clear(t) })
		time.Sleep(drift.DefaultResyncInterval)
		synctest.Wait()
		d.table.FailWith(nil)
		time.Sleep(drift.DefaultResyncInterval)
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1")
	})
}

// A server that fails during a handover is not drift.
func TestTakeOver_ServerThatFailedMeanwhileIsTakenOut(t *testing.T) {
	for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
		t.Run(string(policy), func(t *testing.T) {
			onDirector(t, policy, func(_ *testing.T, d *director) {
				want := web(weights{a: 1, b: 1})
				d.checks.set(a, spec.Healthy)
				d.checks.set(b, spec.Healthy)
				d.Set(want)
				synctest.Wait()
				d.checks.set(a, spec.Unhealthy) // without a Trigger
				d.succeed(policy, want)
				d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 0", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 1")
			})
		})
	}
}

func TestSuspend_NothingIsWrittenUntilContinue(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(web(weights{a: 1}))
		synctest.Wait()
		if _, err := d.Suspend(t.Context()); err != nil {
			t.Fatal(err)
		}
		d.writes(0, func() { d.checks.set(a, spec.Healthy); d.Trigger("web"); time.Sleep(time.Minute) })
		d.writes(1, d.Continue)
	})
}
