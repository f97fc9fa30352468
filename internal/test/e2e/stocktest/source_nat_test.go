package stocktest

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// moreClients gives the client a second address of each family, and returns all.
func (s *site) moreClients(t *testing.T) map[netip.Addr][]netip.Addr {
	t.Helper()
	must(t, s.Client.IP(t.Context(), "address add 192.0.2.3/24 dev eth0\naddress add 2001:db8::3/64 dev eth0 nodad"))
	return map[netip.Addr][]netip.Addr{
		vip:  {netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.3")},
		vip6: {netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("2001:db8::3")},
	}
}

// wantCopies waits until a director has the connections and their conntrack entries.
func wantCopies(t *testing.T, d *director.Director, n int) {
	t.Helper()
	eventually(t, fmt.Sprintf("%s knows %d connections", d.Host.Name(), n), func() bool {
		translated := 0
		for line := range strings.Lines(procFile(t, d.Host, "nf_conntrack")) {
			if strings.Contains(line, "ESTABLISHED") && !strings.Contains(line, "port=8443") {
				translated++
			}
		}
		return translated >= n && connectionsOn(t, d) >= n
	})
}

// Two clients use the same ports, so source NAT has to change half of them, which IPVS sync does not report.
func TestSourceNATSurvivesEveryMoveWhenTheServerSpeaksFirst(t *testing.T) {
	testEveryMove(t, newSite(t, ""))
}

func TestDerivedSyncKeepsSourceNATThroughEveryMove(t *testing.T) {
	s := newSiteOf(t, fixture.Config{IPv6: true, Readers: true})
	s.derivesSync = true
	testEveryMove(t, s)
}

func testEveryMove(t *testing.T, s *site) {
	accepted, clients := listen(t, s.remote, 7000, 7005), s.moreClients(t)
	nat := fmt.Sprintf(`"recommended":%t,"forwarding_method":"nat","source_nat":`, s.derivesSync)
	configure := func() {
		s.serve(t, "v4", netip.AddrPortFrom(vip, 7), nat+`{}`, "198.51.100.21:7000")
		s.serve(t, "v6", netip.AddrPortFrom(vip6, 7), nat+`{"address":"2001:db8::99"}`, "[2001:db8:1::21]:7000")
		s.serve(t, "range", netip.AddrPortFrom(vip, 7000), nat+`{"address":"192.0.2.99"},"additional_ports":["7001-7009"]`, "198.51.100.22:0")
		s.serve(t, "udp", netip.AddrPortFrom(vip, 7), nat+`{},"protocol":"udp"`, "198.51.100.21:7000")
	}
	configure()
	s.activate(t)

	var links []link
	port, changed := uint16(20000), 0
	for to, source := range map[netip.AddrPort]string{
		netip.AddrPortFrom(vip, 7): "192.0.2.100", netip.AddrPortFrom(vip6, 7): "2001:db8::99", netip.AddrPortFrom(vip, 7005): "192.0.2.99",
	} {
		for range 5 {
			port++
			for _, client := range clients[to.Addr()] {
				l := accepted.connect(t, s.Client, netip.AddrPortFrom(client, port), to)
				seen := addressOf(l.server.RemoteAddr())
				if links = append(links, l); seen.Port() != port {
					changed++
				}
				if seen.Addr().String() != source {
					t.Fatalf("the server behind %s sees %s, want %s", to, seen, source)
				}
			}
		}
	}
	if changed != len(links)/2 {
		t.Fatalf("source NAT changed %d of %d ports, want half", changed, len(links))
	}
	links = append(links, udpLink(t, s.Client, s.remote[0]))
	wantCopies(t, s.D2, len(links)-1)

	failBack := s.failOver(t, vip, vip6)
	talk(t, "after the failover", 100, links...)
	talk(t, "beyond the window that d1 remembers", 300_000, links[0], links[11], links[21])
	failBack()
	talk(t, "after the failback", 100, links...)

	must(t, s.D1.Upgrade(t.Context()))
	talk(t, "after an upgrade", 100, links...)

	must(t, s.D1.Kill())
	must(t, s.D1.Host.Reboot())
	wantActive(t, s.D2, s.D1, vip, vip6)
	talk(t, "after a crash", 100, links...)
	time.Sleep(4 * time.Second) // until the kernel's reports of that traffic have passed
	s.boot(t, s.D1)
	wantActive(t, s.D1, s.D2, vip, vip6)
	talk(t, "after a reboot, during which the connections were idle", 100, links...)

	// A reinstalled director gets connection sync first, and learns the connections before it has their services.
	must(t, s.D2.Kill())
	must(t, s.D2.Host.Reboot())
	must(t, os.Remove(filepath.Join(s.D2.StateDir(), "state.db")))
	s.boot(t, s.D2)
	if !s.derivesSync {
		s.put(t, "ipvs-settings", settings)
		eventually(t, "d2 knows the connections", func() bool { return connectionsOn(t, s.D2) == len(links)-1 })
	}
	configure()
	s.activate(t)
	s.failOver(t, vip, vip6)
	talk(t, "after a reinstallation", 100, links...)
}

// udpLink returns a UDP flow whose server is connected to the translated source.
func udpLink(t *testing.T, client, server *lab.Host) (l link) {
	t.Helper()
	var err error
	l.client, err = dial(t, client, "udp", netip.AddrPort{}, netip.AddrPortFrom(vip, 7))
	must(t, err)
	must(t, server.Do(func() error {
		local := &net.UDPAddr{Port: 7000}
		first, err := net.ListenUDP("udp4", local)
		if err != nil {
			return err
		}
		_ = first.SetDeadline(time.Now().Add(talkTimeout))
		_, _ = l.client.Write([]byte{0})
		_, source, err := first.ReadFromUDP(make([]byte, 1))
		if _ = first.Close(); err != nil {
			return err
		}
		l.server, err = net.DialUDP("udp4", local, source)
		return err
	}))
	t.Cleanup(func() { _ = l.server.Close() })
	return l
}

func TestSourceNATKeepsConnectionsThatOpenDuringAPlannedFailover(t *testing.T) {
	s := newSite(t, "")
	echo, err := traffic.ListenEcho(t.Context(), s.remote[0], netip.MustParseAddrPort("0.0.0.0:7"))
	must(t, err)
	lab.Background(t, echo.Run)
	at := netip.AddrPortFrom(vip, 7)
	s.serve(t, "echo", at, `"forwarding_method":"nat","source_nat":{}`, "198.51.100.21:7")
	s.activate(t)

	opened, moved := make(chan []net.Conn), make(chan struct{})
	go func() {
		var all []net.Conn
		for {
			select {
			case <-moved:
				opened <- all
				return
			case <-time.After(100 * time.Millisecond):
			}
			some, err := traffic.OpenIdle(t.Context(), s.Client, []netip.AddrPort{at}, 1)
			if all = append(all, some...); err != nil {
				t.Error(err)
			}
		}
	}()
	func() {
		defer close(moved)
		s.failOver(t, vip, vip6)
	}()
	all := <-opened
	wantCopies(t, s.D2, len(all)/2)
	copies := 0
	for range 3 { // a listing skips entries if others come or go while it is read
		copies = max(copies, strings.Count(procFile(t, s.D2.Host, "nf_conntrack"), " dport=7 "))
	}
	if copies < len(all) {
		t.Errorf("d2 has conntrack entries for %d of %d connections:\n%s%s", copies, len(all),
			procFile(t, s.D2.Host, "nf_conntrack"), procFile(t, s.D2.Host, "ip_vs_conn"))
	}
	for _, conn := range all {
		if err := traffic.Echo(conn); err != nil {
			t.Errorf("the connection from %s is broken: %v", conn.LocalAddr(), err)
		}
		_ = conn.Close()
	}
}

func TestStatusReportsWhatStopsSourceNAT(t *testing.T) {
	s := newSite(t, `drift_policy = "report"`)
	accepted, at := listen(t, s.remote, 7), netip.AddrPortFrom(vip, 7)
	const service = `"forwarding_method":"nat","source_nat":{}`
	s.serve(t, "echo", at, service, "198.51.100.21:7")
	s.activate(t)
	repair := func() {
		s.serve(t, "echo", at, service, "198.51.100.21:7")
		run(t, s.D1.Host, "sysctl", "-w", "net.ipv4.ip_forward=1", "net.ipv4.vs.conntrack=1")
	}
	for reason, cause := range map[string]func(){
		"another program has changed the nftables rules": func() { run(t, s.D1.Host, "nft", "flush", "ruleset") },
		"needs IP forwarding":                            func() { must(t, s.D1.Host.SetSysctl("net.ipv4.ip_forward", "0")) },
		"needs net.ipv4.vs.conntrack":                    func() { must(t, s.D1.Host.SetSysctl("net.ipv4.vs.conntrack", "0")) },
		"192.0.2.98 is not on this director": func() {
			s.serve(t, "echo", at, `"forwarding_method":"nat","source_nat":{"address":"192.0.2.98"}`, "198.51.100.21:7")
		},
	} {
		cause()
		eventually(t, "the status says: "+reason, func() bool {
			return strings.Contains(statusOf(t, s.D1).VirtualServers["echo"].NotForwarded, reason)
		})
		time.Sleep(time.Second) // the verdict may use a snapshot of this age, since another program's change causes no event
		if output, err := s.command(t, s.D1, "status", "--check"); err == nil || !strings.Contains(output+err.Error(), "not served") {
			t.Errorf("%s, and status --check returns %v:\n%s", reason, err, output)
		}
		repair()
		if output, _ := s.command(t, s.D1, "status"); !strings.Contains(output, "source NAT from 192.0.2.100") {
			t.Errorf("status omits the source address:\n%s", output)
		}
		if problem := statusOf(t, s.D1).VirtualServers["echo"].NotForwarded; problem != "" {
			t.Fatalf("after the repair: %s", problem)
		}
		talk(t, "after the repair", 1, accepted.connect(t, s.Client, netip.AddrPort{}, at))
	}
}
