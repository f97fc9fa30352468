package wiretest

import (
	"net"
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func serveEcho(t *testing.T, h *lab.Host, at netip.AddrPort) {
	t.Helper()
	var conn *net.UDPConn
	must(t, h.Do(func() (err error) {
		conn, err = net.ListenUDP("udp", net.UDPAddrFromAddrPort(at))
		return err
	}))
	t.Cleanup(func() { _ = conn.Close() })

	go func() {
		for {
			_, from, err := conn.ReadFromUDPAddrPort(make([]byte, 1))
			if err != nil {
				return
			}
			_, _ = conn.WriteToUDPAddrPort([]byte("ok"), from) // the query is repeated
		}
	}()
}

// The witness has the VIP on lo, as during a drain.
func TestVisitAndTrace(t *testing.T) {
	t.Parallel()
	for _, prefix := range []string{"192.0.2.", "2001:db8::"} {
		t.Run(prefix, func(t *testing.T) {
			t.Parallel()
			network := lab.Start(t)
			holder := network.Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64")
			witness := network.Host(t, "d2", "192.0.2.12/24", "2001:db8::12/64")
			network.Host(t, "rs1", "192.0.2.21/24", "2001:db8::21/64")
			vip := netip.MustParseAddr(prefix + "100")
			must(t, holder.IP(t.Context(), "address add "+vip.String()+" dev eth0 nodad preferred_lft 0"))
			must(t, witness.IP(t.Context(), "address add "+vip.String()+" dev lo\nroute add "+prefix+"21 via "+prefix+"11"))
			_, err := holder.Output(t.Context(), "sysctl", "-w", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1",
				"net.ipv4.icmp_ratelimit=0", "net.ipv6.icmp.ratelimit=0")
			must(t, err)
			_, err = holder.Output(t.Context(), "nft", "table inet t { chain c { type filter hook input priority 0; tcp dport 80 reject; }; }")
			must(t, err)
			serveEcho(t, holder, netip.AddrPortFrom(vip, 53))
			serveEcho(t, holder, netip.AddrPortFrom(netip.IPv6Unspecified(), 54))

			var prober vipprobe.Prober
			defer prober.Close()
			visit := func(v vipprobe.Visit) (got spec.Handshakes) {
				v.Interface, v.Handshakes, v.Query = "eth0", 1, make([]byte, 301)
				v.Virtual = map[netip.Addr]bool{vip: true}
				must(t, witness.Do(func() error { got = prober.Visit(t.Context(), v); return nil }))
				return got
			}

			for port, want := range map[uint16]spec.Handshakes{
				53: {Outcome: spec.HandshakeAnswered},
				54: {Outcome: spec.HandshakeSilent, WrongSource: netip.MustParseAddr(prefix + "11")},
				55: {Outcome: spec.HandshakeRefused},
			} {
				lab.Eventually(t, "a query is "+string(want.Outcome), func() bool {
					got := visit(vipprobe.Visit{To: netip.AddrPortFrom(vip, port), UDP: true})
					return got.Outcome == want.Outcome && got.WrongSource == want.WrongSource
				})
			}

			for host, want := range map[string]vipprobe.Progress{"100": vipprobe.Arrived, "21": vipprobe.Forwarded, "99": vipprobe.Unseen} {
				lab.Eventually(t, "the trace follows a SYN to "+prefix+host, func() bool {
					var stop func() map[vipprobe.Ports]vipprobe.Progress
					must(t, holder.Do(func() error { stop = prober.Trace(); return nil }))
					got := visit(vipprobe.Visit{To: netip.AddrPortFrom(netip.MustParseAddr(prefix+host), 80)})
					return stop()[vipprobe.Ports{From: got.Client.Port(), To: 80}] == want
				})
			}
		})
	}
}
