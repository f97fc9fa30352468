package wiretest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	workingPeer = `"address":"192.0.2.1","remote_as":65000,"local_as":65001`
	webAddress  = `{"addresses":{"web":{"addresses":["203.0.113.100"],"peers":["router"]}}}`
)

// try verifies new settings of the peer. want is a part of the rejection, or "" if they must pass.
func (d *director) try(settings, want string) {
	d.t.Helper()
	got := d.call(fmt.Sprintf(`{"try":{"router":{%s}}}`, settings))
	if (got.Rejection == "") != (want == "") || !strings.Contains(got.Rejection, want) {
		d.t.Errorf("%s: rejection = %q, want %q", settings, got.Rejection, want)
	}
	if is := got.Addresses["web"]; is.State != spec.AnycastAdvertised {
		d.t.Errorf("%s: after the trial the address is %s", settings, is.Summary())
	}
}

func TestMistakeInAPeerLeavesTheOnlyRouteInPlace(t *testing.T) {
	t.Parallel()
	for _, daemon := range []string{"FRR", "BIRD 2"} {
		for name, options := range map[string]string{"plain": `,"bfd":{"interval":"1s"}`, "graceful": `,"bfd":{"interval":"1s"},"graceful_restart":"30s"`} {
			t.Run(daemon+" "+name, func(t *testing.T) {
				if name == "graceful" {
					testmark.Long(t)
				}
				t.Parallel()
				n := lab.Start(t)
				r := n.Host(t, "router", "192.0.2.1/24")
				n.Host(t, "bystander", "192.0.2.2/24")
				startDaemon(t, r, "## Router configuration", daemon)
				peer := workingPeer + options
				d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24", "192.0.2.99/24"), `{"peers":{"router":{`+peer+`}}}`, webAddress)
				awaitHops(t, r, "192.0.2.11")
				d.awaitState("web", spec.AnycastAdvertised, "")
				changes := monitorRoutes(t, r)
				d.try(strings.Replace(peer, "65000", "65008", 1), "192.0.2.1 is in AS 65000")
				d.try(strings.Replace(peer, "65001", "65010", 1), "AS 65010: fix local_as")
				d.try(strings.Replace(peer, "192.0.2.1", "192.0.2.2", 1), "192.0.2.2 refuses TCP port 179")
				d.try(peer+`,"source_address":"192.0.2.99"`, "it needs 192.0.2.99 as a neighbor")
				if daemon == "FRR" && name == "plain" { // the kernel checks it, and it takes a timeout
					d.try(peer+`,"password":"wrong"`, "the same password")
				}
				if text := changes.String(); strings.Contains(text, address) {
					t.Errorf("the route changed:\n%s", text)
				}
			})
		}
	}
}

func TestVerifiedPeerTakesEffect(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	r := startRouter(t, n, `
router bgp 65000
 no bgp ebgp-requires-policy
 bgp minimum-holdtime 6
 neighbor 192.0.2.11 remote-as external
 neighbor 192.0.2.11 bfd
`)
	peer := workingPeer + `,"bfd":{"interval":"1s"}`
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"), `{"peers":{"router":{`+peer+`}}}`, webAddress)
	r.awaitPaths(address, "*192.0.2.11 65001")
	d.awaitState("web", spec.AnycastAdvertised, "")
	d.try(peer+`,"hold_time":"3s"`, "raise hold_time")

	d.call(`{"up":false}`)
	peer = strings.Replace(peer, "65001", "65002", 1)
	if got := d.call(`{"try":{"router":{` + peer + `}}}`); got.Rejection != "" {
		t.Fatalf("the new local AS was rejected: %s", got.Rejection)
	}
	r.awaitPaths(address, "*192.0.2.11 65002 65002 65002 65002")
	d.call(`{"up":true}`)

	d.try(peer+`,"router_id":"192.0.2.91"`, "")
	neighbor, err := r.frr.Run(t.Context(), "bgpd", "show bgp neighbors 192.0.2.11")
	if err != nil || !strings.Contains(neighbor, "remote router ID 192.0.2.91") {
		t.Errorf("the router does not see the new router ID: %v\n%s", err, neighbor)
	}
	r.awaitBFD("192.0.2.11")
}
