package stocktest

import (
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
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const withSourceNAT = `"forwarding_method":"nat","source_nat":{}`

// The flood has one UDP flow from each socket to each port. An emulated kernel cannot forward enough of them to fill
// the agent's buffers, so `make bench-overload` covers memory.
const floodSockets, floodFirstPort, floodPorts = 2, 10000, 10000

// newOverloadSite returns a site with source NAT, and a function that opens an idle connection through it.
func newOverloadSite(t *testing.T) (s *site, connect func() link) {
	t.Helper()
	s = newSite(t, "")
	accepted, at := listen(t, s.remote, 7), netip.AddrPortFrom(vip, 7)
	s.serve(t, "idle", at, withSourceNAT, "198.51.100.21:7")
	s.activate(t)
	return s, func() link { return accepted.connect(t, s.Client, netip.AddrPort{}, at) }
}

func isBehind(t *testing.T, d *director.Director) bool {
	t.Helper()
	for _, w := range statusOf(t, d).WarningDetails {
		if w.Code == spec.WarningSyncBehind {
			return true
		}
	}
	return false
}

// wantRecovery checks that no connection is missing once status says so.
func (s *site) wantRecovery(t *testing.T, links []link) {
	t.Helper()
	for _, d := range s.Directors {
		lab.Poll(t, time.Second, d.Host.Name()+" has caught up", func() bool { return !isBehind(t, d) })
	}

	must(t, s.D1.Kill())
	must(t, s.D1.Host.Cut())
	eventually(t, "d2 has the VIP", func() bool {
		has, _ := s.D2.Host.Has(vip)
		return has
	})
	talk(t, "after a crash", 100, links...)
}

func TestBackupRecoversTheConnectionsThatItsSocketDropped(t *testing.T) {
	s, connect := newOverloadSite(t)

	// Fill the buffer of the stopped agent, and then any room that large messages leave.
	must(t, syscall.Kill(s.D2.PID(), syscall.SIGSTOP))
	must(t, s.Client.IP(t.Context(), "route add 224.0.0.0/4 dev eth0"))
	group, err := dial(t, s.Client, "udp", netip.AddrPort{}, netip.MustParseAddrPort("224.0.0.81:8848"))
	must(t, err)
	for _, size := range []int{60_000, 1} {
		for range 200 {
			_, err := group.Write(make([]byte, size))
			must(t, err)
		}
	}

	links := []link{connect(), connect(), connect()}
	eventually(t, "d2's kernel has the connections", func() bool { return connectionsOn(t, s.D2) == len(links) })
	must(t, syscall.Kill(s.D2.PID(), syscall.SIGCONT))

	eventually(t, "d2 reports that it is behind", func() bool { return isBehind(t, s.D2) })
	s.wantRecovery(t, links)
}

func TestFloodOfConnectionsDelaysOnlySync(t *testing.T) {
	testmark.Full(t, "TestBackupRecoversTheConnectionsThatItsSocketDropped")
	s, connect := newOverloadSite(t)

	ports := fmt.Sprintf(`,"protocol":"udp","additional_ports":["%d-%d"]`, floodFirstPort+1, floodFirstPort+floodPorts)
	s.serve(t, "flood", netip.AddrPortFrom(vip, floodFirstPort), withSourceNAT+ports, "198.51.100.22:0")
	must(t, s.D1.Host.SetSysctl("net.ipv4.vs.sync_threshold", "1 0")) // sync a flow at its first packet
	transitions := transitionsOf(t, s.D2)

	// On a large director, many cores forward and one copies. This guest has one CPU, so priorities divide it. Its virtual
	// cables would drop packets if the sender could outrun ksoftirqd.
	run(t, s.Client, "sh", "-c", "renice -20 -p $(pgrep ksoftirqd)")
	s.reniceAgents(t, 10)

	flooded := make(chan error, 1)
	go func() { flooded <- flood(s.Client) }()

	var links []link
	for ; len(flooded) == 0; time.Sleep(time.Second) {
		links = append(links, connect())
	}
	must(t, <-flooded)
	s.reniceAgents(t, 0)

	// The holder may have caught up by now. The backup cannot, because it waits for that.
	if !isBehind(t, s.D2) || !strings.Contains(s.D1.Log(), "connection sync is behind") {
		t.Errorf("the directors do not both report that sync is behind:\n%s%s", s.D1.Log(), s.D2.Log())
	}
	if now := transitionsOf(t, s.D2); now != transitions {
		t.Errorf("the backup's transitions went from\n%sto\n%s", transitions, now)
	}

	ended := time.Now()
	s.wantRecovery(t, links)
	t.Logf("%d connections from the flood survived a crash %s after it", len(links), time.Since(ended).Round(time.Second))
}

func flood(client *lab.Host) error {
	send := func() error {
		conn, err := net.ListenUDP("udp4", nil)
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close() }()

		for port := range uint16(floodPorts) {
			if _, err := conn.WriteToUDPAddrPort(nil, netip.AddrPortFrom(vip, floodFirstPort+port)); err != nil {
				return err
			}
		}
		return nil
	}

	for range floodSockets {
		if err := client.Do(send); err != nil {
			return err
		}
	}
	return nil
}

func (s *site) reniceAgents(t *testing.T, nice int) {
	t.Helper()
	for _, d := range s.Directors {
		must(t, syscall.Setpriority(syscall.PRIO_PGRP, d.PID(), nice))
	}
}

func transitionsOf(t *testing.T, d *director.Director) (counters string) {
	t.Helper()
	for line := range strings.Lines(d.MustCall(t, http.MethodGet, "/metrics", "")) {
		if strings.HasPrefix(line, "lvs_vrrp_became_active_total") {
			counters += line
		}
	}

	if counters == "" {
		t.Fatal("the metrics have no transitions")
	}
	return counters
}
