package doctor

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestLocalClientsAreOnlyAdvice(t *testing.T) {
	t.Parallel()
	vip := netip.MustParsePrefix("192.0.2.100/24")
	for _, c := range []struct {
		on      string
		accepts bool
		method  spec.ForwardingMethod
		want    string
	}{
		{"eth0", false, spec.DirectRouting, "drops responses from a local address"},
		{"lo", false, spec.DirectRouting, "drops responses from a local address"},
		{"eth0", true, spec.DirectRouting, ""},
		{"lo", true, spec.DirectRouting, "only its own server"},
		{"eth0", false, spec.NAT, ""},
	} {
		d := director()
		d.Desired.IPVSSettings = &spec.IPVSSettings{Sysctls: &spec.IPVSSysctls{AcceptLocal: &c.accepts}}
		d.Desired.VirtualServers["web"] = spec.VirtualServer{Address: vip.Addr(), ForwardingMethod: c.method}
		d.Desired.VRRPInstances = map[string]spec.VRRPInstance{"web": {Interface: "eth0", VirtualAddresses: []netip.Prefix{vip}}}
		d.Status.Facts.Interfaces = map[string]spec.NetworkInterface{c.on: {Addresses: []netip.Prefix{vip}}}
		report, got := examine(t.Context(), d, []Cause{localClients()}), ""
		for _, f := range report.Advice {
			got += f.Cause
		}
		if len(report.Findings) > 0 || (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%+v: %+v, want only that advice", c, report)
		}
	}
}
