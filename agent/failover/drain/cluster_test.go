package drain

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const openConnections = 5

var vip = netip.MustParsePrefix("192.0.2.100/24")

// cluster is three directors with one instance. mu guards the fields of all of them.
type cluster struct {
	*testing.T
	mu       sync.Mutex
	a, b, c  *director
	name     string
	web      spec.VRRPInstance
	holder   *director
	running  spec.Desired
	balanced []conntable.Entry
}

// director is a Coordinator with a fake kernel and ledger.
type director struct {
	*Coordinator
	cluster *cluster
	name    string
	source  netip.Addr
	kill    func()

	failure                    Failure
	returnPriority             int
	priority                   uint8
	unreadable, hasNoInstances bool
	forwardErr, keepErr        error
	flushed                    func()

	hasVIP                   bool
	keptUntil, forwardsUntil time.Time
	to                       []netip.Addr
	// notified counts the connections that were reset while the VIP was local.
	open, notified       int
	forwarded, received  uint64
	uncounted, spared    []detour.Ports
	reads, announcements int
	records              []Record

	// clients has the sources of some of the open connections.
	clients                  []netip.Addr
	strandedResets, preloads int
}

// run starts a cluster in which a has held the VIP for a while.
func run(t *testing.T, timeout time.Duration, test func(*cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{T: t, name: "web"}
		c.web = spec.VRRPInstance{Interface: "eth0", VirtualRouterID: 51, VirtualAddresses: []netip.Prefix{vip}, DrainTimeout: new(spec.Duration(timeout))}
		for i, d := range []**director{&c.a, &c.b, &c.c} {
			*d = &director{cluster: c, name: "abc"[i : i+1], source: netip.MustParseAddr(fmt.Sprint("192.0.2.", 11+i))}
		}
		for _, d := range c.all() {
			d.start()
		}

		c.a.acquire(netip.Addr{})
		sleep(time.Minute)
		test(c)
	})
}

func sleep(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (c *cluster) all() []*director { return []*director{c.a, c.b, c.c} }

func (c *cluster) with(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (c *cluster) instances() map[string]spec.VRRPInstance {
	return map[string]spec.VRRPInstance{c.name: c.web}
}

func (c *cluster) apply(change func()) {
	c.with(change)
	for _, d := range c.all() {
		d.SetInstances(c.instances())
	}
}

func (c *cluster) move(to *director) {
	from := c.holder
	to.acquire(from.source)
	sleep(10 * time.Millisecond)
	from.leave(to.source)
}

func (c *cluster) read(ctx context.Context, name string) (e spec.Election, err error) {
	d := c.all()[name[0]-'a']

	c.mu.Lock()
	d.reads++
	unreadable, hasNoInstances, coordinator := d.unreadable, d.hasNoInstances, d.Coordinator
	c.mu.Unlock()

	switch {
	case unreadable:
		<-ctx.Done()
		return e, ctx.Err()
	case hasNoInstances:
		return e, nil
	}

	e, err = d.election(ctx)
	coordinator.Complete(e)
	return e, err
}

// wantPath checks which directors may accept a packet, in the order in which it visits them.
func (c *cluster) wantPath(want string) {
	c.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()

	path := ""
	for d := c.holder; d != nil && len(path) < 6; d = d.next() {
		if d.isLocal() {
			path += d.name
		} else {
			path += "-"
		}
	}
	if path != want {
		c.Errorf("packets take the path %q, want %q", path, want)
	}
}

// wantIdle checks that nothing is left in a kernel or ledger, and that no partner is read.
func (c *cluster) wantIdle() {
	c.Helper()
	sleep(10 * time.Second)
	c.with(func() { c.a.reads, c.b.reads, c.c.reads = 0, 0, 0 })
	sleep(time.Minute)

	for _, d := range c.all() {
		if d.to != nil || !d.keptUntil.IsZero() || len(d.records) > 0 || d.reads > 0 {
			c.Errorf("%s is not idle: %+v", d.name, *d)
		}
	}
}

func (d *director) start() {
	c := d.cluster
	partners := spec.Partners{"a": "a", "b": "b", "c": "c"}
	delete(partners, d.name)

	coordinator := New(Config{
		Kernel: d, Ledger: d, Own: d.election, Read: c.read, Log: slog.New(slog.DiscardHandler),
		Partners:   func() spec.Partners { return partners },
		Addresses:  func() []netip.Addr { return []netip.Addr{netip.MustParseAddr("2001:db8::" + d.name)} },
		Publish:    func(...spec.Event) {},
		Reannounce: func(string) { c.with(func() { d.announcements++ }) },
		Balanced:   d.cluster.connectionTable,
		Running: func() (running spec.Desired) {
			c.with(func() { running = c.running })
			return running
		},
		ReturnPriority: func(string) (priority int) {
			d.cluster.with(func() { priority = d.returnPriority })
			return priority
		},
		Failure: func(string) (f Failure) {
			c.with(func() { f = d.failure })
			return f
		},
	})
	coordinator.SetInstances(c.instances())
	coordinator.Resume()
	c.with(func() { d.Coordinator, d.unreadable = coordinator, false })

	ctx, cancel := context.WithCancel(c.Context())
	go func() { _ = coordinator.Run(ctx) }()
	d.kill = func() {
		cancel()
		c.with(func() { d.unreadable = true })
	}
}

func (d *director) acquire(from netip.Addr) {
	d.cluster.with(func() { d.cluster.holder = d })
	d.Acquiring([]Move{{Router: idOf(d.cluster.web), Peer: from}})
	d.cluster.with(func() { d.hasVIP, d.open = true, openConnections })
}

func (d *director) leave(to netip.Addr) {
	d.Releasing(Move{Router: idOf(d.cluster.web), Peer: to})
	d.cluster.with(func() { d.hasVIP = false })
}

func (d *director) election(context.Context) (spec.Election, error) {
	c := d.cluster
	c.mu.Lock()
	defer c.mu.Unlock()

	s := spec.ElectionState{State: spec.InstanceBackup, Priority: d.priority, Source: d.source, VIPs: []spec.ElectionVIP{{Address: vip.Addr()}}}
	if c.holder != nil {
		s.LastActive = c.holder.source
	}
	if c.holder == d {
		s.State = spec.InstanceActive
	}
	return spec.Election{Instances: map[string]spec.ElectionState{c.name: s}}, nil
}

func (d *director) want(phase spec.VIPDrainPhase, notified int, reason string) {
	c := d.cluster
	c.Helper()

	got := d.Status(c.name)
	c.mu.Lock()
	defer c.mu.Unlock()
	if got.Phase != phase || d.notified != notified || !strings.Contains(got.Reason, reason) {
		c.Errorf("%s reports %+v and has reset %d clients, want %q, %q and %d", d.name, got, d.notified, phase, reason, notified)
	}
}

func (d *director) isLocal() bool { return d.hasVIP || time.Now().Before(d.keptUntil) }

func (d *director) next() *director {
	for _, other := range d.cluster.all() {
		if time.Now().Before(d.forwardsUntil) && d.to[len(d.to)-1] == other.source {
			return other
		}
	}
	return nil
}

func (d *director) Prepare(string, detour.Forwarding) {}

func (d *director) Forward(_ string, f detour.Forwarding) (err error) {
	d.cluster.with(func() {
		if d.to != nil && time.Now().After(d.forwardsUntil) {
			f.Interrupted()
		}
		d.flushed = f.Flushed
		d.to, d.forwardsUntil, err = f.To, time.Now().Add(detour.Lease), d.forwardErr
	})
	return err
}

func (d *director) StopForwarding(string) error {
	d.cluster.with(func() { d.to, d.forwardsUntil = nil, time.Time{} })
	return nil
}

func (d *director) Keep(string, []detour.VIP) (err error) {
	d.cluster.with(func() {
		if err = d.keepErr; err == nil {
			d.keptUntil = time.Now().Add(detour.Lease)
		}
	})
	return err
}

func (d *director) Release(string) error {
	d.cluster.with(func() { d.keptUntil = time.Time{} })
	return nil
}

func (d *director) Count(_ string, except ...detour.Ports) (open int, _ error) {
	d.cluster.with(func() { open, d.uncounted = d.open, except })
	return open, nil
}

func (d *director) Reset(vips []detour.VIP, except ...detour.Ports) (count int, _ error) {
	d.cluster.with(func() {
		d.spared = except
		if len(vips) > 0 {
			count, d.open = d.open, 0
		}
		if d.isLocal() {
			d.notified += count
		}
	})
	return count, nil
}

func (d *director) ResetFrom(clients []netip.Addr, _ []detour.VIP, _ ...detour.Ports) (count int, _ error) {
	d.cluster.with(func() {
		others := slices.DeleteFunc(d.clients, func(a netip.Addr) bool { return slices.Contains(clients, a) })
		count = len(d.clients) - len(others)
		d.clients, d.open = others, d.open-count
	})
	return count, nil
}

func (d *director) ResetStranded(vips []detour.VIP, _ ...detour.Ports) (_ int, absent []detour.VIP, _ error) {
	d.cluster.with(func() {
		if d.hasVIP {
			d.strandedResets++
		} else {
			absent = vips
		}
	})
	return 0, absent, nil
}

func (d *director) Preload() error {
	d.cluster.with(func() { d.preloads++ })
	return nil
}

func (d *director) Packets(string) (forwarded, received uint64, _ error) {
	d.cluster.with(func() { forwarded, received = d.forwarded, d.received })
	return forwarded, received, nil
}

func (d *director) Sweep() error { return nil }

func (d *director) Entries() (records []Record, _ error) {
	d.cluster.with(func() { records = d.records })
	return records, nil
}

func (d *director) Set(records ...Record) error {
	d.cluster.with(func() { d.records = records })
	return nil
}
