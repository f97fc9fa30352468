package wiretest

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestMain(m *testing.M) { lab.Main(m, lab.NeedRoot) }

const routerMAC = "02:00:00:00:00:01"

// site is a director with a router.
type site struct {
	director, router *lab.Host
	links            *link.Kernel
	neighbors        *neighbor.Kernel
}

func newSite(t *testing.T, own ...string) (s site) {
	t.Helper()
	network := lab.Start(t)
	s.director = network.Host(t, "d1", own...)
	s.router = network.Host(t, "router", "192.0.2.1/24", "fe80::1/64", "2001:db8::1/64")
	must(t, s.router.IP(t.Context(), "link set eth0 address "+routerMAC))

	must(t, s.director.Do(func() (err error) {
		s.links, err = link.NewKernel(link.Ledgers{
			Addresses: &link.MemoryLedgerOf[link.ClaimedAddress]{},
			Links:     &link.MemoryLedgerOf[spec.VirtualLink]{},
			Settings:  &link.MemoryLedgerOf[link.Setting]{},
		})
		return err
	}))
	s.neighbors = neighbor.NewKernel(s.links)
	t.Cleanup(func() { _, _ = s.neighbors.Close(), s.links.Close() })
	return s
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// expect checks whether the router replies for an address.
func (s site) expect(t *testing.T, address string, want bool) {
	t.Helper()
	timeout := 300 * time.Millisecond
	if want {
		timeout = 20 * time.Second
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()

	must(t, s.director.Do(func() error {
		got, err := s.neighbors.Solicit(ctx, "eth0", netip.MustParseAddr(address), func(mac net.HardwareAddr) bool {
			return mac.String() == routerMAC
		})
		if got != want {
			t.Errorf("reply for %s: %t, want %t", address, got, want)
		}
		return err
	}))
}

func TestSolicitsAnAddressThatThisHostHasToo(t *testing.T) {
	t.Parallel()
	s := newSite(t, "192.0.2.11/24", "fe80::11/64")
	must(t, s.director.IP(t.Context(), "address add 192.0.2.1/24 dev eth0\naddress add 2001:db8::1/64 dev eth0 nodad"))

	s.expect(t, "192.0.2.1", true)
	s.expect(t, "2001:db8::1", true)
	s.expect(t, "192.0.2.11", false)
}

func TestNeighborsLearnNoVIP(t *testing.T) {
	t.Parallel()
	s := newSite(t, "198.51.100.11/24", "fe80::11/64")
	vips := []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24"), netip.MustParsePrefix("fe80::100/64")}
	must(t, s.links.Claim("eth0", vips))
	_, err := s.links.Ensure("eth0", vips)
	must(t, err)

	s.expect(t, "192.0.2.1", true)
	s.expect(t, "fe80::1", true)

	table, err := s.router.Output(t.Context(), "ip", "neighbor")
	if err != nil || strings.Contains(table, "192.0.2.100 ") || strings.Contains(table, "fe80::100 ") {
		t.Errorf("the router's neighbors: %s%v", table, err)
	}
}

func TestDroppedPacketsAreNoReply(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ family, hook, address string }{
		{"netdev", "ingress device eth0", "192.0.2.1"},
		{"arp", "input", "192.0.2.1"},
		{"inet", "input", "fe80::1"},
	} {
		t.Run(c.family, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, "192.0.2.11/24", "fe80::11/64")
			s.expect(t, c.address, true)

			rules := "table " + c.family + " t { chain c { type filter hook " + c.hook + " priority 0; policy drop; }; }"
			_, err := s.director.Output(t.Context(), "nft", rules)
			must(t, err)

			time.Sleep(50 * time.Millisecond) // the neighbor table's clock is coarse
			s.expect(t, c.address, false)
		})
	}
}

func TestRoutersOfAllTables(t *testing.T) {
	t.Parallel()
	s := newSite(t, "192.0.2.11/24", "fe80::11/64")
	must(t, s.director.IP(t.Context(), `route add 203.0.113.0/24 table 7 nexthop via 192.0.2.2 nexthop via 192.0.2.3
route add 2001:db8:7::/64 via fe80::7 dev eth0
route add ::/0 via fe80::1 dev eth0`))

	must(t, s.director.Do(func() error {
		got, err := s.neighbors.Routers("eth0")
		want := []netip.Addr{netip.MustParseAddr("fe80::1"), netip.MustParseAddr("192.0.2.2"), netip.MustParseAddr("192.0.2.3")}
		if !slices.Equal(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
		return err
	}))
}

func TestRoutersFollowTheRoutes(t *testing.T) {
	t.Parallel()
	s := newSite(t, "192.0.2.11/24")

	for _, want := range []string{"192.0.2.1", "192.0.2.2"} {
		must(t, s.director.IP(t.Context(), "route replace default via "+want))
		must(t, s.director.Do(func() error {
			for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
				if got, err := s.neighbors.Routers("eth0"); err != nil || slices.Equal(got, []netip.Addr{netip.MustParseAddr(want)}) {
					return err
				}
			}
			return errors.New("the router has not changed to " + want)
		}))
	}
}

func TestKernelResolvesFromOwnAddresses(t *testing.T) {
	t.Parallel()
	s := newSite(t, "192.0.2.11/24", "fe80::11/64")
	vips := []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24"), netip.MustParsePrefix("2001:db8::100/64")}
	must(t, s.links.Claim("eth0", vips))
	_, err := s.links.Ensure("eth0", vips)
	must(t, err)

	// The router listens, because a rejection would make it resolve the VIP.
	var listener net.PacketConn
	must(t, s.router.Do(func() (err error) {
		listener, err = net.ListenPacket("udp", "[::]:9")
		return err
	}))
	defer func() { _ = listener.Close() }()
	must(t, listener.SetDeadline(time.Now().Add(20*time.Second)))

	for _, interfaces := range []map[spec.Family][]string{{spec.IPv4: {"eth0"}, spec.IPv6: {"eth0"}}, nil} {
		must(t, s.director.Do(func() error { return s.neighbors.UseOwnSource(interfaces) }))
		must(t, s.director.IP(t.Context(), "neighbor flush all"))

		for vip, router := range map[string]string{"192.0.2.100": "192.0.2.1", "2001:db8::100": "2001:db8::1"} {
			must(t, s.director.Do(func() error {
				conn, err := net.DialUDP("udp", &net.UDPAddr{IP: net.ParseIP(vip)}, &net.UDPAddr{IP: net.ParseIP(router), Port: 9})
				if err != nil {
					return err
				}
				_, err = conn.Write([]byte{0})
				return errors.Join(err, conn.Close())
			}))
			must(t, s.director.Do(func() error {
				recent, err := s.neighbors.Recent("eth0")
				if !slices.Contains(recent, netip.MustParseAddr(router)) {
					t.Errorf("the recent neighbors %v lack %s", recent, router)
				}
				return err
			}))
			s.expect(t, router, true)

			_, _, err := listener.ReadFrom(make([]byte, 1))
			must(t, err)

			entry, err := s.router.Output(t.Context(), "ip", "neighbor", "show", vip)
			must(t, err)
			if learned := strings.Contains(entry, vip); learned != (interfaces == nil) {
				t.Errorf("with rules on %v, the router has learned %s: %t", interfaces, vip, learned)
			}
		}
	}
}
