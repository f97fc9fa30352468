package wiretest

import (
	"net"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func (d *director) packets() (forwarded, received uint64) {
	d.site.must(d.Do(func() (err error) { forwarded, received, err = d.kernel.Packets(drain); return err }))
	return forwarded, received
}

func TestALoopEndsAtTheHopLimitWithoutAReset(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		const hopLimit = 5

		old := s.open(s.client, 80, "a")
		raw, err := old.(*net.TCPConn).SyscallConn()
		s.must(err)
		s.must(raw.Control(func(fd uintptr) {
			if s.ipv6 {
				s.must(unix.SetsockoptInt(int(fd), unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS, hopLimit))
			} else {
				s.must(unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_TTL, hopLimit))
			}
		}))
		s.move(s.a, s.b)
		s.b.keep() // which counts the arrivals
		s.c.keep()
		s.c.forwardTo(s.b)
		s.b.forwardTo(s.c)

		_, err = old.Write([]byte("x"))
		s.must(err)
		lab.Eventually(s, "segments that b passes on twice and then drops", func() bool {
			forwarded, received := s.b.packets()
			return forwarded > 0 && 2*received == 3*forwarded
		})

		s.b.forwardTo(s.a)
		s.wantWorking(old)
	})
}
