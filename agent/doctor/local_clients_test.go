package doctor

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestLocalClientsAreAdviceAndNoFinding(t *testing.T) {
	t.Parallel()
	secondary := "drops responses from a local address"
	if accepts, _ := interfaceSetting("lvs-test0", "accept_local"); accepts != 0 {
		secondary = "" // this host already follows the advice
	}
	for _, c := range []struct {
		vip    string
		method spec.ForwardingMethod
		want   string
	}{
		{"192.0.2.100/24", spec.DirectRouting, secondary},
		{"192.0.2.100/32", spec.DirectRouting, "from that same address"},
		{"192.0.2.100/24", spec.NAT, ""},
	} {
		d, vip := director(), netip.MustParsePrefix(c.vip)
		d.Desired.VirtualServers["web"] = spec.VirtualServer{Address: vip.Addr(), ForwardingMethod: c.method}
		d.Desired.VRRPInstances = map[string]spec.VRRPInstance{"web": {Interface: "lvs-test0", VirtualAddresses: []netip.Prefix{vip}}}
		d.Status.Facts.Interfaces = map[string]spec.NetworkInterface{"lvs-test0": {Addresses: []netip.Prefix{netip.MustParsePrefix("192.0.2.11/24"), vip}}}
		report, got := examine(t.Context(), d, []Cause{localClients()}), ""
		for _, f := range report.Advice {
			got += f.Cause
		}
		if len(report.Findings) > 0 || (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s with %s: %+v, want only the advice %q", c.vip, c.method, report, c.want)
		}
	}
}
