package relay

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// director is a real engine with its relay. It is its own Partners and neighbor.Network.
type director struct {
	engine   *vrrp.Engine
	relay    *Relay
	links    *link.Memory
	mac      net.HardwareAddr
	instance spec.VRRPInstance
	partner  *director

	// faults affect what this director sends.
	faults                  atomic.Pointer[faults]
	requests, solicitations atomic.Int64
}

type faults struct {
	// delay is how long a response of the API travels.
	delay          time.Duration
	apiErr, arpErr error
	// proxyARP has another host reply instead of the partner.
	proxyARP bool
	// lossyARP drops two of three requests.
	lossyARP bool
	// cut is an interface on which the partner does not reply.
	cut string
	// dropsOwn and dropsVIP drop the handshakes to the partner's own address, and to the VIP. Only this director's port
	// explains dropsRouter.
	dropsOwn, dropsVIP, dropsRouter bool
}

var router = netip.MustParseAddr("192.0.2.254")

var errBroken = errors.New("broken")

func (d *director) Known() spec.Partners { return spec.Partners{"dead": "nowhere", "partner": "there"} }

func (d *director) Election(ctx context.Context, name string, prompt bool) (spec.Election, error) {
	if name == "dead" {
		<-ctx.Done()
		return spec.Election{}, ctx.Err()
	}

	d.requests.Add(1)
	f := d.faults.Load()
	if f.apiErr != nil {
		return spec.Election{}, f.apiErr
	}

	time.Sleep(time.Millisecond)
	if prompt {
		d.partner.relay.Prompt()
	}
	e, err := d.partner.engine.Election(ctx)
	if !goroutine.Sleep(ctx, f.delay) {
		return spec.Election{}, ctx.Err()
	}
	return e, err
}

func (d *director) Solicit(ctx context.Context, iface string, vip netip.Addr, accept func(net.HardwareAddr) bool) (bool, error) {
	f, mac := d.faults.Load(), d.partner.mac
	if f.arpErr != nil {
		return false, f.arpErr
	}
	if f.proxyARP {
		mac = net.HardwareAddr{2, 0, 0, 0, 0, 254}
	}

	lost := d.solicitations.Add(1)%3 != 0 && f.lossyARP
	if !lost && iface != f.cut && strings.Contains(d.partner.links.String(), vip.String()) && accept(mac) {
		return true, nil
	}
	<-ctx.Done()
	return false, nil
}

func (d *director) Endpoint(string) (netip.AddrPort, bool) {
	return netip.MustParseAddrPort("192.0.2.100:80"), true
}

func (d *director) Probe(ctx context.Context, _ string, to netip.AddrPort) spec.HandshakeOutcome {
	f := d.faults.Load()
	dropped := f.dropsOwn
	if vip, _ := d.Endpoint(""); to == vip {
		dropped = f.dropsVIP
	} else if to.Addr() == router {
		dropped = f.dropsRouter
	}

	switch {
	case strings.Contains(d.links.String(), to.Addr().String()):
		return spec.HandshakeUnusable
	case dropped:
		goroutine.Sleep(ctx, spec.HandshakeTimeout)
		return spec.HandshakeSilent
	}
	return spec.HandshakeAnswered
}

func (d *director) Routers(string) ([]netip.Addr, error) { return []netip.Addr{router}, nil }

func (d *director) status() spec.VRRPInstanceStatus { return d.engine.Status()["web"] }

func (d *director) apply(t *testing.T) {
	t.Helper()
	if err := d.engine.Set(map[string]spec.VRRPInstance{"web": d.instance}); err != nil {
		t.Fatal(err)
	}
}

// setVersion blocks the adverts in both directions while the versions differ. It keeps the instance's state.
func (d *director) setVersion(t *testing.T, version int) {
	t.Helper()
	d.instance.Version = version
	d.apply(t)
}

type failingScripts struct{}

func (failingScripts) Script(string) (passing, known bool) { return false, true }

func newDirector(t *testing.T, network vrrp.Network, host byte, priority int) *director {
	t.Helper()
	links, err := link.NewMemory(&link.MemoryLedger{})
	if err != nil {
		t.Fatal(err)
	}

	d := &director{links: links, mac: net.HardwareAddr{2, 0, 0, 0, 0, host}, instance: spec.VRRPInstance{
		Version: spec.VRRPv3, VirtualRouterID: 51, Interface: "eth0", Priority: priority, Preempt: true, AcceptMode: new(true),
		AdvertisementInterval: spec.Duration(time.Second), VirtualAddresses: []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24")},
	}}
	d.faults.Store(&faults{})
	links.SetOwnAddress("eth0", netip.MustParsePrefix(fmt.Sprintf("192.0.2.%d/24", host)))
	links.SetHardwareAddress("eth0", d.mac.String())

	config := vrrp.Standalone(links, network)
	config.Scripts = failingScripts{}
	config.OnDoubt = func() { d.relay.Doubt() }
	d.engine = vrrp.NewEngine(config)
	d.relay = New(Config{Engine: d.engine, Partners: d, Neighbors: d, Handshakes: d,
		Budget: neighbor.NewBudget(func(iface string) string { return iface })})
	return d
}

// onPair runs a test on a settled pair in which d1 is active. Both also know a third director that never responds.
func onPair(t *testing.T, test func(t *testing.T, d1, d2 *director)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		network := vrrp.NewMemoryNetwork()
		d1, d2 := newDirector(t, network, 11, 150), newDirector(t, network, 12, 100)
		d1.partner, d2.partner = d2, d1

		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		for _, d := range []*director{d1, d2} {
			d.apply(t)
			running.Go(func() { _ = d.engine.Run(t.Context()) })
			running.Go(func() { _ = d.relay.Run(t.Context()) })
		}

		wantHolder(t, time.Minute, d1)
		test(t, d1, d2)
	})
}

// wantHolder waits, and then expects only d to be active.
func wantHolder(t *testing.T, after time.Duration, d *director) {
	t.Helper()
	time.Sleep(after)
	synctest.Wait()

	if own, other := d.status().State, d.partner.status().State; own != spec.InstanceActive || other != spec.InstanceBackup {
		t.Fatalf("the expected holder is %s, and its partner %s", own, other)
	}
}
