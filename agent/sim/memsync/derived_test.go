package memsync

import (
	"bytes"
	"context"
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
	webService = ipvs.AddressKey(ipvs.TCP, vip)
	webServer  = connection(1).Server
)

// deriver is a director that derives sync for a service with source NAT.
type deriver struct {
	*Host
	learner *connsync.Learner
	partner atomic.Pointer[deriver]
}

func (*deriver) Known() spec.Partners { return spec.Partners{"partner": ""} }

func (d *deriver) OpenSync(ctx context.Context, _ string) (io.ReadCloser, error) {
	partner := d.partner.Load()
	if partner == nil {
		return nil, io.ErrClosedPipe
	}

	frames, err := partner.learner.Stream()
	if err != nil {
		return nil, err
	}

	r, w := io.Pipe()
	go func() {
		for batch := frames.Next(ctx); batch != nil; batch = frames.Next(ctx) {
			_, _ = w.Write(bytes.Clone(batch)) // the context ends with the reader
		}
		_ = w.Close() // it never fails
	}()
	return r, nil
}

func startDeriver(t *testing.T, n *Network, name string) *deriver {
	master, backup := ipvs.LoopbackDaemons()
	d := &deriver{Host: n.Boot(name, Kernel{
		Settings: func() ipvs.Settings {
			return ipvs.Settings{Master: &master, Backup: &backup, Timeouts: ipvs.Timeouts{TCP: 15 * time.Minute}}
		},
		Refresh: func() time.Duration { return time.Minute },
	})}

	desired := spec.Desired{
		VirtualServers: map[string]spec.VirtualServer{"web": {
			Address: vip.Addr(), Port: int(vip.Port()), Protocol: spec.TCP, ForwardingMethod: spec.NAT,
			Follow: "web", Recommended: true, SourceNAT: &spec.SourceNAT{Address: source},
		}},
		RealServers: map[string]map[netip.AddrPort]spec.RealServer{"web": {webServer: {}}},
	}
	d.learner = connsync.New(connsync.Config{
		Host: d.Host, Partners: d, Daemons: func() (bool, string) { return true, "" },
		Gone:  func(context.Context, []spec.ServerKey, bool) []spec.ServerKey { return nil },
		Table: d.All(), Conntrack: d.Host, Changed: func() {}, Log: slog.New(slog.DiscardHandler),
		Servers:  func() connsync.Servers { return connsync.ServersOf(desired) },
		Sources:  func() connsync.Sources { return connsync.SourcesOf(desired, false) },
		Remote:   func() []netip.AddrPort { return nil },
		Prepared: func(context.Context) bool { return true },
	})
	d.learner.SetServices(desired)
	d.addServer()

	var running sync.WaitGroup
	running.Go(func() { _ = d.learner.Run(t.Context()) })
	t.Cleanup(running.Wait)
	return d
}

func (d *deriver) addServer() {
	table := ipvs.Table{webService: {Destinations: map[netip.AddrPort]ipvs.Destination{webServer: {}}}}
	d.learner.Observed([]ipvs.ServiceKey{webService}, table)
}

// remove deletes the server or its service with expire_nodest_conn.
func (d *deriver) remove(action ipvs.Action) {
	d.learner.Removing([]ipvs.Op{{Action: action, Service: webService, Server: webServer}}, true)
	d.Expire(func(*Conn) bool { return true })
}

func (d *deriver) expectTranslated(t *testing.T, when string, ports ...uint16) {
	t.Helper()
	for _, port := range ports {
		want := connection(port)
		if got, _ := d.Lookup(want.Key); got != want {
			t.Errorf("%s: %s has %+v, want %+v", when, d.name, got, want)
		}
	}
}

func TestDerivedSyncCopiesSourceNATPorts(t *testing.T) {
	const syncTime = 10 * time.Second

	synctest.Test(t, func(t *testing.T) {
		n := &Network{}
		d1 := startDeriver(t, n, "d1")
		d1.Forward(connection(1))
		time.Sleep(syncTime)

		d2 := startDeriver(t, n, "d2")
		d1.partner.Store(d2)
		d2.partner.Store(d1)
		time.Sleep(syncTime)
		d1.Forward(connection(2))
		time.Sleep(syncTime)
		d2.expectTranslated(t, "after a replay and a report", 1, 2)

		d2.remove(ipvs.DeleteDestination)
		d1.Forward(connection(3))
		time.Sleep(syncTime)
		d2.addServer()
		time.Sleep(syncTime)
		d2.expectTranslated(t, "after the server's return", 1, 2, 3)

		// A service with follow returns at a takeover, when the partner may be gone.
		d2.remove(ipvs.DeleteService)
		d1.Forward(connection(4))
		time.Sleep(syncTime)
		d1.PowerOff()
		d1.learner.SetServices(spec.Desired{})
		time.Sleep(syncTime)
		d2.addServer()
		d2.learner.AwaitRestored(t.Context())
		d2.expectTranslated(t, "after a takeover", 1, 2, 3, 4)
	})
}
