package wiretest

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// Neighbors use the last announcement.
func TestWire_56_StopsAnnouncingWhenItHandsOver(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	wire := startCapture(t, n)
	d1 := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
	d2 := startDirector(t, n.Host(t, "d2", "192.0.2.12/24"))
	v := steady(150)
	v.GARP.Refresh, v.GARP.RefreshRepeat = spec.Duration(20*time.Millisecond), 1
	v.GARP.Delay = v.GARP.Refresh
	d1.set(web(v))
	has(t, d1, spec.InstanceActive)
	d2.set(web(steady(100)))
	mac := hardwareAddress(t, d1.host).String()
	own := func(f frame) bool { return f.from() == mac && garp(arpRequest, "192.0.2.100")(f) }
	mark := wire.mark()
	lab.Eventually(t, "d1 announces the address again and again", func() bool { return len(wire.since(mark, own)) > 3 })
	if a := d1.call(request{Failover: "web"}); a.Error != "" {
		t.Fatal(a.Error)
	}
	wire.awaitGARP(t, d2.host, mark, "192.0.2.100")
	resigned := false
	after := wire.since(mark, func(f frame) bool {
		resigned = resigned || advertFrom("192.0.2.11", priorityZero)(f)
		return resigned && own(f)
	})
	if len(after) > 1 { // one may have been sent at the same time
		t.Errorf("d1 announced the address %d times after it had said that it stops", len(after))
	}
}
