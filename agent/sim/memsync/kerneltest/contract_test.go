// Package kerneltest compares the simulated sync daemons with those of a real kernel.
package kerneltest

import (
	"fmt"
	"iter"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/sim/memsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestMain(m *testing.M) { lab.Main(m, lab.NeedIPVS) }

var (
	group  = netip.MustParseAddrPort("224.0.0.81:8848")
	backup = ipvs.SyncDaemon{State: ipvs.SyncBackup, Interface: "eth0", ID: 7, Group: group.Addr(), Port: group.Port(), TTL: 1, MaxLength: 1472}
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func boot(n *memsync.Network, name string, id uint8) *memsync.Host {
	d := backup
	d.ID = id
	settings := ipvs.Settings{Master: &d, Backup: &d, Timeouts: ipvs.Timeouts{TCP: 10 * time.Hour, TCPFin: 2 * time.Hour, UDP: 5 * time.Hour}}
	return n.Boot(name, memsync.Kernel{Settings: func() ipvs.Settings { return settings }, Refresh: func() time.Duration { return time.Minute }})
}

func packet(protocol spec.Protocol, port uint16, server byte, state memsync.State) memsync.Conn {
	at := func(host byte, port uint16) netip.AddrPort {
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, host}), port)
	}
	return memsync.Conn{
		Key:    memsync.Key{Protocol: protocol, Client: at(1, port), Virtual: at(100, 80)},
		Server: at(server, 80), Method: spec.DirectRouting, State: state, Persistence: time.Hour,
	}
}

// simulate returns the messages of simulated masters, and the table that a simulated backup makes of them.
func simulate(t *testing.T) (messages [][]byte, table []string) {
	synctest.Test(t, func(t *testing.T) {
		n := &memsync.Network{}
		master, learner := boot(n, "master", backup.ID), boot(n, "backup", backup.ID)
		socket, err := learner.OpenMulticast(backup.Interface, group, 1)
		must(t, err)
		go func() {
			_ = socket.Listen(t.Context(), func(m []byte, how connsync.Arrival) {
				if how == connsync.Received {
					messages = append(messages, m)
				}
			})
		}()
		const open, closed = memsync.Established, memsync.Closed
		boot(n, "another cluster", backup.ID+1).Forward(packet(spec.TCP, 9, 21, open))
		time.Sleep(5 * time.Second)
		for _, c := range []memsync.Conn{
			packet(spec.TCP, 0, 21, open), packet(spec.TCP, 0, 22, open), // a template keeps its server
			packet(spec.TCP, 1, 21, open),
			packet(spec.TCP, 2, 21, open), packet(spec.TCP, 2, 21, closed),
			packet(spec.TCP, 3, 21, open), packet(spec.TCP, 3, 22, open), // an active record moves a connection
			packet(spec.TCP, 4, 21, open), packet(spec.TCP, 4, 22, closed), // an inactive one does not
			packet(spec.UDP, 5, 21, open),
		} {
			master.Forward(c)
		}
		time.Sleep(5 * time.Second)
		synctest.Wait()
		table = describe(learner.All())
	})
	return messages, table
}

func describe(table iter.Seq[conntable.Entry]) (lines []string) {
	for e := range table {
		e.Expires = e.Expires.Round(time.Hour)
		lines = append(lines, fmt.Sprintf("%+v", e))
	}
	slices.Sort(lines)
	return lines
}

func TestBackupDaemonsLearnTheSame(t *testing.T) {
	messages, simulated := simulate(t)
	if len(messages) != 2 || len(simulated) != 6 {
		t.Fatalf("%d messages resulted in %q", len(messages), simulated)
	}
	n := lab.Start(t)
	sender, receiver := n.Host(t, "d1", "192.0.2.11/24"), n.Host(t, "d2", "192.0.2.12/24")
	kernel := ipvs.NewKernel(ipvs.KernelConfig{Namespace: "/run/netns/" + receiver.Namespace()})
	t.Cleanup(func() { _ = kernel.Close() })
	must(t, kernel.StartDaemon(t.Context(), backup))

	var conn *net.UDPConn
	must(t, sender.Do(func() (err error) {
		conn, err = net.DialUDP("udp4", &net.UDPAddr{IP: net.IPv4(192, 0, 2, 11)}, net.UDPAddrFromAddrPort(group))
		return err
	}))
	t.Cleanup(func() { _ = conn.Close() })
	var learned []string
	for deadline := time.Now().Add(20 * time.Second); !slices.Equal(learned, simulated) && time.Now().Before(deadline); {
		for i := 0; i < len(messages) && learned == nil; i++ { // a new link may lose the first ones
			_, err := conn.Write(messages[i])
			must(t, err)
		}
		time.Sleep(200 * time.Millisecond)
		must(t, receiver.Do(func() error {
			text, err := os.ReadFile("/proc/thread-self/net/ip_vs_conn_sync")
			learned = describe(conntable.Parse(strings.NewReader(string(text))))
			return err
		}))
	}
	if diff := cmp.Diff(learned, simulated); diff != "" {
		t.Errorf("(-kernel +simulation):\n%s", diff)
	}
}
