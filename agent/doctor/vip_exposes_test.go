package doctor

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestExposedPortsOfABalancedVIP(t *testing.T) {
	t.Parallel()
	vip := netip.MustParsePrefix("192.0.2.100/24")
	list := func() (all []netip.AddrPort, _ error) {
		for _, at := range []string{"0.0.0.0:22", "[::]:22", "0.0.0.0:80", "127.0.0.1:25", "192.0.2.11:8443", "192.0.2.100:9100"} {
			all = append(all, netip.MustParseAddrPort(at))
		}
		return all, nil
	}

	for name, test := range map[string]struct {
		change     func(*spec.VRRPInstance)
		ports, fix string
	}{
		"defaults":        {func(*spec.VRRPInstance) {}, ": 22, 9100", "accept_mode = false"},
		"a local service": {func(v *spec.VRRPInstance) { v.ServicePorts = []string{"9100"} }, ": 22", "firewall"},
		"version 2":       {func(v *spec.VRRPInstance) { v.Version = spec.VRRPv2 }, ": 22, 9100", "firewall"},
		"closed":          {change: func(v *spec.VRRPInstance) { v.AcceptMode = new(false) }},
		"not balanced":    {change: func(v *spec.VRRPInstance) { v.VirtualAddresses[0] = netip.MustParsePrefix("192.0.2.101/24") }},
	} {
		instance := spec.DefaultVRRPInstance()
		instance.Interface, instance.VirtualAddresses = "eth0", []netip.Prefix{vip}
		test.change(&instance)

		d := director()
		d.Desired.VirtualServers["web"] = spec.VirtualServer{Address: vip.Addr(), Protocol: spec.TCP, Port: 80}
		d.Desired.VRRPInstances = map[string]spec.VRRPInstance{"web": instance}
		d.firewall = func() (*survey, error) { return &survey{}, nil }

		got := examine(t.Context(), d, []Cause{vipExposes(list)}).Advice
		if test.ports == "" && len(got) == 0 {
			continue
		}
		if len(got) != 1 || test.ports == "" || !strings.HasSuffix(got[0].Cause, test.ports) || !strings.Contains(got[0].Remedy, test.fix) {
			t.Errorf("%s: got %q, want the ports %q and the fix %q", name, got, test.ports, test.fix)
		}
	}
}
