package wiretest

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The kernel returns EADDRNOTAVAIL for three different problems, and only the lack of ports is a local error.
func TestPortExhaustionIsDistinguishedFromAMissingSourceAddress(t *testing.T) {
	director, _ := pair(t)
	shell := func(script string) {
		t.Helper()
		if out, err := director.Command(t.Context(), "sh", "-ec", script).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
	expect := func(to, source, want string) {
		t.Helper()
		c := probe.ServerCheck{TCP: &spec.TCPCheck{}, Source: source}
		if probed, connected := probeFrom(t, director, longTimeout, to, c), connect(t, director, to, c); probed != want || connected != want {
			t.Errorf("to %s from %q: the prober reports %q and the connector %q, want %q", to, source, probed, connected, want)
		}
	}
	shell("echo 1024-65535 >/proc/sys/net/ipv4/ip_local_reserved_ports")
	expect("192.0.2.21:80", "", "no free local port")
	expect("192.0.2.21:80", "192.0.2.12", "no free local port")
	expect("[2001:db8::21]:80", "", "no free local port")
	expect("192.0.2.21:80", "192.0.2.13", "the source 192.0.2.13 is not an address of this director")

	shell("echo >/proc/sys/net/ipv4/ip_local_reserved_ports; ip -6 addr flush dev eth0; ip -6 addr flush dev lo; ip route replace 2001:db8::/64 dev eth0")
	expect("[2001:db8::21]:80", "", "cannot assign requested address")
}
