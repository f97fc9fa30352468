package pairtest

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

var vip6, tunnelVIP = netip.MustParseAddr("2001:db8::100"), netip.MustParseAddr("192.0.2.101")

// balancer is d1 alone, with the VIPs and recommended services. Its servers route the responses of nat through it.
type balancer struct{ *fixture.Pair }

func newBalancer(t *testing.T) balancer {
	t.Helper()
	testmark.Long(t)

	b := balancer{fixture.MustPair(t, fixture.Config{IPv6: true}, vip.Addr(), vip6)}
	for i, rs := range b.Servers {
		mustRun(t, rs.Host, fmt.Sprintf(`
			ip route add 192.0.2.1 via 192.0.2.11 table 9; ip rule add from 192.0.2.%[1]d table 9
			ip route add 2001:db8::1 via 2001:db8::11 table 9; ip -6 rule add from 2001:db8::%[1]d table 9
			ip link add tunnel4 up type ipip local 192.0.2.%[1]d; ip address add %[2]s/32 dev tunnel4
			sysctl -qw net.ipv6.conf.eth0.accept_redirects=0 net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.tunnel4.rp_filter=0`, 21+i, tunnelVIP))
	}

	// The director must not choose a VIP as the source of its checks.
	mustRun(t, b.D1.Host, fmt.Sprintf(
		"ip address add %s dev eth0; ip address add %s/24 dev eth0; ip address add %s/64 dev eth0 nodad preferred_lft 0", vip, tunnelVIP, vip6))
	b.D1.MustStart(t)
	put(t, b.D1, "/v1/ipvs-settings", `{"sysctls":{"ipv6_forward":true}}`)
	return b
}

// serve adds a service with further attributes, whose servers listen on a port.
func (b balancer) serve(t *testing.T, name string, at netip.AddrPort, port uint16, attributes string) {
	t.Helper()
	path := "/v1/virtual-servers/" + name
	put(t, b.D1, path, fmt.Sprintf(`{"recommended":true,"scheduler":"wrr","address":%q,"port":%d,%s}`, at.Addr(), at.Port(), attributes))

	format := `{"servers":{"192.0.2.21:%[1]d":{},"192.0.2.22:%[1]d":{}}}`
	if at.Addr().Is6() {
		format = `{"servers":{"[2001:db8::21]:%[1]d":{},"[2001:db8::22]:%[1]d":{}}}`
	}
	put(t, b.D1, path+"/real-servers", fmt.Sprintf(format, port))
}

// await waits until rs1 has a state in some services.
func (b balancer) await(t *testing.T, what string, services []string, has func(spec.RealServerStatus) bool) {
	t.Helper()
	lab.Poll(t, 200*time.Millisecond, fmt.Sprintf("rs1 %s in %s", what, services), func() bool {
		var status spec.Status
		if err := json.Unmarshal([]byte(b.D1.MustCall(t, http.MethodGet, "/v1/status", "")), &status); err != nil {
			t.Fatal(err)
		}

		for _, name := range services {
			for address, server := range status.VirtualServers[name].RealServers {
				if strings.Contains(address, "21") && !has(server) {
					return false
				}
			}
		}
		return true
	})
}

func isInService(s spec.RealServerStatus) bool { return s.Healthy && !s.Unconfirmed && s.Weight > 0 }

func TestFailedServerIsPausedWithEveryMethod(t *testing.T) {
	// This check never removes the server during the test.
	const check = `,"health_check":{"interval":"2s","fall":100,"tcp":{}}`

	b := newBalancer(t)
	var all []string
	for name, s := range map[string]struct {
		at         netip.AddrPort
		attributes string
	}{
		"dr":     {netip.AddrPortFrom(vip.Addr(), 80), `"forwarding_method":"dr"`},
		"dr6":    {netip.AddrPortFrom(vip6, 80), `"forwarding_method":"dr"` + check},
		"tunnel": {netip.AddrPortFrom(tunnelVIP, 80), `"forwarding_method":"tunnel"`},
		"nat":    {netip.AddrPortFrom(vip.Addr(), 81), `"forwarding_method":"nat"` + check},
		"nat6":   {netip.AddrPortFrom(vip6, 81), `"forwarding_method":"nat"`},
	} {
		b.serve(t, name, s.at, 80, s.attributes)
		lab.Background(t, traffic.NewProbe(b.Client, s.at, 200*time.Millisecond).Run)
		all = append(all, name)
	}
	b.await(t, "serves", all, func(s spec.RealServerStatus) bool { return isInService(s) && s.Traffic.PerSecond.Connections >= 2 })

	if err := b.RS1.Stop(); err != nil {
		t.Fatal(err)
	}
	b.await(t, "has been paused", all, func(s spec.RealServerStatus) bool { return s.Pauses > 0 && s.Weight == 0 })
	b.await(t, "is still healthy", []string{"dr6", "nat"}, func(s spec.RealServerStatus) bool {
		return s.Healthy && strings.Contains(s.Paused, "refused") && s.Check.Failures > 0
	})

	if err := b.RS1.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	b.await(t, "serves again", all, isInService)

	mustRun(t, b.RS1.Host, fmt.Sprintf("ip address del %s/32 dev lo; ip address del %s/128 dev lo; ip address del %s/32 dev tunnel4", vip.Addr(), vip6, tunnelVIP))
	b.await(t, "lacks the VIP", []string{"dr", "dr6", "tunnel"}, func(s spec.RealServerStatus) bool { return !s.Healthy && s.Fault == spec.FaultLacksVIP })
	b.await(t, "still serves", []string{"nat", "nat6"}, isInService)
}

func TestUDPServerMustRespondFromTheVIP(t *testing.T) {
	b := newBalancer(t)
	services := map[string]netip.Addr{"dr": vip.Addr(), "dr6": vip6, "tunnel": tunnelVIP}
	listen := func(rs *lab.Host, addresses ...string) (stop func()) {
		var conns []net.PacketConn
		for _, address := range addresses {
			conns = append(conns, echoDatagrams(t, rs, address))
		}
		return func() {
			for _, conn := range conns {
				_ = conn.Close()
			}
		}
	}

	stop := listen(b.RS1.Host, "::")
	listen(b.RS2.Host, vip.Addr().String(), vip6.String(), tunnelVIP.String(), "192.0.2.22", "2001:db8::22")
	for name, address := range services {
		b.serve(t, name, netip.AddrPortFrom(address, 7), 7, fmt.Sprintf(
			`"protocol":"udp","forwarding_method":%q,"health_check":{"udp":{"send":"?","expect":"?"}}`, strings.TrimSuffix(name, "6")))
	}

	all := []string{"dr", "dr6", "tunnel"}
	b.await(t, "is out", all, func(s spec.RealServerStatus) bool { return !s.Healthy && s.Fault == spec.FaultWrongSource })

	stop()
	listen(b.RS1.Host, vip.Addr().String(), vip6.String(), tunnelVIP.String(), "192.0.2.21", "2001:db8::21")
	b.await(t, "is back", all, isInService)
}

func echoDatagrams(t *testing.T, h *lab.Host, address string) (conn net.PacketConn) {
	t.Helper()
	if err := h.Do(func() (err error) {
		conn, err = net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(netip.MustParseAddr(address), 7)))
		return err
	}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })

	go func() {
		datagram := make([]byte, 100)
		for n, from, err := conn.ReadFrom(datagram); err == nil; n, from, err = conn.ReadFrom(datagram) {
			_, _ = conn.WriteTo(datagram[:n], from) // the probe reports a missing response
		}
	}()
	return conn
}

func TestWaitingClientsOfAHostThatIsGoneAreReset(t *testing.T) {
	b := newBalancer(t)
	services := []netip.AddrPort{netip.AddrPortFrom(vip.Addr(), 80), netip.AddrPortFrom(vip6, 81)}
	b.serve(t, "dr", services[0], 80, `"forwarding_method":"dr"`)
	b.serve(t, "nat6", services[1], 80, `"forwarding_method":"nat","health_check":{"tcp":{}}`)
	b.await(t, "serves", []string{"dr", "nat6"}, isInService)
	time.Sleep(8 * time.Second) // until each of the four addresses has been solicited

	idle, err := traffic.OpenIdle(t.Context(), b.Client, services, 2)
	if err = errors.Join(err, b.RS1.Host.Isolate()); err != nil {
		t.Fatal(err)
	}

	resets := make(chan net.Addr, len(idle))
	for _, conn := range idle {
		t.Cleanup(func() { _ = conn.Close() })
		go func() {
			if _, err := conn.Read(make([]byte, 1)); errors.Is(err, syscall.ECONNRESET) {
				resets <- conn.RemoteAddr()
			}
		}()
	}

	time.Sleep(20 * time.Second)
	if len(resets) > 0 {
		t.Fatal("a pause of 20 s has reset a connection")
	}
	lab.Poll(t, time.Second, "the client of rs1 in each service is reset", func() bool { return len(resets) >= len(services) })
	if first, second := <-resets, <-resets; first.String() == second.String() || len(resets) > 0 {
		t.Errorf("a client of rs2 was reset too: %s, %s and %d more", first, second, len(resets))
	}
}
