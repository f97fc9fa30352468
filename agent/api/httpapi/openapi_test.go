package httpapi

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi/apitest"
)

// Every test with a fixture compares its responses with the document; see newFixture.
func TestOpenAPIHasEveryRoute(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var got []string
	for path, operations := range apitest.Read(t, f.handler).Paths {
		for method := range operations {
			got = append(got, strings.ToUpper(method)+" "+path)
		}
	}
	slices.Sort(got)
	want := []string{
		"DELETE /v1/anycast-addresses/{name}", "DELETE /v1/anycast-addresses/{name}/failover", "DELETE /v1/bgp-peers/{name}",
		"DELETE /v1/check-scripts/{name}", "DELETE /v1/ipvs-settings", "DELETE /v1/missed-changes", "DELETE /v1/plan-notes",
		"DELETE /v1/virtual-servers/{name}",
		"DELETE /v1/virtual-servers/{name}/real-servers",
		"DELETE /v1/virtual-servers/{name}/real-servers/{server}",
		"DELETE /v1/virtual-servers/{name}/real-servers/{server}/drain", "DELETE /v1/virtual-servers/{name}/stage",
		"DELETE /v1/vrrp-instances/{name}", "DELETE /v1/vrrp-instances/{name}/failover",
		"GET /livez", "GET /metrics", "GET /readyz", "GET /servedz", "GET /v1/accepted-tokens", "GET /v1/anycast-addresses",
		"GET /v1/anycast-addresses/{name}", "GET /v1/backup", "GET /v1/bgp-peers", "GET /v1/bgp-peers/{name}", "GET /v1/check-scripts",
		"GET /v1/check-scripts/{name}", "GET /v1/cluster", "GET /v1/connection-sync", "GET /v1/connections", "GET /v1/election", "GET /v1/events", "GET /v1/history",
		"GET /v1/ipvs-settings", "GET /v1/ipvs-table", "GET /v1/missed-changes", "GET /v1/neighbors", "GET /v1/openapi.json",
		"GET /v1/plan-notes", "GET /v1/review", "GET /v1/revocations", "GET /v1/serving",
		"GET /v1/snapshot", "GET /v1/status", "GET /v1/vip-moves",
		"GET /v1/virtual-servers",
		"GET /v1/virtual-servers/{name}", "GET /v1/virtual-servers/{name}/real-servers",
		"GET /v1/virtual-servers/{name}/real-servers/{server}",
		"GET /v1/vrrp-instances", "GET /v1/vrrp-instances/{name}", "GET /v1/witness", "GET /v1/writable",
		"POST /v1/anycast-addresses/{name}/failover", "POST /v1/anycast-addresses/{name}/rename", "POST /v1/bgp-peers/{name}/rename",
		"POST /v1/missed-changes", "POST /v1/plan-notes", "POST /v1/skipped-updates",
		"POST /v1/undo", "POST /v1/virtual-servers/{name}/real-servers/{server}/drain",
		"POST /v1/virtual-servers/{name}/real-servers/{server}/move-flows",
		"POST /v1/virtual-servers/{name}/rename",
		"POST /v1/vrrp-instances/{name}/failover", "POST /v1/vrrp-instances/{name}/rename", "POST /v1/vrrp-instances/{name}/unfence",
		"PUT /v1/anycast-addresses/{name}", "PUT /v1/bgp-peers/{name}",
		"PUT /v1/check-scripts/{name}", "PUT /v1/ipvs-settings", "PUT /v1/partners", "PUT /v1/virtual-servers/{name}",
		"PUT /v1/virtual-servers/{name}/real-servers",
		"PUT /v1/virtual-servers/{name}/real-servers/{server}", "PUT /v1/vrrp-instances/{name}",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("routes (-want +got):\n%s", diff)
	}
}

func TestOpenAPIServesConcurrentFirstRequests(t *testing.T) {
	t.Parallel()
	routes := Routes(newUnstartedFixture().config())

	var requests sync.WaitGroup
	defer requests.Wait()
	for suffix, version := range map[string]string{
		".json": `"openapi":"3.1`, ".yaml": "openapi: 3.1", "-3.0.json": `"openapi":"3.0`, "-3.0.yaml": "openapi: 3.0",
	} {
		for range 2 {
			requests.Go(func() {
				w := httptest.NewRecorder()
				routes.ServeHTTP(w, httptest.NewRequest(http.MethodGet, openAPIPath+suffix, nil))
				if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), version) {
					t.Errorf("%s: status %d, and the body lacks %s", suffix, w.Code, version)
				}
			})
		}
	}
}
