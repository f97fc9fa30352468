// Package drain lets the TCP connections of a director's own programs finish after their VIPs have moved away.
//
// It does not know why VIPs move. A director that takes them from a live router passes on the packets of unknown connections,
// and one that releases them keeps serving its own. Neither waits for the other. Afterward each reads its partners, and
// stops if the other one does not do its part. docs/decisions/drain.md has the design.
package drain

import (
	"context"
	"iter"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// pollInterval is the time between two reads of a partner during a drain.
	pollInterval = 250 * time.Millisecond
	// restPerRouter is the pause after a round, for each busy router but the first. Every move asks for a round and a read
	// of the partners, which would otherwise slow down the moves of many instances.
	restPerRouter = 10 * time.Millisecond
	// renewInterval is the time between two renewals of a lease in the kernel.
	renewInterval = time.Second
	// announceTime is how long neighbors may still send packets directly to a former holder.
	announceTime = time.Second
	// settleTime is how long a busy partner may take to do its part in a move.
	settleTime = 3 * time.Second
)

// Config is what a Coordinator needs. Without a Kernel it does nothing. All other fields are required.
//
// VRRP waits for the Coordinator during a move, so only Own and Reannounce may call the engine.
type Config struct {
	Kernel detour.Network
	Ledger Ledger

	Own      func(context.Context) (spec.Election, error)
	Partners func() spec.Partners
	// Read returns a result that is no older than the call.
	Read func(ctx context.Context, partner string) (spec.Election, error)

	Running func() spec.Desired
	// Balanced returns the IPVS connection table.
	Balanced func() iter.Seq[conntable.Entry]
	// Addresses returns the addresses of this host that are not virtual.
	Addresses func() []netip.Addr
	Failure   func(instance string) Failure
	// ReturnPriority is the priority with which an instance that does not drain would take its VIPs back within MaxStall. It is 0 if
	// its clients must not wait for that.
	ReturnPriority func(instance string) int
	// Reannounce is the method of vrrp.Engine.
	Reannounce func(instance string)

	// Publish must not block.
	Publish func(...spec.Event)
	Log     *slog.Logger
}

// Failure is why this director may be unable to serve its open connections. The zero value means that it can.
type Failure struct {
	Reason string
	// Stalled means that the service still runs, although its check or its link fails. So its connections may yet finish.
	Stalled bool
	// Errors means that a stalled service responds with errors, which its clients probably get too.
	Errors bool
	// Stopped means that the service is known not to run, so a return of the VIPs would save no connection.
	Stopped bool
	// Demoted means that its database must not accept another write, whether or not another director takes over.
	Demoted bool
}

// Coordinator is a director's part in the drains of all its instances. It sleeps while no move is under way.
//
// mu is held during calls to the kernel, but never during a request or a disk write. Readers use reports, so they wait
// for neither.
type Coordinator struct {
	config   Config
	wake     chan struct{}
	partners partners
	reports  reports
	// enabled signals that an instance has got a drain_timeout.
	enabled chan struct{}

	mu        longlock.Mutex
	routers   map[RouterID]*router
	instances map[string]spec.VRRPInstance
	ending    ending
	sample    sample
	// saved is what the ledger was last given.
	saved []Record
}

// New returns a Coordinator without instances.
func New(c Config) *Coordinator {
	return &Coordinator{
		config:   c,
		wake:     make(chan struct{}, 1),
		enabled:  make(chan struct{}, 1),
		partners: partners{known: c.Partners, read: c.Read, all: map[string]*partner{}},
		reports:  reports{byName: map[string]report{}},
		routers:  map[RouterID]*router{},
	}
}

// SetInstances replaces all instances. Call it before the engine gets them, while a deleted one still has its VIPs.
func (c *Coordinator) SetInstances(instances map[string]spec.VRRPInstance) {
	if c.config.Kernel == nil {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	deleted := c.routers
	c.instances = instances
	c.routers = make(map[RouterID]*router, len(instances))
	for name, v := range instances {
		id := idOf(v)
		r := deleted[id]
		if r == nil {
			r = &router{id: id}
		}

		if !r.enabled && v.DrainTimeout != nil {
			goroutine.Wake(c.enabled)
		}
		r.configure(name, v)
		c.routers[id] = r
		delete(deleted, id)
	}

	for _, r := range deleted {
		if r.holds && r.enabled {
			c.beginDrain(r)
		}
		c.dismantle(r, "the instance was deleted")
	}
	c.reports.replace(c.routers)
}

// dismantle ends a router's drain, and removes all that it has in the kernel.
func (c *Coordinator) dismantle(r *router, reason string) {
	if r.drain != nil {
		c.reset(r, spec.VIPDrainAborted, reason)
	}
	c.release(r)
	c.stopForwarding(r)
	c.reports.update(r)
}

// Run supervises the drains until the context is done.
func (c *Coordinator) Run(ctx context.Context) error {
	if c.config.Kernel == nil {
		return nil
	}

	var requests sync.WaitGroup
	defer requests.Wait()
	requests.Go(func() { c.preload(ctx) })

	// By then, this agent has renewed whatever it continues.
	sweep := time.After(detour.Lease)
	for {
		var poll <-chan time.Time
		var rest time.Duration
		if busy := c.busyRouters(); len(busy) > 0 {
			c.partners.poll(ctx, &requests, c.trigger)
			c.supervise(ctx, busy)
			c.resetStrandedClients()
			poll = time.After(pollInterval)
			rest = min(time.Duration(len(busy)-1)*restPerRouter, pollInterval)
		}
		c.save()
		time.Sleep(rest)

		select {
		case <-ctx.Done():
			c.leaveToNextAgent()
			return nil
		case <-c.wake:
		case <-poll:
		case <-sweep:
			if err := c.config.Kernel.Sweep(); err != nil {
				c.config.Log.Warn("cannot remove the remains of earlier drains", "error", err)
			}
		}
	}
}

func (c *Coordinator) trigger() { goroutine.Wake(c.wake) }

// noteMove has the partners read without delay.
func (c *Coordinator) noteMove(r *router) {
	c.reports.update(r)
	c.partners.hurry()
	c.trigger()
}

func (c *Coordinator) busyRouters() []*router {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Values(c.routers)), (*router).isIdle)
}

// supervise takes the lock for one router at a time, so that a move need not wait for all of them.
func (c *Coordinator) supervise(ctx context.Context, busy []*router) {
	ctx, cancel := context.WithTimeout(ctx, renewInterval)
	defer cancel()

	began := time.Now()
	own, _ := c.config.Own(ctx) // leases and deadlines do not depend on it

	for _, r := range busy {
		// A former holder responds to ARP whenever its rules are missing, as after a reload of its firewall. A neighbor that
		// has learned the VIPs from it loses them when the drain ends.
		if instance, partnerFinished := c.superviseRouter(r, own, began); partnerFinished {
			c.config.Reannounce(instance)
		}
	}
}

// superviseRouter reports whether the router holds the VIPs, and the drain of a partner has just ended.
func (c *Coordinator) superviseRouter(r *router, own spec.Election, began time.Time) (instance string, partnerFinished bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if changed := c.routers[r.id] != r || r.moved.After(began); changed {
		return r.name, false
	}

	before := r.forwarding
	v := c.partners.view(own, r.name, r.moved)
	c.superviseForwarding(r, v)
	c.superviseDrain(r, v)
	c.reports.update(r)

	// The repeated announcements of the takeover cover a drain that ends right away.
	forwardingEnded := before != nil && r.forwarding != before
	return r.name, forwardingEnded && r.holds && r.age() >= settleTime
}
