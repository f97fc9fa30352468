package pairtest

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// introduce makes the directors partners of each other.
func introduce(t *testing.T, directors []*director.Director) {
	t.Helper()
	for _, d := range directors {
		var partners []string
		for _, other := range directors {
			if other != d {
				partners = append(partners, fmt.Sprintf("%q:%q", other.Host.Name(), other.Endpoint))
			}
		}
		d.MustCall(t, http.MethodPut, "/v1/partners", "{"+strings.Join(partners, ",")+"}")
	}
}

// The timers alone would elect d2, whose priority is higher than d3's although its service fails.
func TestOnlyTheWorkingBackupSucceedsAStoppedAgent(t *testing.T) {
	testmark.Long(t)
	site := fixture.MustSite(t, fixture.Config{Readers: true}, 3)
	site.MustStart(t)
	introduce(t, site.Directors)
	d1, d2, d3 := site.Directors[0], site.Directors[1], site.Directors[2]

	for i, d := range site.Directors {
		// The agent's API stands in for the local service.
		service := netip.MustParseAddrPort(strings.TrimPrefix(d.Endpoint, "https://"))
		port := service.Port()
		if d == d2 {
			port++
		}

		put(t, d, "/v1/check-scripts/proxy", fmt.Sprintf(`{"tcp":{"address":%q,"port":%d},"interval":"1m"}`, service.Addr(), port))
		put(t, d, "/v1/vrrp-instances/web", fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,"virtual_addresses":[%q],
			"track_scripts":{"proxy":{"weight":-1,"proves_service":true}},"yield_on":["service"]}`, []int{200, 20, 10}[i], vip))
	}

	lab.Eventually(t, "both backups follow d1", func() bool {
		const path, follows = "/v1/vrrp-instances/web", `"active_router":"192.0.2.11"`
		return strings.Contains(d2.MustCall(t, http.MethodGet, path, ""), follows) &&
			strings.Contains(d3.MustCall(t, http.MethodGet, path, ""), follows)
	})

	if err := d1.Stop(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "d3 holds the VIP", func() bool { return holds(t, d3) })

	if status := d2.MustCall(t, http.MethodGet, "/v1/status", ""); !strings.Contains(status, `"became_active":0`) {
		t.Errorf("d2 was active too: %s", status)
	}
}
