package pairtest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestFirewallThatDropsAdvertsLeavesOneHolder(t *testing.T) {
	testmark.Long(t)
	p := &pair{Pair: fixture.MustPair(t, fixture.Config{Readers: true}, vip.Addr())}
	for i, d := range p.Directors {
		other := p.Directors[1-i]
		shell(t, d.Host, "iptables-legacy -w -I INPUT -p 112 -j DROP")
		d.MustStart(t)
		d.MustCall(t, http.MethodPut, "/v1/partners", fmt.Sprintf(`{%q:%q}`, other.Host.Name(), other.Endpoint))
		put(t, d, "/v1/vrrp-instances/web", fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,
			"advertisement_interval":"500ms","virtual_addresses":[%q]}`, 150-50*i, vip))
	}

	for _, d := range p.Directors {
		lab.Eventually(t, d.Host.Name()+" reports the blocked adverts", func() bool {
			return strings.Contains(d.MustCall(t, http.MethodGet, "/metrics", ""), `lvs_vrrp_adverts_blocked{instance="web"} 1`)
		})
	}
	lab.Eventually(t, "the cluster's verdict names them", func() bool {
		return strings.Contains(p.D1.MustCall(t, http.MethodGet, "/v1/serving", ""), `"verdict":"yes","reason":"adverts_blocked"`)
	})
	p.wantActive(t, p.D1, p.D2)

	if err := p.D1.Stop(); err != nil {
		t.Fatal(err)
	}
	if !holds(t, p.D2) {
		t.Error("d1 has stopped without a successor")
	}

	p.D1.MustStart(t)
	p.wantActive(t, p.D1, p.D2)
}
