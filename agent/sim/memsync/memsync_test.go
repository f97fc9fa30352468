package memsync

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var (
	vip    = netip.MustParseAddrPort("192.0.2.100:80")
	source = netip.MustParseAddr("192.0.2.200")
	daemon = ipvs.SyncDaemon{Interface: "eth0", ID: 7, Group: netip.MustParseAddr("224.0.0.81"), Port: 8848, MaxLength: 1472}
)

func connection(port uint16) Conn {
	return Conn{
		Key:    Key{spec.TCP, netip.AddrPortFrom(netip.MustParseAddr("198.51.100.1"), port), vip},
		Server: netip.MustParseAddrPort("192.0.2.21:8080"), Method: spec.NAT, Source: netip.AddrPortFrom(source, port+1),
	}
}

func boot(n *Network, name string) *Host {
	return n.Boot(name, Kernel{
		Settings: func() ipvs.Settings {
			return ipvs.Settings{Master: &daemon, Backup: &daemon, Timeouts: ipvs.Timeouts{TCP: 15 * time.Minute, TCPFin: 2 * time.Minute}}
		},
		Refresh: func() time.Duration { return time.Minute },
	})
}

func startLearner(t *testing.T, h *Host) *connsync.Learner {
	servers := func(_ byte, _, server netip.AddrPort) (connsync.Destination, bool) {
		return connsync.Destination{Server: server, Method: spec.NAT}, true
	}
	l := connsync.New(connsync.Config{
		Host: h, Partners: noPartners{}, Daemons: func() (bool, string) { return true, "" },
		Gone:  func(context.Context, []spec.ServerKey, bool) []spec.ServerKey { return nil },
		Table: h.All(), Conntrack: h, Changed: func() {}, Log: slog.New(slog.DiscardHandler),
		Servers: func() connsync.Servers { return servers },
		Sources: func() connsync.Sources {
			return func(byte, netip.AddrPort, netip.AddrPort) netip.Addr { return source }
		},
		Remote:   func() []netip.AddrPort { return []netip.AddrPort{vip} },
		Prepared: func(context.Context) bool { return true },
	})
	l.Set(&spec.ConnectionSync{Interface: daemon.Interface, SyncID: int(daemon.ID), Group: daemon.Group, Port: int(daemon.Port)})
	var running sync.WaitGroup
	running.Go(func() { _ = l.Run(t.Context()) })
	t.Cleanup(running.Wait)
	return l
}

func expectAfter(t *testing.T, d time.Duration, h *Host, port uint16, want bool) {
	t.Helper()
	time.Sleep(d)
	if _, found := h.Lookup(connection(port).Key); found != want {
		t.Fatalf("%s has connection %d: %t, want %t", h.name, port, found, want)
	}
}

func TestDaemonsReportLateAndOnlyWithTraffic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &Network{}
		d1, d2 := boot(n, "d1"), boot(n, "d2")
		d1.Forward(connection(1))
		expectAfter(t, 2*time.Second, d2, 1, false)
		expectAfter(t, 2*time.Second, d2, 1, true)

		d2 = boot(n, "d2")
		d1.Forward(connection(1))
		expectAfter(t, time.Minute, d2, 1, false)
		d1.Forward(connection(1))
		expectAfter(t, 4*time.Second, d2, 1, true)

		d1.Forward(connection(2))
		d1.PowerOff()
		expectAfter(t, time.Minute, d2, 2, false)
		expectAfter(t, 14*time.Minute, d2, 1, false)
	})
}

func TestLearnerCatchesUpAfterAPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var connected atomic.Bool
		n := &Network{Reachable: func(_, _, _ string) bool { return connected.Load() }}
		d1, d2 := boot(n, "d1"), boot(n, "d2")
		d1.Forward(connection(1)) // the learner finds this one in the table
		time.Sleep(time.Minute)
		startLearner(t, d1)
		l := startLearner(t, d2)
		synctest.Wait()
		for port := uint16(2); port < 200; port++ {
			d1.Forward(connection(port))
		}
		expectAfter(t, time.Minute, d2, 2, false)
		connected.Store(true)
		time.Sleep(connsync.Discovery)
		for port := uint16(1); port < 200; port++ {
			if got, _ := d2.Lookup(connection(port).Key); got != connection(port) {
				t.Fatalf("learned %v, want %v", got, connection(port))
			}
		}
		if got := l.State(); got != (connsync.State{Learned: true}) {
			t.Errorf("state: %+v", got)
		}
	})
}

func TestLearnerReportsImmediatelyDuringAHandover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &Network{}
		d1, d2 := boot(n, "d1"), boot(n, "d2")
		l := startLearner(t, d1)
		startLearner(t, d2)
		time.Sleep(connsync.Discovery)
		done := l.AwaitMove(t.Context())
		d1.Forward(connection(1))
		expectAfter(t, time.Millisecond, d2, 1, true)
		during := d2.DropsStrays(vip)
		done()
		time.Sleep(time.Minute)
		if after := d2.DropsStrays(vip); !during || after {
			t.Errorf("strays are dropped during the handover: %t, and after it: %t", during, after)
		}
	})
}

type noPartners struct{}

func (noPartners) Known() spec.Partners { return nil }

func (noPartners) OpenSync(context.Context, string) (io.ReadCloser, error) {
	return nil, errors.ErrUnsupported
}
