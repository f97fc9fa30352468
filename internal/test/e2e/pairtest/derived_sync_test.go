package pairtest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// kernelDelay is how long the master daemon may keep a record.
const kernelDelay = 3 * time.Second

// openConnections are busy and idle ones to each service of a syncedPair.
type openConnections struct {
	busy map[netip.AddrPort]*traffic.Connections
	idle []net.Conn
}

func (p *syncedPair) open(t *testing.T) openConnections {
	t.Helper()
	all := openConnections{busy: map[netip.AddrPort]*traffic.Connections{}}
	for _, at := range p.services {
		c, err := traffic.Connect(t.Context(), p.Client, at, connectionsPerService)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		all.busy[at] = c
	}
	all.idle = p.openIdle(t)
	return all
}

// wantSurvivors also closes the connections, since an idle one has been used then.
func (c openConnections) wantSurvivors(t *testing.T) {
	t.Helper()
	for _, busy := range c.busy {
		wantResponses(t, busy)
		busy.Close()
	}
	for _, conn := range c.idle {
		if err := traffic.Echo(conn); err != nil {
			t.Fatalf("idle connection to %s: %v", conn.RemoteAddr(), err)
		}
		_ = conn.Close()
	}
}

func (p *syncedPair) failOver(t *testing.T) {
	t.Helper()
	p.D1.MustCall(t, http.MethodPost, "/v1/vrrp-instances/web/failover", "")
	p.wantActive(t, p.D2, p.D1)
}

func (p *syncedPair) failBack(t *testing.T) {
	t.Helper()
	p.D1.MustCall(t, http.MethodDelete, "/v1/vrrp-instances/web/failover", "")
	p.wantActive(t, p.D1, p.D2)
}

// crash takes the active director off the network once its kernel has reported the open connections.
func (p *syncedPair) crash(t *testing.T) {
	t.Helper()
	time.Sleep(kernelDelay + time.Second)
	if err := errors.Join(p.D1.Kill(), p.D1.Host.Reboot()); err != nil {
		t.Fatal(err)
	}
	p.wantActive(t, p.D2, p.D1)
}

func (p *syncedPair) bringBack(t *testing.T) {
	t.Helper()
	p.boot(t, p.D1)
	p.wantActive(t, p.D1, p.D2)
}

func (p *syncedPair) setSync(t *testing.T, group string) {
	t.Helper()
	put(t, p.D2, "/v1/ipvs-settings", syncSettings(group))
	put(t, p.D1, "/v1/ipvs-settings", syncSettings(group))
}

// Each event gets new connections, and ends with d1 active again.
func TestDerivedSyncKeepsConnections(t *testing.T) {
	testmark.Long(t)
	p := newSyncedPair(t, overAPI)
	wantNoDatagram := watchForDatagrams(t, p.D2.Host)

	for _, event := range []struct {
		name   string
		happen func(*testing.T)
	}{
		{"failover", func(t *testing.T) { p.failOver(t); p.failBack(t) }},
		{"restart", func(t *testing.T) {
			if err := p.D1.Stop(); err != nil {
				t.Fatal(err)
			}
			p.wantActive(t, p.D2, p.D1)
			p.bringBack(t)
		}},
		{"reboot", func(t *testing.T) { p.shutDown(t, p.D1); p.bringBack(t) }},
		{"crash", func(t *testing.T) { p.crash(t); p.bringBack(t) }},
		{"upgrade", func(t *testing.T) { upgrade(t, p.D2); upgrade(t, p.D1); p.crash(t); p.bringBack(t) }},
	} {
		passed := t.Run(event.name, func(t *testing.T) {
			open := p.open(t)
			event.happen(t)
			open.wantSurvivors(t)
		})
		if !passed {
			return
		}
	}
	wantNoDatagram()

	t.Run("configured sync is added and removed", func(t *testing.T) {
		open := p.open(t)
		p.setSync(t, "224.0.0.81")
		p.failOver(t)
		meanwhile := p.open(t)
		p.setSync(t, overAPI)
		p.failBack(t)

		open.wantSurvivors(t)
		meanwhile.wantSurvivors(t)
	})
}

// watchForDatagrams returns a function that fails if a host's interface has seen UDP, which the kernel's sync would use.
func watchForDatagrams(t *testing.T, h *lab.Host) (wantNone func()) {
	t.Helper()
	var frames, datagrams atomic.Int64
	stop, err := traffic.Capture(h, unix.ETH_P_ALL, func(_ time.Time, frame []byte) {
		frames.Add(1)
		protocolAt := map[uint16]int{unix.ETH_P_IP: 23, unix.ETH_P_IPV6: 20}[binary.BigEndian.Uint16(frame[12:])]
		if protocolAt != 0 && frame[protocolAt] == unix.IPPROTO_UDP {
			datagrams.Add(1)
		}
	})
	if err != nil {
		t.Fatal(err)
	}

	return func() {
		t.Helper()
		err := stop()
		t.Logf("%d of %d frames on %s were UDP", datagrams.Load(), frames.Load(), h.Name())
		if err != nil || frames.Load() == 0 || datagrams.Load() > 0 {
			t.Errorf("want frames, and no UDP among them: %v", err)
		}
	}
}

func TestBackupKeepsItsCopiesThroughAFailureOfItsOwnCheck(t *testing.T) {
	testmark.Long(t)
	for name, settings := range map[string]string{
		"API":       `{"sysctls":{"expire_nodest_conn":true}}`,
		"multicast": `{"connection_sync":{"interface":"eth0"},"sysctls":{"expire_nodest_conn":true}}`,
	} {
		t.Run(name, func(t *testing.T) {
			p := newCheckedPair(t, settings)
			idle := p.openIdle(t)
			wantConnections(t, p.D2, len(idle))
			onOther := p.connectionsToSecondServer(t)

			mustRun(t, p.D2.Host, "ip route add unreachable 192.0.2.21")
			wantConnections(t, p.D2, onOther)
			mustRun(t, p.D2.Host, "ip route del unreachable 192.0.2.21")
			wantConnections(t, p.D2, len(idle))

			// The active director ends the connections of a server that fails there too, so those must not return.
			for _, command := range []string{"ip route add unreachable 192.0.2.21", "ip route del unreachable 192.0.2.21"} {
				for _, d := range p.Directors {
					mustRun(t, d.Host, command)
					lab.Eventually(t, "the table follows the check", func() bool {
						return strings.Contains(table(t, d), "192.0.2.21") == strings.Contains(command, "del")
					})
				}
			}
			time.Sleep(time.Second)
			wantConnections(t, p.D2, onOther)
		})
	}
}

// connectionsToSecondServer may not be half of all, because a probe of the witness also takes a turn of the scheduler.
func (p *syncedPair) connectionsToSecondServer(t *testing.T) int {
	t.Helper()
	entries := mustRun(t, p.D1.Host, "cat /proc/net/ip_vs_conn")
	first, second := strings.Count(entries, "C0000215 0007 ESTABLISHED"), strings.Count(entries, "C0000216 0007 ESTABLISHED")
	if first == 0 || second == 0 {
		t.Fatalf("a server has no connections:\n%s", entries)
	}
	return second
}

const checkedService = `{"address":"192.0.2.100","port":7,"scheduler":"rr","forwarding_method":"dr",
	"recommended":true,"on_failure":"remove","health_check":{"interval":"500ms","timeout":"400ms","fall":3,"tcp":{}}}`

// newCheckedPair has one service by dr, whose servers leave the table when their check fails.
func newCheckedPair(t *testing.T, settings string) *syncedPair {
	t.Helper()
	p := &syncedPair{
		pair:     &pair{Pair: fixture.MustPair(t, fixture.Config{Readers: true}, vip.Addr())},
		services: []netip.AddrPort{netip.AddrPortFrom(vip.Addr(), 7)},
	}
	for _, rs := range p.Servers {
		serveEcho(t, rs.Host)
	}

	for priority, d := range map[int]*director.Director{150: p.D1, 100: p.D2} {
		p.boot(t, d)
		put(t, d, "/v1/ipvs-settings", settings)
		put(t, d, "/v1/virtual-servers/echo", checkedService)
		put(t, d, "/v1/virtual-servers/echo/real-servers", `{"servers":{"192.0.2.21:7":{},"192.0.2.22:7":{}}}`)
		put(t, d, "/v1/vrrp-instances/web", fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,"virtual_addresses":[%q]}`, priority, vip))
	}
	introduce(t, p.Directors)
	p.wantActive(t, p.D1, p.D2)
	return p
}

// The kernel's master daemon sends from the first address that it finds, which is on the loopback interface if that has one.
func TestDerivedSyncOutlivesTheAddressOfItsDaemon(t *testing.T) {
	testmark.Long(t)
	p := newCheckedPair(t, `{"connection_sync":{"interface":"eth0"}}`)
	mustRun(t, p.D1.Host, "ip address add 198.51.100.1/32 dev lo")
	for _, d := range p.Directors {
		put(t, d, "/v1/ipvs-settings", `{}`)
	}
	first := p.openIdle(t)
	wantConnections(t, p.D2, len(first))

	mustRun(t, p.D1.Host, "ip address del 198.51.100.1/32 dev lo")
	second := p.openIdle(t)
	put(t, p.D1, "/v1/ipvs-settings", `{}`) // in place of the periodic comparison
	wantConnections(t, p.D2, len(first)+len(second))

	third := p.openIdle(t)
	wantConnections(t, p.D2, len(first)+len(second)+len(third))
}

func TestClientsOfAServerThatDiesWithTheActiveDirectorAreReset(t *testing.T) {
	testmark.Long(t)
	p := newCheckedPair(t, `{}`)
	for _, d := range p.Directors {
		put(t, d, "/v1/virtual-servers/echo", strings.Replace(checkedService, `"remove"`, `"quiesce"`, 1))
	}
	idle := p.openIdle(t)
	wantConnections(t, p.D2, len(idle))
	onOther := p.connectionsToSecondServer(t)

	if err := p.Servers[0].Host.Cut(); err != nil {
		t.Fatal(err)
	}
	p.crash(t)
	wantConnections(t, p.D2, onOther)
	lab.Eventually(t, "the closed connections have expired", func() bool {
		return !strings.Contains(mustRun(t, p.D2.Host, "cat /proc/net/ip_vs_conn"), "CLOSE")
	})

	reset := 0
	for _, conn := range idle {
		if err := traffic.Echo(conn); errors.Is(err, syscall.ECONNRESET) {
			reset++
		} else if err != nil {
			t.Fatal(err)
		}
	}
	if reset != len(idle)-onOther {
		t.Errorf("%d of %d connections were reset, want those of one server", reset, len(idle))
	}
}

func TestDerivedSyncLeavesNoDaemonBehind(t *testing.T) {
	testmark.Long(t)
	p := newCheckedPair(t, `{}`)
	if daemons := mustRun(t, p.D2.Host, "ipvsadm -L --daemon"); !strings.Contains(daemons, "mcast=lo") {
		t.Fatalf("the daemons are %q", daemons)
	}

	if err := p.D2.Stop(); err != nil {
		t.Fatal(err)
	}
	if left := mustRun(t, p.D2.Host, "ipvsadm -L --daemon; cat /proc/sys/net/ipv4/vs/sync_refresh_period"); left != "0\n" {
		t.Errorf("the agent has left %q", left)
	}
}
