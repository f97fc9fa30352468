package balance

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A full disk that prevents recording one service does not block other changes.
func TestFullDisk_OnlyNewServicesWait(t *testing.T) {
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
		err := d.SyncServices(t.Context(), "more")
		if of, ok := errors.AsType[*spec.ObjectError](err); !ok || of.Name != "more" || !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("error is %v, want one about more that is %v", err, syscall.ENOSPC)
		}
		d.checks.set(a, spec.Unhealthy)
		d.Trigger("web")
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 0", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 1")
		time.Sleep(10 * drift.DefaultResyncInterval)
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Unhealthy)
		d.Trigger("web")
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 0")
		status, _, _ := d.Status(t.Context())
		if more, web := status["more"], status["web"]; more.State != spec.ServiceDegraded || !strings.Contains(more.Reason, "no space left") || web.State != spec.ServiceUp {
			t.Errorf("more is %s (%s), web is %s", more.State, more.Reason, web.State)
		}

		d.ledger.setFull(false)
		time.Sleep(drift.DefaultResyncInterval)
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 0",
			"-A -t 192.0.2.100:81 -s wrr")
	})
}

func TestFullDisk_DeletedServiceIsForgottenWhenThereIsRoom(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1}))
		d.sync()
		d.ledger.setFull(true)
		d.Set(spec.Desired{})
		d.sync()
		d.wants()
		if log := d.log.String(); !strings.Contains(log, "could not be deleted from the state file") || strings.Contains(log, "cannot update the IPVS table") {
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
