package vrrp

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// instanceInput is the complete input of an instance's virtual router.
type instanceInput struct {
	params    election.Parameters
	addresses []netip.Prefix
	// placedVIPs are the virtual and the excluded addresses with their interfaces.
	placedVIPs  []placedVIP
	routes      []spec.VirtualRoute
	rules       []spec.VirtualRule
	garp        spec.GARP
	hookTimeout time.Duration
	transport   transport
	port        *port
	// sequence is nil without auth_hmac.
	sequence *atomic.Int64
	// ignoresLink is set with track_primary_interface = false.
	ignoresLink bool
	// virtualPort is the port of the interface with the virtual MAC, or nil.
	virtualPort *port
	// virtualLink is the name of that interface, or "".
	virtualLink string
	// interfaces are those of placedVIPs.
	interfaces map[interfaceFamily]monitoredInterface
	// fault is why the instance is in the fault state, or "".
	fault string
	// hold is why the instance may not become active, or "".
	hold string
	// group is the sync group, or "". groupSize is the number of its members.
	group     string
	groupSize int
	// plain means that the instance has no trackers, and puts nothing but addresses into the kernel.
	plain bool
}

func (in *instanceInput) equal(other *instanceInput) bool {
	return other != nil && in.params == other.params && in.fault == other.fault && in.hold == other.hold && in.hookTimeout == other.hookTimeout &&
		in.port == other.port && in.virtualPort == other.virtualPort && in.virtualLink == other.virtualLink &&
		in.group == other.group && in.groupSize == other.groupSize &&
		in.garp == other.garp && in.transport.equal(&other.transport) && maps.Equal(in.interfaces, other.interfaces) &&
		slices.Equal(in.addresses, other.addresses) &&
		slices.Equal(in.placedVIPs, other.placedVIPs) &&
		slices.Equal(in.routes, other.routes) && slices.Equal(in.rules, other.rules) && in.ignoresLink == other.ignoresLink &&
		in.plain == other.plain
}

// updateInstances computes the input of all instances, and applies the changes. The caller holds mu.
func (e *Engine) updateInstances() {
	if e.loop == nil || e.suspended {
		return
	}
	e.filterErr = e.dropPackets()
	e.labelAddresses()
	e.inspectMonitoredInterfaces()
	names := slices.Sorted(maps.Keys(e.instances))
	inputs := e.inputsOf(names)
	e.noteAwaited()
	e.forgetTrackResults()
	if e.preparing { // another process still runs the instances
		e.prepared = inputs
		e.loop.Flush()
		return
	}
	e.configureRouters(names, inputs)
	e.closeUnusedPorts()
	e.forgetUnusedLinks()
}

// configureRouters sends the changed inputs to the routers. The caller holds mu.
func (e *Engine) configureRouters(names []string, inputs map[string]*instanceInput) {
	for _, name := range names {
		e.configureRouter(name, inputs[name])
	}
	e.loop.Flush()

	// All listeners are registered, so a datagram without one is a drop.
	for _, p := range e.ports {
		p.starting.Store(false)
	}
}

// noteAwaited records whether any instance is still waiting for virtual servers.
func (e *Engine) noteAwaited() {
	awaits := false
	for _, inst := range e.instances {
		awaits = awaits || e.StartupHold > 0 && !inst.holdEnded
	}
	e.awaitsServices.Store(awaits)
}

// inputsOf computes the input of the named instances. names must be sorted, and must include every instance that shares a
// sync group or an identity with one of them.
func (e *Engine) inputsOf(names []string) map[string]*instanceInput {
	interfaces, untracked := map[interfaceFamily]interfaceFacts{}, e.inspectUntrackedInterfaces(names)
	users := map[interfaceFamily]map[int]string{} // VRID -> instance
	inputs := make(map[string]*instanceInput, len(names))
	for _, name := range names {
		inst := e.instances[name]
		on := inst.interfaceFamily()
		f, inspected := interfaces[on]
		if !inspected {
			f = e.inspectInterface(on)
			interfaces[on] = f
			users[on] = map[int]string{}
		}
		if inst.linkDown = nil; !inst.spec.TracksPrimaryInterface() {
			if f = untracked[on]; f.err == nil {
				_, inst.linkDown = e.Interfaces.Carrier(on.iface)
			}
		}
		in := e.inputFor(inst, f)
		if e.filterErr != nil && in.fault == "" && dropsPackets(inst.spec) {
			in.fault = e.filterErr.Error()
		}
		if in.hold == "" {
			in.hold = e.holds.reason(name)
			in.params.Hold = in.hold != ""
		}
		if other, taken := users[on][inst.spec.VirtualRouterID]; taken {
			in.port, in.virtualPort = nil, nil // the adverts belong to the other instance
			in.fault = fmt.Sprintf(
				"virtual_router_id %d is used by VRRP instance %q on %s",
				inst.spec.VirtualRouterID,
				other,
				inst.spec.Interface,
			)
		} else {
			users[on][inst.spec.VirtualRouterID] = name
		}
		inputs[name] = &in
	}
	alignSyncGroups(inputs)
	return inputs
}

// inputFor computes an instance's input from the current state of its interface.
func (e *Engine) inputFor(inst *instance, f interfaceFacts) instanceInput {
	in := instanceInput{
		params: election.Parameters{
			Version:  uint8(inst.spec.Version),
			Primary:  f.primary,
			Interval: inst.spec.AdvertisementInterval.Std(),
			Preempt:  inst.spec.Preempt,

			PreemptDelay: inst.spec.PreemptDelay.Std(),
			NeedsPermit:  e.OnPreempting != nil,
			FastPreempt:  hasLocalWeight(inst.spec),
		},
		addresses:   inst.spec.VirtualAddresses,
		placedVIPs:  placeVIPs(inst.spec),
		virtualLink: virtualLinkName(inst.spec),
		routes:      inst.spec.Routes(),
		rules:       inst.spec.Rules(),
		sequence:    e.sequenceOf(inst),
		ignoresLink: !inst.spec.TracksPrimaryInterface(),
		garp:        inst.spec.GARP,
		hookTimeout: longestHookTimeout(inst.spec.Notify),
		transport:   transportOf(inst.spec),
		port:        f.port,
		group:       inst.spec.SyncGroup,
	}
	in.interfaces = e.monitoredInterfacesOf(in.placedVIPs)
	if f.err == nil && inst.spec.Unicasts() {
		in.params.Primary = inst.spec.UnicastSource
		f.err = e.Interfaces.CheckSource(inst.spec.Interface, inst.spec.UnicastSource)
		f.addressMissing = f.err != nil
	}
	if e.toleratesMissingAddress(inst, f) {
		in.params.Primary, f.err = inst.current.params.Primary, nil
	}
	if f.err != nil && inst.current != nil {
		in.params.Primary = inst.current.params.Primary // to send priority 0 from, if possible
	}
	in.params.Unheard = f.err == nil && e.awaitsForwarding(inst)
	results := e.trackResults(inst)
	in.plain = len(results)+len(in.routes)+len(in.rules) == 0 && in.virtualLink == "" && !dropsPackets(inst.spec)
	in.hold = e.startupHold(inst)
	in.params.Hold = in.hold != ""
	in.params.Priority = EffectivePriority(inst.spec.Priority, results)
	in.fault = e.faultOf(inst, f, results)
	if f.err != nil {
		in.virtualPort = e.ports[inst.virtualInterfaceFamily()] // to send priority 0 through
		return in
	}
	var err error
	if in.virtualPort, err = e.ensureVirtualPort(inst, f); err != nil && in.fault == "" {
		in.fault = err.Error()
	}
	return in
}

// faultOf returns why an instance must be in the fault state, or "".
func (e *Engine) faultOf(inst *instance, f interfaceFacts, results []TrackResult) string {
	if f.err != nil {
		return f.err.Error()
	}
	if bad := e.addressFault(inst); bad != "" {
		if inst.router != nil {
			inst.router.failure.Store(nil) // this is why addresses could not be added, and it may be over sooner
		}
		return bad
	}
	if inst.claimErr != nil {
		inst.claimErr = e.claimFor(inst.spec)
	}
	if inst.claimErr != nil {
		return inst.claimErr.Error()
	}
	if inst.router != nil {
		if bad := inst.router.failure.Load(); bad != nil && time.Now().Before(bad.until) {
			return bad.err.Error()
		}
	}
	for _, t := range results {
		if t.isFault() {
			return t.Reason
		}
	}
	return ""
}

// toleratesMissingAddress reports whether an instance keeps running although its interface has lost the address that
// adverts are sent from. A restarted network manager removes the address and adds it again, and each upgrade of systemd
// restarts systemd-networkd. Adverts can still be sent from the old address meanwhile.
//
// It becomes a fault after Active_Down_Interval.
func (e *Engine) toleratesMissingAddress(inst *instance, f interfaceFacts) bool {
	if !f.addressMissing {
		inst.addressMissingSince = time.Time{}
		return false
	}
	if inst.current == nil || inst.current.fault != "" {
		return false // it was not running before
	}
	p := inst.current.params
	grace := p.ActiveDownInterval(p.Interval)
	if inst.addressMissingSince.IsZero() {
		inst.addressMissingSince = time.Now()
		time.AfterFunc(grace, e.Trigger)
	}
	return time.Since(inst.addressMissingSince) < grace
}

// addressesFailed keeps a router in fault for a while after its addresses could not be added. If the interface is down, and
// tracked, that is a fault by itself, which clears when the interface is up again.
func (e *Engine) addressesFailed(r *virtualRouter, err error) {
	if _, _, down := e.Interfaces.Source(r.iface, r.family); down == nil || r.ignoresLink.Load() {
		r.failure.Store(&failure{err: err, until: time.Now().Add(addressFailureHold)})
	}
	e.Trigger()
}

// dropsPackets reports whether the host drops packets to the instance's addresses (Accept_Mode, RFC 9568 §6.1). An owner
// always accepts them.
func dropsPackets(v spec.VRRPInstance) bool {
	return !v.AcceptMode && v.Priority != packet.PriorityOwner
}

// dropPackets applies accept_mode = false, whatever the state of the instances.
func (e *Engine) dropPackets() error {
	var addresses []netip.Addr
	for _, name := range slices.Sorted(maps.Keys(e.instances)) {
		if inst := e.instances[name]; dropsPackets(inst.spec) {
			addresses = append(addresses, addrs(prefixesOf(inst.vips))...)
		}
	}
	return e.PacketFilter.DropPacketsTo(addresses)
}

// labelAddresses sets the address labels of all instances. It must run before addresses are added.
func (e *Engine) labelAddresses() {
	labels := map[string]map[netip.Prefix]string{}
	for _, inst := range e.instances {
		for _, p := range inst.vips {
			if p.label == "" {
				continue
			}
			if labels[p.iface] == nil {
				labels[p.iface] = map[netip.Prefix]string{}
			}
			labels[p.iface][p.prefix] = p.label
		}
	}
	e.Addresses.SetLabels(labels)
}

// configureRouter passes the input to the instance's virtual router, if it has changed. It creates the router first if
// need be.
func (e *Engine) configureRouter(name string, in *instanceInput) {
	l, inst := e.loop, e.instances[name]
	if inst.router == nil {
		inst.router = e.newRouter(name, inst)
		inst.router.resumeAfterKill(l.Now())
		e.reconciler.add(inst.router)
		r := inst.router
		l.Post(func() { l.routers = append(l.routers, r) })
	}
	if !in.equal(inst.current) {
		inst.current = in
		r := inst.router
		l.Post(func() { r.apply(l, l.Now(), *in) })
	}
}

func (e *Engine) newRouter(name string, inst *instance) *virtualRouter {
	r := newVirtualRouter(
		name,
		inst.spec,
		e.Log,
		e.addressesFailed,
		e.lastAdvertOf(name, inst),
	)
	r.publish, r.onPreempting, r.onElected = e.Publish, e.OnPreempting, e.OnElected
	r.authentication.hints = e.unauthenticated
	r.droppedRival.watch = func() { e.watchDroppedRival(r) }
	return r
}
