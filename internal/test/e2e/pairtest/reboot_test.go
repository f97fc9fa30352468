package pairtest

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// connectionsPerService is the number of busy connections, and of idle ones.
const connectionsPerService = 20

// syncedPair has an echo service by dr on port 7 and one by nat on port 8, for IPv4 and IPv6. d1 is preferred.
type syncedPair struct {
	*pair
	services []netip.AddrPort
}

// overAPI stands for derived sync in place of a multicast group.
const overAPI = ""

func syncSettings(group string) string {
	const sysctls = `"sysctls":{"ip_forward":true,"ipv6_forward":true}`
	if group == overAPI {
		return "{" + sysctls + "}"
	}
	return fmt.Sprintf(`{"connection_sync":{"interface":"eth0","group":%q},%s}`, group, sysctls)
}

func newSyncedPair(t *testing.T, group string) *syncedPair {
	t.Helper()
	p := &syncedPair{pair: &pair{Pair: fixture.MustPair(t, fixture.Config{IPv6: true, Readers: true}, vip.Addr(), vip6)}}
	for i, rs := range p.Servers {
		serveEcho(t, rs.Host)
		// Responses from a server's own address go through the gateway VIP.
		mustRun(t, rs.Host, fmt.Sprintf(`
			ip route add 192.0.2.1 via 192.0.2.99 table 9; ip rule add from 192.0.2.%[1]d table 9
			ip route add 2001:db8::1 via 2001:db8::99 table 9; ip -6 rule add from 2001:db8::%[1]d table 9
			sysctl -qw net.ipv6.conf.eth0.accept_redirects=0`, 21+i))
	}
	for _, address := range []netip.Addr{vip.Addr(), vip6} {
		p.services = append(p.services, netip.AddrPortFrom(address, 7), netip.AddrPortFrom(address, 8))
	}
	for priority, d := range map[int]*director.Director{150: p.D1, 100: p.D2} {
		p.boot(t, d)
		put(t, d, "/v1/ipvs-settings", syncSettings(group))
		for i, at := range p.services {
			path := fmt.Sprintf("/v1/virtual-servers/echo%d", i)
			put(t, d, path, fmt.Sprintf(`{"address":%q,"port":%d,"scheduler":"rr","forwarding_method":%q,"recommended":%t}`,
				at.Addr(), at.Port(), methodOf(at), group == overAPI))
			put(t, d, path+"/real-servers", []string{
				`{"servers":{"192.0.2.21:7":{},"192.0.2.22:7":{}}}`, `{"servers":{"[2001:db8::21]:7":{},"[2001:db8::22]:7":{}}}`}[i/2])
		}
		for name, addresses := range map[string]string{
			"web":  `"192.0.2.100/24","192.0.2.99/24"`,
			"web6": `"fe80::33/64","2001:db8::100/64","2001:db8::99/64"`,
		} {
			put(t, d, "/v1/vrrp-instances/"+name, fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,`+
				`"sync_group":"all","advertisement_interval":"500ms","virtual_addresses":[%s]}`, priority, addresses))
		}
	}
	if group == overAPI {
		introduce(t, p.Directors)
	}
	p.wantActive(t, p.D1, p.D2)
	return p
}

func methodOf(service netip.AddrPort) string {
	return map[uint16]string{7: "dr", 8: "nat"}[service.Port()]
}

func mustRun(t *testing.T, h *lab.Host, script string) string {
	t.Helper()
	output, err := h.Output(t.Context(), "sh", "-ec", script)
	if err != nil {
		t.Fatal(err)
	}
	return output
}

func (p *syncedPair) boot(t *testing.T, d *director.Director) {
	t.Helper()
	mustRun(t, d.Host, "sysctl -qw net.ipv4.conf.all.send_redirects=0 net.ipv4.conf.eth0.send_redirects=0")
	d.MustStart(t)
}

func (p *syncedPair) shutDown(t *testing.T, d *director.Director) {
	t.Helper()
	if err := d.Stop(); err != nil {
		t.Fatal(err)
	}
	if err := d.Host.Reboot(); err != nil {
		t.Fatal(err)
	}
}

// openIdle opens connections that send nothing after their handshake.
func (p *syncedPair) openIdle(t *testing.T) (all []net.Conn) {
	t.Helper()
	all, err := traffic.OpenIdle(t.Context(), p.Client, p.services, connectionsPerService)
	for _, conn := range all {
		t.Cleanup(func() { _ = conn.Close() })
	}
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func wantConnections(t *testing.T, d *director.Director, n int) {
	t.Helper()
	lab.Eventually(t, fmt.Sprintf("%s knows %d connections", d.Host.Name(), n), func() bool {
		return strings.Count(mustRun(t, d.Host, "cat /proc/net/ip_vs_conn"), "ESTABLISHED") == n
	})
}

func TestRebootingEachDirectorBreaksNoConnection(t *testing.T) {
	p := newSyncedPair(t, "224.0.0.81")
	var busy []*traffic.Connections
	for _, at := range p.services {
		c, err := traffic.Connect(t.Context(), p.Client, at, connectionsPerService)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		busy = append(busy, c)
	}
	idle := p.openIdle(t)
	wantConnections(t, p.D2, 2*len(idle))

	// d1 has to have them when it preempts, also those that it never saw.
	p.shutDown(t, p.D1)
	idle = append(idle, p.openIdle(t)...)
	total := len(idle) + len(busy)*connectionsPerService
	time.Sleep(3 * time.Second) // the kernel sends its sync buffer every 2 s
	p.boot(t, p.D1)
	p.wantActive(t, p.D1, p.D2)
	if n := strings.Count(mustRun(t, p.D1.Host, "cat /proc/net/ip_vs_conn"), "ESTABLISHED"); n != total {
		t.Errorf("d1 took over with %d of %d connections", n, total)
	}

	p.shutDown(t, p.D2)
	p.boot(t, p.D2)
	wantConnections(t, p.D2, total)
	p.shutDown(t, p.D1)

	for _, c := range busy {
		wantResponses(t, c)
	}
	for _, conn := range idle {
		if err := traffic.Echo(conn); err != nil {
			t.Fatalf("idle connection to %s: %v", conn.RemoteAddr(), err)
		}
	}
}

// The client's delay keeps several connections in their handshake at any time.
func TestPlannedHandoverBreaksNoNewConnection(t *testing.T) {
	testmark.Long(t)
	t.Run("multicast", func(t *testing.T) { testPlannedHandover(t, newSyncedPair(t, "224.0.0.81")) })
	t.Run("API", func(t *testing.T) { testPlannedHandover(t, newSyncedPair(t, overAPI)) })
}

func testPlannedHandover(t *testing.T, p *syncedPair) {
	introduce(t, p.Directors) // a partner takes over without the skew, which leaves connection sync the least time
	mustRun(t, p.Client, "tc qdisc add dev eth0 root netem delay 300ms")
	churn := traffic.StartChurn(t.Context(), p.Client, p.services, 50*time.Millisecond)
	p.D1.MustCall(t, http.MethodPost, "/v1/vrrp-instances/web/failover", "")
	p.wantActive(t, p.D2, p.D1)
	time.Sleep(9 * time.Second) // the next handover must not benefit from this one
	p.D1.MustCall(t, http.MethodDelete, "/v1/vrrp-instances/web/failover", "")
	p.wantActive(t, p.D1, p.D2)
	time.Sleep(9 * time.Second)
	p.shutDown(t, p.D1)
	if opened, failures := churn.Stop(); len(failures) > 0 || opened < 100 {
		t.Errorf("%d of %d connections failed: %v", len(failures), opened, errors.Join(failures...))
	}
	if log := p.D1.Log() + p.D2.Log(); strings.Contains(log, "a failover may break") {
		t.Error("a director could not assist")
	}
}

func TestDirectorStaysBackupWhileItsFirewallDropsSync(t *testing.T) {
	testmark.Long(t)
	p := newSyncedPair(t, "ff02::81")
	p.shutDown(t, p.D1)
	idle := p.openIdle(t)
	mustRun(t, p.D1.Host, "ip6tables-legacy -A INPUT -p udp -j DROP")
	p.boot(t, p.D1)
	lab.Eventually(t, "d1 reports the firewall", func() bool {
		_, status := call(t, p.D1, http.MethodGet, "/v1/status", "")
		return strings.Contains(status, `"sync_blocked"`) && strings.Contains(status, "not ready to preempt: this director's firewall")
	})
	if time.Sleep(3 * time.Second); holds(t, p.D1) {
		t.Error("d1 preempted")
	}
	mustRun(t, p.D1.Host, "ip6tables-legacy -F INPUT")
	p.wantActive(t, p.D1, p.D2)
	wantConnections(t, p.D1, len(idle))
}
