package wiretest

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestWire_56_FailoverLosesNoPacketsAndLasts(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d1, d2 := pair(t, n)
	a := d1.call(request{Failover: "web"})
	// When the call returns, the other director has the address, and this one does not.
	if got := a.Status["web"]; a.Error != "" || got.State != spec.InstanceBackup || !got.Failover ||
		got.ActiveRouter != "192.0.2.12" {
		t.Errorf("answered %q, %+v", a.Error, got)
	}
	if carries(t, d1.host, virtual) {
		t.Error("d1 has the address still")
	}
	roles(t, d2, d1)
	received := d1.status().AdvertsReceived
	lab.Eventually(t, "d1 heard enough adverts to take over", func() bool { return d1.status().AdvertsReceived > received+8 })
	roles(t, d2, d1)
	d2.kill()
	lab.Eventually(t, "d1 replaces d2", func() bool { return d1.is(spec.InstanceActive) })
	if a := d1.call(
		request{Failover: "web"},
	); a.Error != "no router took over" || a.Status["web"].State != spec.InstanceActive ||
		!carries(t, d1.host, virtual) {
		t.Errorf("answered %q, %+v", a.Error, a.Status["web"])
	}
}

func TestKeepalived_77_AFailoverGoesToKeepalivedAndComesBack(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	peer := n.Host(t, "peer", "192.0.2.12/24")
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
	v := instance(200)
	v.ChecksumCompatibility = spec.ChecksumRFC5798
	d.set(web(v))
	lab.Eventually(t, "it is active", func() bool { return d.is(spec.InstanceActive) })
	k := startKeepalived(t, peer, 100)
	awaitLog(t, k, "Entering BACKUP STATE")
	var a response
	lab.Eventually(t, "keepalived takes over, which a busy machine may hold up for too long", func() bool {
		a = d.call(request{Failover: "web"})
		return a.Error == ""
	})
	if got := a.Status["web"]; got.State != spec.InstanceBackup || got.ActiveRouter != "192.0.2.12" {
		t.Fatalf("answered %+v", got)
	}
	lab.Eventually(
		t,
		"keepalived has the address",
		func() bool { return carries(t, peer, virtual) && d.is(spec.InstanceBackup) },
	)
	if err := k.Stop(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "it took over from one that stopped", func() bool { return d.is(spec.InstanceActive) })
}
