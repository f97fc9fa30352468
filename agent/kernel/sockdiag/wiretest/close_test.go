package wiretest

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockdiag"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestMain(m *testing.M) { lab.Main(m, lab.NeedRoot) }

func TestCloseAbortsOnlyTheSelectedConnections(t *testing.T) {
	t.Parallel()
	network := lab.Start(t)
	server := network.Host(t, "d1", "192.0.2.11/24", "192.0.2.100/24", "2001:db8::100/64")
	client := network.Host(t, "client", "192.0.2.1/24", "2001:db8::1/64")

	// accept returns the server's end of a new connection.
	accept := func(family, listenOn, endpoint string) net.Conn {
		listener, err := server.Listen(t.Context(), family, listenOn)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = listener.Close() }()
		dialed, err := client.DialContext(t.Context(), "tcp", endpoint)
		if err != nil {
			t.Fatal(err)
		}
		accepted, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _, _ = dialed.Close(), accepted.Close() })
		return accepted
	}
	sessions := map[string]struct {
		conn net.Conn
		want error
	}{
		"IPv4":                   {accept("tcp4", ":5432", "192.0.2.100:5432"), syscall.ECONNABORTED},
		"IPv4 on an IPv6 socket": {accept("tcp", "[::]:5432", "192.0.2.100:5432"), syscall.ECONNABORTED},
		"IPv6":                   {accept("tcp6", ":5432", "[2001:db8::100]:5432"), syscall.ECONNABORTED},
		"another address":        {accept("tcp4", ":5432", "192.0.2.11:5432"), os.ErrDeadlineExceeded},
		"another port":           {accept("tcp4", ":22", "192.0.2.100:22"), os.ErrDeadlineExceeded},
	}

	var closed int
	err := server.Do(func() (err error) {
		closed, err = sockdiag.Close([]netip.AddrPort{netip.MustParseAddrPort("192.0.2.100:5432"), netip.MustParseAddrPort("[2001:db8::100]:5432")})
		return err
	})
	if errors.Is(err, syscall.EOPNOTSUPP) {
		testmark.Unavailable(t, "a kernel with CONFIG_INET_DIAG_DESTROY")
	}
	if err != nil || closed != 3 {
		t.Fatalf("closed %d connections, want 3: %v", closed, err)
	}

	for name, s := range sessions {
		_ = s.conn.SetReadDeadline(time.Now().Add(200 * time.Millisecond))
		if _, err := s.conn.Read(make([]byte, 1)); !errors.Is(err, s.want) {
			t.Errorf("%s: %v, want %v", name, err, s.want)
		}
	}
}
