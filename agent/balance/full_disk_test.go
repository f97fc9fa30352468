package balance

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A full disk that prevents recording one service does not block other changes.
func TestFullDisk_NoServiceWaits(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Healthy)
		want := web(weights{a: 1, b: 1})
		d.Set(want)
		d.sync()

		d.ledger.setFull(true)
		want = want.Clone()
		more := want.VirtualServers["web"]
		more.Port = 81
		want.VirtualServers["more"] = more
		d.SetDesired(want, "more")
		if err := d.SyncServices(t.Context(), "more"); err != nil {
			t.Error(err)
		}
		d.checks.set(a, spec.Unhealthy)
		d.Trigger("web")
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 0", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 1",
			"-A -t 192.0.2.100:81 -s wrr")
		time.Sleep(10 * drift.DefaultResyncInterval)
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Unhealthy)
		d.Trigger("web")
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 0",
			"-A -t 192.0.2.100:81 -s wrr")
		if status, _, _ := d.Status(t.Context()); status["web"].State != spec.ServiceUp {
			t.Errorf("web is %s", status["web"].State)
		}

		d.ledger.setFull(false)
		time.Sleep(drift.DefaultResyncInterval)
		d.wantsLedger("tcp/192.0.2.100:80", "tcp/192.0.2.100:81")
	})
}

// The disk can fill up between the stored change and its ledger entry.
func TestFullDisk_ServiceMovesToItsNewEndpoint(t *testing.T) {
	onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
		onPort := func(port int) spec.Desired {
			return with(plain(weights{a: 1}), func(v *spec.VirtualServer) { v.Port = port })
		}
		d.moveTo(onPort(80))

		d.ledger.setFull(true)
		d.moveTo(onPort(81))
		d.wants(tableOf("192.0.2.100:81")...)
		d.moveTo(onPort(82))
		d.wants(tableOf("192.0.2.100:82")...)

		d.ledger.setFull(false)
		time.Sleep(drift.DefaultResyncInterval)
		d.wants(tableOf("192.0.2.100:82")...)
		d.wantsLedger("tcp/192.0.2.100:82")
	})
}

func (d *director) wantsLedger(services ...string) {
	d.t.Helper()
	synctest.Wait()

	entries, err := d.ledger.Entries()
	if got, want := fmt.Sprint(entries), fmt.Sprint(services); err != nil || got != want {
		d.t.Errorf("the ledger has %s (%v), want %s", got, err, want)
	}
}

func TestFullDisk_DeletedServiceIsForgottenWhenThereIsRoom(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1}))
		d.sync()
		d.ledger.setFull(true)
		d.Set(spec.Desired{})
		d.sync()
		d.wants()
		if log := d.log.String(); !strings.Contains(log, "its records in the state file are not") || strings.Contains(log, "cannot update the IPVS table") {
			t.Errorf("the log is\n%s", log)
		}
		d.ledger.setFull(false)
		time.Sleep(drift.DefaultResyncInterval)
		d.wants()
		if len(d.ledger.disk) != 0 {
			t.Errorf("ledger is %q, want nothing", d.ledger.disk)
		}
	})
}
