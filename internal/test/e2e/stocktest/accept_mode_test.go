package stocktest

import (
	"fmt"
	"net/http"
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
)

func TestAcceptModeClosesOnlyThePortsWithoutAVirtualServer(t *testing.T) {
	s := newSiteOf(t, fixture.Config{IPv6: true, Readers: true})
	ssh, remote, local := netip.AddrPortFrom(vip, 22), netip.AddrPortFrom(vip, 81), netip.AddrPortFrom(vip, 82)
	accepted := listen(t, []*lab.Host{s.D1.Host, s.D2.Host, s.RS1.Host}, 22, 81, 82)
	s.serve(t, "remote", remote, `"forwarding_method":"dr"`, "192.0.2.21:81")
	s.serve(t, "local", local, `"forwarding_method":"dr"`, "192.0.2.11:82")

	setAcceptMode := func(accepts bool) {
		for i, d := range s.Directors {
			d.MustCall(t, http.MethodPut, "/v1/vrrp-instances/web", fmt.Sprintf(
				`{"virtual_router_id":51,"interface":"eth0","priority":%d,"virtual_addresses":["192.0.2.100/24"],"accept_mode":%t}`, 150-50*i, accepts))
		}
	}
	connect := func(to netip.AddrPort) link { return accepted.connect(t, s.Client, netip.AddrPort{}, to) }
	wantClosed := func(to netip.AddrPort) {
		t.Helper()
		if _, err := dial(t, s.Client, "tcp", netip.AddrPort{}, to); err == nil {
			t.Fatalf("%s is open", to)
		}
	}

	setAcceptMode(true)
	wantActive(t, s.D1, s.D2, vip)
	connect(ssh)
	links := []link{connect(remote), connect(local)}

	setAcceptMode(false)
	wantClosed(ssh)
	talk(t, "after the change", 100_000, append(links, connect(remote), connect(local))...)

	// The filter follows the virtual servers.
	s.serve(t, "ssh", ssh, `"forwarding_method":"dr","drain_timeout":"0s"`, "192.0.2.11:22")
	talk(t, "with a new virtual server", 100, connect(ssh))
	s.D1.MustCall(t, http.MethodDelete, "/v1/virtual-servers/ssh?cascade=true", "")
	wantClosed(ssh)
}
