package wiretest

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
)

func (d *director) resetStranded(want, wantAbsent int, except ...detour.Ports) {
	d.site.Helper()
	d.site.must(d.Do(func() error {
		count, absent, err := d.kernel.ResetStranded(d.site.vips, except...)
		if err == nil && (count != want || len(absent) != wantAbsent) {
			return fmt.Errorf("%d clients were reset and %d VIPs are absent, want %d and %d", count, len(absent), want, wantAbsent)
		}
		return err
	}))
}

// openDualStack connects an IPv6 socket to the VIP of either family, as Java does.
func (s *site) openDualStack(from *director) {
	s.must(from.Do(func() error {
		fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			return err
		}
		s.Cleanup(func() { _ = unix.Close(fd) })
		return unix.Connect(fd, &unix.SockaddrInet6{Addr: s.vip.As16(), Port: 80})
	}))
}

func TestOnlyStrandedConnectionsAreReset(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		pod := s.behind(s.b.Host, "pod")
		s.serve(pod, ":8080")
		s.run(s.b.Host, fmt.Sprintf(`nft table %s nat {
			chain out { type nat hook output priority -100; tcp dport 8080 dnat to %s; };
			chain post { type nat hook postrouting priority srcnat; iifname eth1 masquerade; }; }`, s.either("ip", "ip6"), s.prefix(1, 2).Addr()))
		s.serve(s.a.Host, ":443")
		virtualServer := detour.Ports{Address: s.vip, First: 443, Last: 443}

		stranded, published := s.open(s.b.Host, 80, "a"), s.open(s.b.Host, 8080, "p")
		remote, internal := s.open(s.client, 80, "a"), s.open(s.a.Host, 80, "a")
		s.openDualStack(s.b)
		s.open(pod, 80, "a")
		s.open(s.b.Host, 443, "a")
		s.b.resetStranded(0, 1)

		s.move(s.a, s.b, virtualServer)
		local := s.dial(s.b.Host, net.Dialer{LocalAddr: &net.TCPAddr{IP: s.b.address.AsSlice()}}, netip.AddrPortFrom(s.vip, 80), "b")
		s.b.resetStranded(2, 0, virtualServer)
		if _, err := stranded.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNABORTED) {
			s.Errorf("got %v, want an aborted connection", err)
		}

		s.must(s.a.Do(func() error {
			count, err := s.a.kernel.ResetFrom([]netip.Addr{s.b.address}, s.vips, virtualServer)
			if err == nil && count != 3 {
				return fmt.Errorf("%d connections were reset, want those of the successor and its container", count)
			}
			return err
		}))
		s.a.awaitCount(4) // remote, both ends of internal, and that of the virtual server
		s.wantWorking(remote, internal, local, published)

		s.move(s.b, s.a)
		s.a.resetStranded(0, 0)
		s.wantWorking(remote, internal)
	})
}
