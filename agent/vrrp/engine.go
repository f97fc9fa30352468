package vrrp

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Config is the configuration of an engine. A dependency is required unless its comment says what nil means.
type Config struct {
	Interfaces Interfaces
	Addresses  Addresses
	// VirtualLinks is used for instances with a virtual MAC.
	VirtualLinks VirtualLinks
	// PacketFilter is used for instances with accept_mode = false.
	PacketFilter PacketFilter
	Routes       Routes
	Network      Network
	Scripts      Scripts
	Rules        Rules
	Services     Services
	// LastResort reports whether a virtual server is up only because it fails open.
	LastResort func(virtualServer string) bool
	// HasStopped reports whether a check script fails because its service is known not to run.
	HasStopped func(script string) bool
	// FailsInRestart reports whether a check script fails while a hook may still be restarting its service.
	FailsInRestart func(script string) bool
	// Fence returns why an instance must be in fault although its check scripts may pass, or "".
	Fence func(spec.VRRPInstance) string
	// MayFence reports whether a Fence may end a split brain of an instance, so that the election waits for it.
	MayFence func(spec.VRRPInstance) bool
	// LeavesAfterPause reports whether another director continues all connections of an instance and its sync group. A successor
	// then keeps the VIPs when this director returns from a pause, until a planned move.
	LeavesAfterPause func(instance string) bool
	// StartupHold is how long an instance waits for the health of the virtual servers on its addresses before it
	// becomes active.
	StartupHold time.Duration
	// LinkUpHold is how long an interface that had no carrier waits for another station before it is used. Zero disables
	// the wait.
	LinkUpHold time.Duration
	Log        *slog.Logger
	// ARPBudget paces the repeated announcements. nil means that the host has no neighbors, and nothing is paced.
	ARPBudget *neighbor.Budget
	// Timestamps lets instances resume as active after the process was killed. nil means that the host has no file for them.
	Timestamps *Timestamps
	// WasFailedOver reports whether an earlier process has failed an instance over, so that it must not preempt.
	WasFailedOver func(spec.VRRPInstance) bool
	// Changed is called after an instance has changed its state. It must not block.
	Changed func()
	// OnPreempting is called when an instance begins to wait for SetReadiness, which it needs to preempt a working router. It
	// must not block. nil means that nobody decides on readiness, and instances preempt without it.
	OnPreempting func()
	// OnElected is called when an instance becomes active, or stays active although another router was. It must not
	// block.
	OnElected func()
	// OnPriority is called when the effective priority of an active instance changes. It must not block.
	OnPriority func()
	// OnDoubt is called when an advert is overdue or an untracked link goes down, and after a change that other routers
	// would miss if adverts were blocked. The caller may then read the partners for Relay. It must not block.
	OnDoubt func()
	// HasPartners reports whether other directors are known, which may be active while this one starts.
	HasPartners func() bool
	// PartnerCount returns the number of other directors that the caller of Succeed reads.
	PartnerCount func() int
	// OnSuccession is called when the Claim or LastActive of an instance in Election changes. It must not block.
	OnSuccession func()
	// Roles is called with true before an instance's addresses are added, and with false after they are removed, which
	// happens once the new active router has announced them. It is also called for instances without addresses. Address
	// changes block until it returns.
	Roles func(active map[string]bool)
	// RoleLinger returns by how much that call is delayed after an instance has released its addresses, unless the engine stops.
	RoleLinger func(instance string) time.Duration
	// OnAcquiring is called before the addresses of instances are added and announced, and OnReleasing before those
	// of an instance are removed. Address changes block until they return. They must not call the engine.
	OnAcquiring func([]Move)
	OnReleasing func(Move)
	// WakeupLatency measures the engine's own thread. nil means that the network is in memory, so there is no such thread.
	WakeupLatency *WakeupLatency
	// Publish receives events about instances. It must not block.
	Publish func(...spec.Event)
}

// Engine runs all VRRP instances of a director.
//
// It is in one of four phases:
//
//   - Stopped, outside of Run. Instances have a spec but no virtual router.
//   - Preparing, from PrepareTakeOver to TakeOver. Inputs are computed and sockets are open, but no advert is sent.
//   - Running. Every instance has a virtual router, which receives each change of its input.
//   - Suspended, from Suspend to Continue or the end of Run. Adverts are repeated, and inputs are not updated.
type Engine struct {
	Config
	scheduler realtime.Scheduler
	// trigger signals that tracked objects may have changed. It has a capacity of one.
	trigger  chan struct{}
	lateness realtime.Histogram
	// unauthenticated has a capacity of one. See UnauthenticatedHints.
	unauthenticated chan struct{}
	// awaitsServices is set while an instance waits for the first checks of virtual servers, or may start to during the
	// current update.
	awaitsServices atomic.Bool
	// unwatched is set while the kernel does not report changes of interfaces.
	unwatched atomic.Bool
	liveLoop  liveLoop
	// reading admits one caller of Election at a time.
	reading chan struct{}

	// mu guards the fields below and every instance. Its holder may wait for the event loop, so the event loop must never
	// take it.
	mu        longlock.Mutex
	instances map[string]*instance
	holds     holds
	// deaf is the last argument of SetDeaf.
	deaf  map[string]string
	ports map[interfaceFamily]*port
	links map[string]*linkUp // interfaces that had no carrier, and are not used yet
	// listening has the interfaces on which the first instances listen for another station.
	listening map[string]*linkUp
	// retained is set once the kernel state of deleted and changed instances has been cleaned up.
	retained bool
	// configured is set by the first Set.
	configured bool
	// filterErr is why packets could not be dropped, or nil.
	filterErr error
	// monitoredInterfaces are the interfaces of all addresses.
	monitoredInterfaces map[interfaceFamily]monitoredInterface
	// savedTrackResults are the slots in Timestamps for the last results.
	savedTrackResults map[trackedObject]*atomic.Int64
	loop              *eventLoop         // nil while not running
	receiver          *receiver          // nil while not running
	reconciler        *addressReconciler // nil while not running
	// preparing is set while another process still runs the instances, and TakeOver will start them here with the prepared
	// input. started is closed when the engine runs.
	preparing bool
	started   chan struct{}
	prepared  map[string]*instanceInput
	// suspended is set while the instances are being handed over to the next process.
	suspended bool
	// collected is when collectTimings last woke the event loop.
	collected time.Time
}

// instance is a configured VRRP instance, with the latest input of its virtual router. The engine's mu guards it.
//
// It keeps its identity on the network for life: a change of the interface, family or ID replaces the instance. While the
// engine runs, restored can only be cleared and holdEnded only be set, so neither wait at startup begins a second time.
type instance struct {
	spec spec.VRRPInstance
	// vips is placeVIPs(spec).
	vips     []placedVIP
	claimErr error
	// serviceResults are the last known results of tracked virtual servers.
	serviceResults map[string]bool
	// polled is what the last update has read.
	polled polledState
	// restored means that the instance was stored before the agent started, so another router may be active already.
	restored bool
	// established is the first value of restored, until the instance has a router.
	established bool
	// holdUntil is the end of the startup hold. holdEnded is set once the hold is over, which may be earlier.
	holdUntil time.Time
	holdEnded bool
	// addressMissingSince is when the interface lost the address that adverts are sent from, or zero.
	addressMissingSince time.Time
	router              *virtualRouter // nil while not running
	current             *instanceInput
	// linkDown is why an interface that the instance does not track is unusable, or nil.
	linkDown error
	// sequence is the last sequence number of a signed advert, or nil.
	sequence *atomic.Int64
}

// NewEngine returns an engine without instances. It does nothing before Run.
func NewEngine(c Config) *Engine {
	e := &Engine{
		Config:              c,
		scheduler:           c.Network.Scheduler(),
		trigger:             make(chan struct{}, 1),
		reading:             make(chan struct{}, 1),
		unauthenticated:     make(chan struct{}, 1),
		instances:           map[string]*instance{},
		holds:               holds{{}, {}},
		ports:               map[interfaceFamily]*port{},
		links:               map[string]*linkUp{},
		listening:           map[string]*linkUp{},
		monitoredInterfaces: map[interfaceFamily]monitoredInterface{},
		savedTrackResults:   map[trackedObject]*atomic.Int64{},
	}
	if c.WakeupLatency != nil {
		c.WakeupLatency.Collect = e.collectTimings
	}
	return e
}

// Set replaces all instances. If changed is not empty, it lists every instance that differs from the last call, including
// former names.
//
// An unchanged instance is not touched. A new virtual_router_id, interface or family restarts an instance; any other
// change, including a rename, keeps its state. When Set returns, the changes are in effect: deleted instances have sent
// priority 0, and their addresses are removed.
//
// The error names addresses that cannot be used. Their instances are in fault, and all others run as configured.
//
// Set may be called before Run. The first call removes addresses that an earlier process has left and no instance uses.
func (e *Engine) Set(instances map[string]spec.VRRPInstance, changed ...string) error {
	e.mu.Lock()
	defer e.mu.Unlock()

	// The list of changes is not enough until the leftovers of earlier configurations have been removed.
	all := len(changed) == 0 || !e.retained
	if all {
		names := maps.Clone(e.instances)
		for name := range instances {
			names[name] = nil
		}
		changed = slices.Collect(maps.Keys(names))
	}
	slices.Sort(changed)

	before := e.replaceInstances(instances, changed)
	e.configured = true
	err := e.claim(changed)
	if all {
		e.updateInstances()
	} else {
		e.updateChanged(changed, before)
		e.announceInherited(changed, before)
	}

	if all || len(before) > 0 {
		bad := e.retain()
		e.retained = bad == nil
		err = errors.Join(err, bad)
	}
	return err
}

// Settle returns when the addresses, routes and rules of the last Set are in the kernel.
func (e *Engine) Settle() {
	if l, _, addresses := e.running(""); l != nil {
		l.Flush()
		addresses.reconcileNow()
		l.Flush() // a failure becomes a fault
	}
}

// replaceInstances replaces instances with those of the next configuration. It returns the previous specs of those that
// existed. The caller holds mu.
func (e *Engine) replaceInstances(next map[string]spec.VRRPInstance, changed []string) (before []spec.VRRPInstance) {
	for _, name := range changed {
		if inst, ok := e.instances[name]; ok {
			before = append(before, inst.spec)
		}
	}

	e.applyRenames(next, changed)
	for _, name := range changed {
		inst, exists := e.instances[name]
		if !exists {
			continue
		}

		v, wanted := next[name]
		if !wanted || identityOf(v) != identityOf(inst.spec) {
			e.stopInstance(inst)
			delete(e.instances, name)
		}
	}

	// The first Set delivers the stored instances. In a handover they are running already.
	restored := !e.configured && !e.preparing
	for _, name := range changed {
		v, wanted := next[name]
		if inst, ok := e.instances[name]; ok {
			inst.spec = v
			inst.vips = placeVIPs(v)
		} else if wanted {
			e.instances[name] = &instance{spec: v, vips: placeVIPs(v), restored: restored, established: restored}
		}
	}
	return before
}

// retain removes the kernel state that no instance uses. The caller holds mu.
func (e *Engine) retain() (err error) {
	wanted := map[string][]netip.Prefix{}
	var routes []spec.VirtualRoute
	var rules []spec.VirtualRule
	var links []spec.VirtualLink
	for _, inst := range e.instances {
		for _, p := range inst.vips {
			wanted[p.iface] = append(wanted[p.iface], p.prefix)
		}
		if l, has := inst.spec.VirtualLink(); has {
			links = append(links, l)
		}
		routes = append(routes, inst.spec.Routes()...)
		rules = append(rules, inst.spec.Rules()...)
	}

	if bad := e.Rules.RetainRules(rules); bad != nil {
		err = errors.Join(err, fmt.Errorf("remove policy rules that no instance has any more: %w", bad))
	}
	if bad := e.Routes.RetainRoutes(routes); bad != nil {
		err = errors.Join(err, fmt.Errorf("remove routes that no instance has any more: %w", bad))
	}
	if bad := e.VirtualLinks.RetainLinks(links); bad != nil {
		err = errors.Join(err, fmt.Errorf("remove interfaces that no instance has any more: %w", bad))
	}
	if bad := e.Addresses.Retain(wanted); bad != nil {
		err = errors.Join(err, fmt.Errorf("remove addresses that no instance has any more: %w", bad))
	}
	return err
}

// claim claims the addresses of the named instances, skipping unknown names. The caller holds mu.
func (e *Engine) claim(names []string) error {
	var errs []error
	for _, name := range names {
		inst, ok := e.instances[name]
		if !ok {
			continue
		}

		inst.claimErr = e.claimFor(inst.spec)
		if inst.claimErr != nil {
			errs = append(errs, &spec.ObjectError{Kind: spec.KindVRRPInstance, Name: name, Err: inst.claimErr})
		}
	}
	return errors.Join(errs...)
}

func (e *Engine) claimFor(v spec.VRRPInstance) error {
	claim := e.Addresses.Claim
	if v.Priority == packet.PriorityOwner {
		claim = e.Addresses.ClaimForOwner
	}
	return byInterface(placeVIPs(v), claim)
}

// stopInstance sends priority 0 if the instance is active, and removes its addresses before it returns.
func (e *Engine) stopInstance(inst *instance) {
	if inst.router == nil || e.loop == nil {
		return
	}

	l, r := e.loop, inst.router
	l.Post(func() {
		r.fault = ""
		r.step(l, l.Now(), election.Shutdown{})
		l.removeRouter(r)
	})
	l.Flush()

	e.reconciler.remove(r)
	if inst.sequence != nil {
		inst.sequence.Store(0) // frees its slot in Timestamps
	}
	inst.router, inst.current = nil, nil
}

// Trigger signals that tracked objects may have changed. It does not block.
func (e *Engine) Trigger() {
	goroutine.Wake(e.trigger)
}

// AwaitsServices reports whether an instance waits for the first checks of any virtual server.
func (e *Engine) AwaitsServices() bool { return e.awaitsServices.Load() }

func (e *Engine) update() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.updateInstances()
}
