package pairtest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestFailoverToABackupThatDoesNotListenIsUndone(t *testing.T) {
	testmark.Long(t)
	site := fixture.MustSite(t, fixture.Config{Readers: true}, 2)
	site.MustStart(t)
	introduce(t, site.Directors)
	d1, d2 := site.Directors[0], site.Directors[1]

	const instance = "/v1/vrrp-instances/web"
	reports := func(d *director.Director, text string) bool {
		return strings.Contains(d.MustCall(t, http.MethodGet, instance, ""), text)
	}
	listen := func(d *director.Director) {
		listener, err := d.Host.Listen(t.Context(), "tcp4", ":8080")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = listener.Close() })
	}

	listen(d1)
	for i, d := range site.Directors {
		put(t, d, instance, fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,"virtual_addresses":[%q],
			"service_ports":["8080"]}`, 200-100*i, vip))
	}
	lab.Eventually(t, "d2 reaches the service on d1", func() bool { return reports(d1, `"witnessed"`) })

	status, response, err := d1.Call(t.Context(), http.MethodPost, instance+"/failover", "")
	if status != http.StatusConflict || !strings.Contains(response, "192.0.2.100:8080") {
		t.Fatalf("the failover returns %d, %s, %v", status, response, err)
	}
	lab.Eventually(t, "the VIP is back", func() bool { return holds(t, d1) && !holds(t, d2) && reports(d1, `"witnessed"`) })
	if !reports(d2, `"failed_takeover"`) {
		t.Error("d2 is not demoted")
	}

	listen(d2)
	d2.MustCall(t, http.MethodDelete, instance+"/failover", "")
	if response := d1.MustCall(t, http.MethodPost, instance+"/failover", ""); !strings.Contains(response, `"phase":"confirmed"`) {
		t.Errorf("after the repair: %s", response)
	}
}
