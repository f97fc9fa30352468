package daemon

import (
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestEventsDescribeAcceptedAndRejectedChanges(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		before := a.sys.Events.Status().Revision
		a.accepts(putServer(oldA, weight(5)), putServer(oldC))
		a.request(http.MethodPost, write{path: serverPath(oldC) + "/drain"}, unverified)
		a.accepts(deleteServer(oldB))
		a.send(putService(checkPath("/typo?key=secret")))
		a.send(putService(quorum(9)))
		for range 3 { // clients retry this one
			a.send(putService(usingNAT))
		}
		var got []string
		events, _, _ := a.sys.Events.Read(before)
		for _, e := range events {
			if (e.Type == spec.EventSpecChanged || e.Type == spec.EventChangeRejected) && !e.IsBookkeeping() {
				got = append(got, e.Text())
			}
		}
		const rejected, stops = "virtual server web: rejected a change ", `: virtual server "web" would stop serving: `
		want := []string{
			"real server web/192.0.2.21:80: changed (weight: 1 -> 5)",
			"real server web/192.0.2.23:80: created",
			"real server web/192.0.2.23:80: drained",
			"real server web/192.0.2.22:80: deleted",
			rejected + `(health_check.http.path: "/v1" -> "/typo?(hidden)")` + stops + "real server 192.0.2.21:80 fails the health check: " +
				"status 404. The current check passes, so review health_check.http.path",
			rejected + "(quorum.weight: 1 -> 9)" + stops + "the healthy primary servers would have weight 5, and the quorum needs 9",
			rejected + `(forwarding_method: "dr" -> "nat")` + stops + "nat needs IP forwarding, which is off, or will be after a " +
				"reboot. Set sysctls.ip_forward = true in lvs_ipvs_settings, in an earlier apply or with depends_on",
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("events (-want +got):\n%s", diff)
		}
	})
}
