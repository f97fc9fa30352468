package pairtest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestAnotherHostWithTheVIPIsReported(t *testing.T) {
	testmark.Long(t)
	const path, mac = "/v1/vrrp-instances/web", "02:00:00:00:00:99"

	// The real servers have 192.0.2.100, and are no strangers.
	const instance = `{"virtual_router_id":51,"interface":"eth0","advertisement_interval":"100ms",
		"virtual_addresses":["192.0.2.100/24","192.0.2.101/24"],"excluded_addresses":[{"address":"2001:db8::101/64"}]}`
	p := fixture.MustPair(t, fixture.Config{}, vip.Addr())
	shell(t, p.D1.Host, "ip address replace fe80::11/64 dev eth0 nodad")
	shell(t, p.D2.Host, "ip link set eth0 address "+mac+" && ip address replace fe80::12/64 dev eth0 nodad && "+
		"ip address add 192.0.2.101/24 dev eth0 && ip address add 2001:db8::101/64 dev eth0 nodad")
	p.D1.MustStart(t)

	namesStranger := func(response string) bool {
		return strings.Contains(response, mac) && strings.Contains(response, "has 192.0.2.101") &&
			strings.Contains(response, "has 2001:db8::101") && !strings.Contains(response, "has 192.0.2.100")
	}
	lab.Eventually(t, "a dry run warns", func() bool {
		return namesStranger(p.D1.MustCall(t, http.MethodPut, path+"?dry_run=true", instance))
	})

	put(t, p.D1, path, instance)
	lab.Eventually(t, "the status warns", func() bool { return namesStranger(p.D1.MustCall(t, http.MethodGet, "/v1/status", "")) })
}
