package reach

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var (
	gateway = netip.MustParseAddr("192.0.2.1")
	client  = netip.MustParseAddr("192.0.2.50")
	vip     = netip.MustParsePrefix("192.0.2.100/24")
)

// pair is two directors on eth0. The first one is active. mu guards the fields of both.
type pair struct {
	mu   sync.Mutex
	a, b *director
	// separateAPI means that the API uses another network.
	separateAPI bool
	loss        float64
	random      *rand.Rand
	began       time.Time
}

// director implements everything that its Watcher uses.
type director struct {
	pair    *pair
	watcher *Watcher
	other   *director
	address netip.Addr
	state   spec.InstanceState
	since   time.Time

	stored          []KnownRouter
	routers, recent []netip.Addr
	// routerReplies is nil while the router always does.
	routerReplies     func() bool
	sendOnly, stopped bool
	// dropsAdverts makes sendOnly a port that passes nothing.
	dropsAdverts bool
	broken       error
	downLink     string

	deaf            map[string]string
	probes, queries int
	announcements   int
	sent            []time.Time
	// moved is set once the Watcher has reported anything that would move a VIP.
	moved bool
}

func never() bool { return false }

// onPair runs a test in a fake clock, after the directors have run for a while. prepare may be nil.
func onPair(t *testing.T, prepare func(*pair), test func(*testing.T, *pair)) {
	synctest.Test(t, func(t *testing.T) {
		p := &pair{random: rand.New(rand.NewPCG(1, 2)), began: time.Now()}
		p.a = p.newDirector("a", "b", "192.0.2.11", spec.InstanceActive)
		p.b = p.newDirector("b", "a", "192.0.2.12", spec.InstanceBackup)
		p.a.other, p.b.other = p.b, p.a
		if prepare != nil {
			prepare(p)
		}

		ctx, cancel := context.WithCancel(t.Context())
		defer time.Sleep(time.Minute)
		defer cancel()
		for _, d := range []*director{p.a, p.b} {
			go func() { _ = d.watcher.Run(ctx) }()
		}

		p.mu.Lock()
		defer p.mu.Unlock()
		p.pass(20 * time.Second)
		test(t, p)
	})
}

// pass lets the directors run. A test holds mu at all other times.
func (p *pair) pass(d time.Duration) {
	p.mu.Unlock()
	time.Sleep(d)
	p.mu.Lock()
}

func (p *pair) newDirector(name, partner, address string, state spec.InstanceState) *director {
	d := &director{pair: p, address: netip.MustParseAddr(address), state: state, routers: []netip.Addr{gateway}}
	d.watcher = New(Config{
		Name: name, Engine: d, Links: d, Ledger: d, Neighbors: d, Ask: d.ask, Log: slog.New(slog.DiscardHandler),
		Budget:   neighbor.NewBudget(func(string) string { return "eth0" }),
		Partners: func() spec.Partners { return spec.Partners{partner: "https://" + d.other.address.String()} },
		Interfaces: func() (map[string]spec.NetworkInterface, error) {
			return map[string]spec.NetworkInterface{"eth0": {Addresses: []netip.Prefix{vip}}}, nil
		},
		Recent: func(string) ([]netip.Addr, error) {
			defer d.lock()()
			return d.recent, nil
		},
		Unresolved:   func(string) int { return 0 },
		UseOwnSource: func(map[spec.Family][]string) error { return nil },
		OnRound:      func() {},
		Changed: func() {
			defer d.lock()()
			d.moved = d.moved || d.network().ReachedBy != ""
		},
	})
	d.configure(spec.YieldOnNetwork)
	return d
}

func (d *director) configure(yieldOn ...string) {
	d.watcher.SetInstances(map[string]spec.VRRPInstance{"web": {Interface: "eth0", VirtualAddresses: []netip.Prefix{vip}, YieldOn: yieldOn}})
}

func (d *director) network() spec.NetworkState { return d.watcher.State("web") }

func (d *director) Entries() ([]KnownRouter, error) {
	defer d.lock()()
	return d.stored, nil
}

func (d *director) Record(routers ...KnownRouter) error {
	defer d.lock()()
	d.stored = append(d.stored, routers...)
	return nil
}

func (d *director) lock() (unlock func()) {
	d.pair.mu.Lock()
	return d.pair.mu.Unlock
}

func (d *director) ask(ctx context.Context, _ string) (*spec.Neighborhood, bool) {
	unlock := d.lock()
	d.queries++
	oneWay := d.sendOnly || d.other.sendOnly
	connected := d.pair.separateAPI || !oneWay
	readable := connected && !d.other.stopped
	unlock()

	if !readable {
		<-ctx.Done()
		return nil, false
	}
	n, err := d.other.watcher.Neighborhood(ctx)
	return &n, err == nil
}

func (d *director) Solicit(ctx context.Context, _ string, address netip.Addr, _ func(net.HardwareAddr) bool) (bool, error) {
	if replied, err := d.request(address); replied || err != nil {
		return replied && ctx.Err() == nil, err
	}
	<-ctx.Done()
	return false, nil
}

func (d *director) request(address netip.Addr) (replied bool, _ error) {
	defer d.lock()()
	d.probes++
	d.sent = append(d.sent, time.Now())

	switch {
	case d.broken != nil, d.sendOnly, d.pair.random.Float64() < d.pair.loss:
		return false, d.broken
	case address == gateway:
		return d.routerReplies == nil || d.routerReplies(), nil
	case address == d.other.address:
		return !d.other.sendOnly && !d.other.stopped, nil
	case address == vip.Addr():
		return d.other.state == spec.InstanceActive, nil
	}
	return address == client, nil
}

func (d *director) Routers(string) ([]netip.Addr, error) {
	defer d.lock()()
	return d.routers, nil
}

func (d *director) States() map[string]spec.InstanceState {
	defer d.lock()()
	return map[string]spec.InstanceState{"web": d.state}
}

func (d *director) InstanceStatus(string) (s spec.VRRPInstanceStatus, _ bool) {
	defer d.lock()()
	if !d.sendOnly && !d.other.dropsAdverts && d.other.state == spec.InstanceActive && len(d.other.deaf) == 0 {
		s.AdvertsReceived = uint64(time.Since(d.pair.began) / time.Second)
	}
	s.State, s.Since = d.state, d.since
	return s, true
}

func (d *director) SetDeaf(instances map[string]string) {
	defer d.lock()()
	d.deaf = instances
	d.moved = d.moved || len(instances) > 0
}

func (d *director) Reconnected(string) {
	defer d.lock()()
	d.announcements++
}

func (d *director) Carrier(iface string) (int, error) {
	defer d.lock()()
	if iface == d.downLink {
		return 1, syscall.ENETDOWN
	}
	return 1, nil
}

func (d *director) Source(string, spec.Family) (int, netip.Addr, error) { return 1, d.address, nil }
