package wiretest

import (
	"strings"
	"syscall"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// With a graceful restart the router keeps the route while an agent is upgraded, and while one that was killed comes back.
// BFD detects an isolated director, which would otherwise take minutes.
func TestRouterKeepsTheRouteUnlessTheDirectorIsCutOff(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	r := startRouter(t, n, `
router bgp 65000
 no bgp ebgp-requires-policy
 neighbor 192.0.2.11 remote-as 65001
 neighbor 192.0.2.11 timers 100 300
 neighbor 192.0.2.11 bfd
`)
	wanted := []string{`{"peers":{"router":{"address":"192.0.2.1","remote_as":65000,"local_as":65001,
		"hold_time":"300s","bfd":{},"graceful_restart":"300s"}}}`, `{"addresses":{"web":{"addresses":["203.0.113.100"],"peers":["router"]}}}`}
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"), wanted...)
	serves := func() {
		t.Helper()
		d.awaitState("web", spec.AnycastAdvertised, "")
		r.awaitBFD("192.0.2.11")
	}
	serves()
	awaitHops(t, r.host, "192.0.2.11")
	changes := monitorRoutes(t, r.host)
	d.call(`{"suspend":true}`)
	d.end(syscall.SIGKILL)
	d.start(wanted...)
	serves()
	d.end(syscall.SIGKILL)
	d.start(wanted...)
	serves()
	if text := changes.String(); strings.Contains(text, address) {
		t.Errorf("the route changed:\n%s\n%s", text, r.frr.Log())
	}
	if log := d.log.String(); strings.Contains(log, "level=ERROR") {
		t.Error("the log has an error")
	}
	if err := d.host.Isolate(); err != nil {
		t.Fatal(err)
	}
	awaitHops(t, r.host)
}
