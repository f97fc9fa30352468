package sim

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestRestrictedServicesBreakNoRule(t *testing.T) {
	testmark.Long(t)
	const restrict = "virtual_server.clients.allow=192.0.2.1/32"
	for name, text := range map[string]string{
		"moves":              "pair/servers/1: " + restrict + "; new-port; new-vip; virtual_server.clients.allow=192.0.2.0/30",
		"a move of anycast":  "anycast/group/1: " + restrict + "; new-anycast-vip",
		"a mark and reboots": "pair/group/10: " + restrict + " @reboot:1; virtual_server.firewall_mark=7; +crash:1,1s,10s",
		"the witness":        "pair/group/10: " + restrict + "; real_server.upper_threshold=1",
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, text)
			if report, _ := simulate(t, 1, model.Job{Sequence: s}); len(report.Violations) > 0 || len(report.Ran) < len(s.Steps) {
				t.Errorf("%d steps of %q ran, with the violations %v", len(report.Ran), s, report.Violations)
			}
		})
	}
}
