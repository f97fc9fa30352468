package pairtest

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// A client whose query was acknowledged sends nothing more, so expiring its connection on the director is not enough.
func TestWaitingClientsOfAFencedServerAreReset(t *testing.T) {
	p := newPair(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, d := t.Context(), p.D1
	for host, addresses := range map[*lab.Host][]string{
		d.Host:     {"192.0.2.100/24", "2001:db8:5::100/64", "2001:db8:6::11/64", "10.5.0.11/24"},
		p.Client:   {"2001:db8:5::1/64"},
		p.RS1.Host: {"2001:db8:5::21/64", "2001:db8:6::21/64"},
		p.RS2.Host: {"10.5.0.22/24"},
	} {
		for _, address := range lab.Prefixes(t, addresses) {
			must(host.AddAddress(address))
		}
	}
	must(p.RS1.Host.RealServerDR(netip.MustParseAddr("2001:db8:5::100")))
	must(p.RS2.Host.IP(ctx, "route add 192.0.2.0/25 via 10.5.0.11"))
	_, err := p.Client.Output(ctx, "iptables-legacy", "-A", "INPUT", "-m", "conntrack", "--ctstate", "INVALID", "-j", "DROP")
	must(err)
	for _, server := range []*lab.Host{p.RS1.Host, p.RS2.Host} {
		silent, err := server.Listen(ctx, "tcp", "[::]:5432") // the kernel acknowledges queries, and nothing responds
		must(err)
		t.Cleanup(func() { _ = silent.Close() })
	}
	put(t, d, "/v1/ipvs-settings", `{"sysctls":{"expire_nodest_conn":true,"ip_forward":true}}`)

	waiting := map[string]net.Conn{}
	for name, s := range map[string]struct{ method, vip, port, server string }{
		"dr":   {"dr", "192.0.2.100", "5432", "192.0.2.21:5432"},
		"ipv6": {"dr", "2001:db8:5::100", "5432", "[2001:db8:6::21]:5432"},
		"nat":  {"nat", "192.0.2.100", "5433", "10.5.0.22:5432"},
	} {
		put(t, d, "/v1/virtual-servers/"+name, fmt.Sprintf(`{"address":%q,"port":%s,"forwarding_method":%q,"on_failure":"remove",
			"drain_timeout":"0s","health_check":{"interval":"1s","timeout":"900ms","fall":2,"tcp":{}}}`, s.vip, s.port, s.method))
		put(t, d, "/v1/virtual-servers/"+name+"/real-servers/"+s.server, `{}`)
		lab.Eventually(t, name+" has its server", func() bool { return strings.Contains(table(t, d), "-r "+s.server) })
		conn, err := p.Client.DialContext(ctx, "tcp", net.JoinHostPort(s.vip, s.port))
		must(err)
		t.Cleanup(func() { _ = conn.Close() })
		must(conn.(*net.TCPConn).SetKeepAlive(false))
		_, err = io.WriteString(conn, "SELECT")
		must(err)
		lab.Eventually(t, "the query is acknowledged", func() bool { return unacknowledged(t, conn.(*net.TCPConn)) == 0 })
		waiting[name] = conn
	}

	must(errors.Join(p.RS1.Host.Cut(), p.RS2.Host.Cut()))
	cut := time.Now()
	for name, conn := range waiting {
		must(conn.SetReadDeadline(cut.Add(40 * time.Second)))
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("%s: got %v, want a reset", name, err)
		}
		t.Logf("%s: waited %s", name, time.Since(cut))
	}
}

func unacknowledged(t *testing.T, conn *net.TCPConn) (bytes int) {
	t.Helper()
	raw, err := conn.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	if failed := raw.Control(func(fd uintptr) { bytes, err = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ) }); failed != nil || err != nil {
		t.Fatal(failed, err)
	}
	return bytes
}
