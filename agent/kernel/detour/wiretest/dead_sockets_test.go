package wiretest

import (
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestDeadSocketsOfTheSuccessorDoNotSwallowReusedPorts(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		vip := netip.AddrPortFrom(s.vip, 80)
		from := func(port int, want string) net.Conn {
			return s.dial(s.client, net.Dialer{LocalAddr: &net.TCPAddr{Port: port}}, vip, want)
		}
		idle := s.dial(s.client, net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second}}, vip, "a")
		lost := []net.Conn{from(2000, "a"), from(2001, "a"), from(2002, "a")}
		s.move(s.a, s.b)

		s.run(s.client, "nft table inet loss { chain out { type filter hook output priority 0; tcp flags rst drop; }; }")
		for _, conn := range lost {
			s.must(conn.(*net.TCPConn).SetLinger(0))
			s.must(conn.Close())
		}
		s.run(s.client, "nft delete table inet loss")
		sending, receiving, waiting := from(2000, "b"), from(2001, "b"), from(2002, "b")

		// This client gets its response only after the move, and then sends nothing but ACKs.
		const size = 30_000
		s.run(s.client, "nft table inet loss { chain in { type filter hook input priority 0; tcp dport 2001 meta length > 100 drop; }; }")
		_, err := receiving.Write(make([]byte, size))
		s.must(err)
		s.move(s.b, s.a)
		s.run(s.client, "nft delete table inet loss")

		s.run(s.a.Host, "ss --kill --tcp dport = 2002")
		s.must(echo(sending, 1))
		_, err = io.CopyN(io.Discard, receiving, size)
		s.must(err)

		lab.Eventually(s, "the end of the closed socket's claim", func() bool {
			return !strings.Contains(s.run(s.a.Host, "nft list ruleset netdev"), ". 2002")
		})
		s.wantWorking(sending, receiving, waiting, idle)
	})
}
