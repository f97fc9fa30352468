package doctor

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestConfiguredSysctlIsNotAdvisedAgain(t *testing.T) {
	t.Parallel()
	for _, cause := range []Cause{forwardingOff(), udpFlowsStay()} {
		for _, c := range []struct {
			configured  bool
			reason, fix string
		}{
			{false, "", "set sysctls"},
			{true, "", "find the program that resets it"},
			{true, "read-only file system", "fix what the agent reports about its settings: read-only"},
		} {
			d := director()
			d.Desired.VirtualServers["web"] = spec.VirtualServer{Protocol: spec.UDP, ForwardingMethod: spec.NAT}
			d.Desired.IPVSSettings = &spec.IPVSSettings{Sysctls: &spec.IPVSSysctls{IPForward: &c.configured, ExpireNodestConn: &c.configured}}
			d.Status.IPVSSettings.Sysctls["net.ipv4.vs.expire_nodest_conn"] = 0
			d.Status.IPVSSettings.Reason = c.reason

			found, err := cause.warnings(t.Context(), d)
			if err != nil || len(found) != 1 || !strings.HasPrefix(found[0].Fix, c.fix) || strings.Contains(found[0].Message, "drift") != c.configured {
				t.Errorf("%s with %+v: %v, %v", cause.Name, c, found, err)
			}
		}
	}
}
