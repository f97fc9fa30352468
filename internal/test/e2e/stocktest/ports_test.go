package stocktest

import (
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestAdditionalPortsShareServersAndPersistence(t *testing.T) {
	s := newSite(t, "")
	accepted := listen(t, []*lab.Host{s.RS1.Host, s.RS2.Host}, 21, 443, 30000, 30500, 31000)
	serve := func(ports string) {
		attributes := `"forwarding_method":"dr","persistence":{"timeout":"10m"},"additional_ports":` + ports
		s.serve(t, "v4", netip.AddrPortFrom(vip, 21), attributes, "192.0.2.21:0", "192.0.2.22:0")
		s.serve(t, "v6", netip.AddrPortFrom(vip6, 21), attributes, "[2001:db8::21]:0", "[2001:db8::22]:0")
	}
	serve(`["443","30000-30500"]`)
	s.activate(t)

	var links []link
	clients, servers := s.moreClients(t), map[netip.Addr]string{}
	connect := func(when string, ports ...uint16) {
		t.Helper()
		for _, address := range []netip.Addr{vip, vip6} {
			for _, port := range ports {
				for _, client := range clients[address] {
					l := accepted.connect(t, s.Client, netip.AddrPortFrom(client, 0), netip.AddrPortFrom(address, port))
					if first, known := servers[client]; known && l.host != first || addressOf(l.server.LocalAddr()).Port() != port {
						t.Errorf("%s: %s reaches %s on %s with port %d, and was with %s", when, client, l.server.LocalAddr(), l.host, port, first)
					}
					links, servers[client] = append(links, l), l.host
				}
			}
			if servers[clients[address][0]] == servers[clients[address][1]] {
				t.Errorf("%s: both clients of %s have one server", when, address)
			}
		}
	}
	connect("at first", 21, 443, 30000, 30500)
	if _, err := dial(t, s.Client, "tcp", netip.AddrPort{}, netip.AddrPortFrom(vip, 31000)); err == nil {
		t.Error("a port outside of the range is served")
	}

	serve(`["30000-31000"]`)
	connect("after an edit of the ports", 31000)
	talk(t, "after an edit of the ports", 1, links...)

	run(t, s.D1.Host, "nft", "flush", "ruleset")
	eventually(t, "the agent restores its tables", func() bool { return strings.Count(run(t, s.D1.Host, "nft", "list", "tables"), "lvs-services") == 2 })
	connect("after a flush", 30500)

	eventually(t, "d2 counts the connections for their servers", func() bool {
		var n uint64
		for _, service := range statusOf(t, s.D2).VirtualServers {
			for _, server := range service.RealServers {
				n += server.ActiveConnections
			}
		}
		return n == uint64(len(links))
	})
	if output, _ := s.command(t, s.D1, "status"); !strings.Contains(output, "also ports 30000-31000") {
		t.Errorf("status omits the ports:\n%s", output)
	}
	for name, address := range map[string]netip.Addr{"v4": vip, "v6": vip6} {
		output, err := s.command(t, s.D1, "connections", "--virtual-server", name, "--state", "template")
		if err != nil || !strings.Contains(output, netip.AddrPortFrom(address, 0).String()) {
			t.Errorf("the persistence templates of %s lack the VIP (%v):\n%s", name, err, output)
		}
	}
	failBack := s.failOver(t, vip, vip6)
	talk(t, "after a failover", 1, links...)
	clients[vip][0], clients[vip][1] = clients[vip][1], clients[vip][0] // round robin alone would swap their servers
	connect("after a failover", 30000, 21)

	failBack()
	eventually(t, "doctor finds nothing", func() bool {
		_, err := s.command(t, s.D1, "doctor")
		return err == nil
	})

	status, response, err := s.D1.Call(t.Context(), http.MethodPut, "/v1/virtual-servers/other", `{"address":"192.0.2.100","port":30001,"forwarding_method":"dr"}`)
	if err != nil || status != http.StatusConflict || !strings.Contains(response, "port 30001 of 192.0.2.100 also belongs to") {
		t.Errorf("a service within the range got %d %s (%v)", status, response, err)
	}
}
