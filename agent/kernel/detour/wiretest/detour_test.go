package wiretest

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestConnectionsFinishBehindAStatefulFirewall(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		for _, d := range []*director{s.a, s.b} {
			s.must(d.SetSysctl("net.ipv4.conf.all.rp_filter", "1"))
			s.run(d.Host, `nft table inet wall {
				chain forward { type filter hook forward priority 0; policy drop; };
				chain input { type filter hook input priority 0; policy drop;
					meta l4proto icmpv6 accept; ct state established accept; tcp flags syn accept; }; }`)
		}
		s.serve(s.a.Host, ":81")
		closing, waiting, bound := s.open(s.client, 80, "a"), s.open(s.client, 80, "a"), s.open(s.client, 81, "a")

		s.move(s.a, s.b)
		s.wantWorking(closing, waiting, bound)
		fresh := s.open(s.client, 80, "b")
		s.a.awaitCount(3)

		var forwarded, received uint64
		s.must(s.b.Do(func() (err error) { forwarded, _, err = s.b.kernel.Packets(drain); return err }))
		s.must(s.a.Do(func() (err error) { _, received, err = s.a.kernel.Packets(drain); return err }))
		if forwarded == 0 || received == 0 {
			s.Errorf("%d packets were forwarded, and %d received", forwarded, received)
		}

		// Operators and the firewall check list the rules.
		s.Log(s.run(s.a.Host, "nft list ruleset arp"), s.run(s.b.Host, "nft list ruleset netdev"))
		s.run(s.b.Host, "nft --json list ruleset")

		internal := s.open(s.a.Host, 80, "a")
		s.must(closing.Close())
		s.a.awaitCount(2)
		s.must(internal.(*net.TCPConn).SetLinger(0))
		s.must(internal.Close())

		s.a.reset(2)
		s.wantReset(waiting, 0)
		s.wantReset(bound, 0)
		for _, d := range []*director{s.a, s.b} {
			d.finish()
			d.wantClean()
		}
		s.wantWorking(fresh)
	})
}

func TestNeighborsResolveAKeptVIPOnlyWhileItIsHeld(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		resolves := func() bool {
			s.run(s.client, "ip neighbor flush dev eth0")
			return s.client.Do(func() error {
				conn, err := net.DialTimeout("tcp", netip.AddrPortFrom(s.vip, 80).String(), patience/100)
				if err != nil {
					return err
				}
				return conn.Close()
			}) == nil
		}

		// Keep is not repeated, so only the kernel's events can tell that the VIP has moved.
		s.must(s.a.Do(func() error { return s.a.kernel.Keep(drain, s.vips) }))
		lab.Eventually(s, "a response", resolves)
		s.run(s.a.Host, "ip address del dev eth0 "+s.hostPrefix().String())
		lab.Eventually(s, "silence", func() bool { return !resolves() })
		s.must(s.a.AddAddress(s.hostPrefix()))
		lab.Eventually(s, "a response after the return", resolves)
		if !s.a.hasCopy() {
			s.Error("ARP followed the VIP only when the copy expired")
		}
	})
}

func TestFurtherMovesDuringADrain(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		vip := netip.AddrPortFrom(s.vip, 80)
		fixedPort := net.Dialer{LocalAddr: &net.TCPAddr{Port: 2000}}

		onA := s.open(s.client, 80, "a")
		s.move(s.a, s.b)
		onB, ended := s.open(s.client, 80, "b"), s.dial(s.client, fixedPort, vip, "b")
		s.must(ended.(*net.TCPConn).SetLinger(0))
		s.must(ended.Close())

		s.move(s.b, s.c)
		onC := s.dial(s.client, fixedPort, vip, "c")
		s.wantWorking(onA, onB, onC)

		s.move(s.c, s.b)
		s.c.forwardTo(s.a)
		s.wantWorking(onA, onB, onC, s.open(s.client, 80, "b"))

		s.move(s.b, s.a)
		s.wantWorking(onA, onB, onC, s.open(s.client, 80, "a"))
	})
}

func TestTheSuccessorKeepsVirtualServersAndOutgoingConnections(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		s.serve(s.a.Host, ":443")
		old, virtual := s.open(s.client, 80, "a"), s.open(s.client, 443, "a")
		s.move(s.a, s.b, detour.Ports{Address: s.vip, First: 443, Last: 443})

		fromVIP := net.Dialer{LocalAddr: &net.TCPAddr{IP: s.vip.AsSlice()}}
		s.wantWorking(old, s.dial(s.b.Host, fromVIP, netip.AddrPortFrom(s.c.address, 80), "c"))
		s.wantReset(virtual, 1) // by the successor, which has no IPVS here
	})
}

func TestARealServerKeepsItsConnections(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		s.serve(s.a.Host, ":443")
		old, balanced := s.open(s.client, 80, "a"), s.open(s.client, 443, "a")
		virtualServer := detour.Ports{Address: s.vip, First: 443, Last: 443}

		s.a.keep()
		s.a.awaitCount(1, virtualServer)
		s.a.reset(1, virtualServer)
		s.wantReset(old, 0)
		s.wantWorking(balanced)
	})
}

func TestAFullSetSparesNewConnections(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		s.b.kernel.Capacity = 2
		s.move(s.a, s.b)
		for range 4 {
			s.wantWorking(s.open(s.client, 80, "b"))
		}
		if err := s.b.update(func() {}); !errors.Is(err, detour.ErrFull) {
			s.Errorf("got %v, want ErrFull", err)
		}
	})
}

func TestVirtualMAC(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		s.run(s.a.Host, "ip address del dev eth0 "+s.hostPrefix().String())
		for _, d := range []*director{s.a, s.b} {
			s.must(d.SetSysctl("net.ipv4.conf.eth0.arp_ignore", "1"))
			s.must(d.SetSysctl("net.ipv4.conf.eth0.arp_announce", "2"))
			s.run(d.Host, "ip link add vrrp link eth0 address 00:00:5e:00:01:33 type macvlan mode private")
		}
		takeOver := func(d *director) {
			s.run(d.Host, "ip link set vrrp up")
			s.run(d.Host, "ip address add dev vrrp "+s.hostPrefix().String()+s.either("", " nodad"))
			s.run(s.client, "ip neighbor flush dev eth0")
		}

		takeOver(s.a)
		old := s.open(s.client, 80, "a")
		s.a.keep()
		s.b.forwardTo(s.a)
		s.run(s.a.Host, "ip link set vrrp down")
		takeOver(s.b)
		s.wantWorking(old, s.open(s.client, 80, "b"))
	})
}

func TestBothDirectorsDiscoverThePathMTU(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		remote := s.behind(s.client, "remote")
		s.must(s.a.AddDefaultRoute(s.prefix(0, 1).Addr()))
		s.must(s.b.AddDefaultRoute(s.prefix(0, 1).Addr()))
		s.run(s.client, fmt.Sprintf("ip route add %s dev eth1 mtu lock 1300", s.prefix(1, 2).Addr()))

		old := s.open(remote, 80, "a")
		s.move(s.a, s.b)
		s.wantWorking(old, s.open(remote, 80, "b"))
		if route := s.run(s.a.Host, "ip route get "+s.prefix(1, 2).Addr().String()); !strings.Contains(route, "mtu 1300") {
			s.Errorf("the former holder has not learned the MTU: %s", route)
		}
	})
}

func TestPublishedPorts(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		s.serve(s.behind(s.a.Host, "pod"), ":8080")
		s.run(s.a.Host, fmt.Sprintf("nft table %s nat { chain in { type nat hook prerouting priority dstnat; tcp dport 8080 dnat to %s; }; }",
			s.either("ip", "ip6"), s.prefix(1, 2).Addr()))
		closing, staying := s.open(s.client, 8080, "p"), s.open(s.client, 8080, "p")

		s.move(s.a, s.b)
		s.wantWorking(closing, staying)
		s.a.awaitCount(2)
		s.must(closing.Close())
		s.a.awaitCount(1)

		s.move(s.b, s.a)
		s.wantWorking(staying)
		s.a.reset(1)
	})
}

func TestADrainSurvivesAHandoverAndAFlushButNotItsAgents(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		old := s.open(s.client, 80, "a")
		s.move(s.a, s.b)
		fresh := s.open(s.client, 80, "b")

		for _, d := range []*director{s.a, s.b} {
			s.must(d.update(d.kernel.Close))
			s.must(d.Do(d.kernel.Sweep))
			s.wantWorking(old, fresh)
		}

		idle := s.open(s.client, 80, "b")
		s.must(s.a.update(func() { s.run(s.a.Host, "nft flush ruleset") }))
		s.run(s.client, "ip link set eth0 arp off") // a late ACK would be reset while the rules are missing
		s.must(s.b.update(func() {
			s.run(s.b.Host, "nft flush ruleset")
			lab.Eventually(s, "notice of the flush before a renewal", s.b.flushed.Load)
		}))
		s.run(s.client, "ip link set eth0 arp on")
		s.wantWorking(old, fresh, idle)
		if !s.b.interrupted.Load() {
			s.Error("the successor does not report the flush")
		}

		s.b.kill()
		lab.Eventually(s, "the end of the forwarding", func() bool { return echo(old, 1) != nil })
		s.wantWorking(fresh, s.open(s.client, 80, "b"))

		s.a.kill()
		for _, d := range []*director{s.a, s.b} {
			s.must(d.Do(d.kernel.Sweep))
			d.wantClean()
		}
	})
}

func TestOnlyTheCopyOfAVIPExpires(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		s.run(s.b.Host, "ip address add dev lo "+s.hostPrefix().String())
		s.b.keep()
		s.b.finish()
		s.must(s.b.Do(s.b.kernel.Sweep))

		s.a.keep()
		for d, want := range map[*director]bool{s.a: false, s.b: true} {
			s.must(d.Do(func() error {
				facts, err := link.InterfaceFacts()
				if got := slices.Contains(facts["lo"].Addresses, s.hostPrefix()); got != want {
					s.Errorf("the VIP is among the loopback addresses of %s: %t, want %t", d.Name(), got, want)
				}
				return err
			}))
		}

		s.a.kill()
		lab.Eventually(s, "the copy's expiry", func() bool { return !s.a.hasCopy() })
		if !s.b.hasCopy() {
			s.Error("a real server's own address is gone")
		}
	})
}
