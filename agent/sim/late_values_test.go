package sim

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestSourcesDoNotChangeTheOutcome(t *testing.T) {
	testmark.Long(t)
	for name, text := range map[string]string{
		"a skipped update leaves nothing staged": "single/group/10: blue-green ~unknown:local.vip,0s",
		"a skipped update excuses no mistake":    "single/group/10: dead-servers ~unknown:local.vip,0s",
		"unknown weights take the last server":   "single/group/10: real_server.weight=0 ~unknown:real_server_group.web.servers,0s",
		"an unknown VIP does change":             "single/group/10: new-vip new-servers ~unknown:local.vip,2s",
		"the old instance of a VIP is late":      "pair/group/10: split-instance ~late:vrrp_instance.web,3s",
		"the new instance of a VIP is late":      "pair/group/10: split-instance ~late:vrrp_instance.api,3s",
		"the taker of a port is late":            "pair/group/10: cutover,nat ~late:virtual_server.taker,3s",
		"an unknown timeout is not omitted":      "single/group/1: check_script.timeout=100ms ~unknown:check_script.probe.timeout,0s",
		"unicast has unknown members":            "proxy/group/1: vrrp_instance.unicast=true ~unknown:vrrp_instance.web.members,0s",
		"an unknown VIP is not IPv6":             "proxy/group/1: vrrp_instance.unicast=true ~unknown:local.vip,0s",
		"an unknown probe may have its own port": "single/group/1: virtual_server.health_check.udp.port=7 ~unknown:virtual_server.web.health_check.udp,0s",
		"an unknown probe in a group is a probe": "single/group/1: real_server.health_check.http.port=8080 " +
			`~unknown:real_server_group.web.servers.("192.0.2.22:80").health_check.http,0s`,
	} {
		t.Run(name, func(t *testing.T) {
			for _, v := range expectNoViolation(t, text, 2) {
				if v.Rule != "reused source ports are served" {
					t.Errorf("a known failure hides %v", v)
				}
			}
		})
	}
}
