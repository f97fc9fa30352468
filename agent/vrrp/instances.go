package vrrp

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// instanceInput is the complete input of an instance's virtual router. Each update computes a new one, which does not change
// once it has been posted to the event loop.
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
	// electionVIPs follow from placedVIPs and interfaces.
	electionVIPs []spec.ElectionVIP
	// fault is why the instance is in the fault state, or "".
	fault string
	// unchecked names a required tracker that has no result yet, or is "". See applyUnchecked.
	unchecked string
	// replacedFault is why the priority has dropped to 1 in place of a fault, or "".
	replacedFault string
	// hold is why the instance may not become active, or "".
	hold string
	// group is the sync group, or "". groupSize is the number of its members.
	group     string
	groupSize int
	// plain means that the instance puts nothing but addresses into the kernel.
	plain bool
}

// setHold holds the instance back for the given reason. An empty reason ends the hold.
func (in *instanceInput) setHold(reason string) {
	in.hold = reason
	in.params.Hold = reason != ""
}

func (in *instanceInput) equal(other *instanceInput) bool {
	if other == nil {
		return false
	}

	sameSettings := in.hookTimeout == other.hookTimeout && in.ignoresLink == other.ignoresLink && in.plain == other.plain
	return sameSettings && in.sameElection(other) && in.sameNetwork(other) && in.sameKernelState(other)
}

// sameElection compares what decides the instance's state.
func (in *instanceInput) sameElection(other *instanceInput) bool {
	sameGroup := in.group == other.group && in.groupSize == other.groupSize
	sameFault := in.fault == other.fault && in.unchecked == other.unchecked && in.replacedFault == other.replacedFault
	return sameGroup && sameFault && in.params == other.params && in.hold == other.hold
}

// sameNetwork compares the adverts and announcements, and where they are exchanged.
func (in *instanceInput) sameNetwork(other *instanceInput) bool {
	samePorts := in.port == other.port && in.virtualPort == other.virtualPort
	sameAdverts := in.transport.equal(&other.transport) && slices.Equal(in.addresses, other.addresses)
	sameAnnouncements := in.garp == other.garp && maps.Equal(in.interfaces, other.interfaces)
	return samePorts && sameAdverts && sameAnnouncements
}

// sameKernelState compares what an active instance adds to the kernel.
func (in *instanceInput) sameKernelState(other *instanceInput) bool {
	sameVIPs := in.virtualLink == other.virtualLink && slices.Equal(in.placedVIPs, other.placedVIPs)
	return sameVIPs && slices.Equal(in.routes, other.routes) && slices.Equal(in.rules, other.rules)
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

	// Another process still runs the instances, so the input is kept for TakeOver.
	if e.preparing {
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
		if e.StartupHold > 0 && !inst.holdEnded {
			awaits = true
		}
	}
	e.awaitsServices.Store(awaits)
}

// inputsOf computes the input of the named instances. names must be sorted, and must include every instance that shares a
// sync group or an identity with one of them.
func (e *Engine) inputsOf(names []string) map[string]*instanceInput {
	untracked := e.inspectUntrackedInterfaces(names)
	interfaces := map[interfaceFamily]interfaceFacts{}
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

		// For an instance that does not track its interface, a link that is down is a warning instead of a fault.
		hadLink := inst.linkDown == nil
		inst.linkDown = nil
		if !inst.spec.TracksPrimaryInterface() {
			f = untracked[on]
			if f.err == nil {
				_, inst.linkDown = e.Interfaces.Carrier(on.iface)
			}
		}
		if hadLink && inst.linkDown != nil {
			e.OnDoubt()
		}

		in := e.inputFor(name, inst, f)
		if e.filterErr != nil && in.fault == "" && inst.spec.DropsPacketsToVIPs() {
			in.fault = e.filterErr.Error()
		}
		if in.hold == "" {
			in.setHold(e.holds.reason(name))
		}

		// Of two instances with the same identity, the first by name receives the adverts.
		vrid := inst.spec.VirtualRouterID
		if other, taken := users[on][vrid]; taken {
			in.port, in.virtualPort = nil, nil
			in.fault = fmt.Sprintf("virtual_router_id %d is used by VRRP instance %q on %s", vrid, other, inst.spec.Interface)
		} else {
			users[on][vrid] = name
		}

		// Silence proves nothing on a link that is down or may not forward yet, even if the instance does not track it.
		if interfaces[on].err != nil || in.port == nil {
			in.params.Listening = false
		}

		e.applyDeafness(name, &in)
		inputs[name] = &in
	}

	alignSyncGroups(inputs)
	for _, in := range inputs {
		in.applyUnchecked()
	}
	return inputs
}

// inputFor computes an instance's input from the current state of its interface.
func (e *Engine) inputFor(name string, inst *instance, f interfaceFacts) instanceInput {
	inst.polled = e.readPolledState(name, inst)

	in := instanceInput{
		params: election.Parameters{
			Version:       uint8(inst.spec.Version),
			Interval:      inst.spec.AdvertisementInterval.Std(),
			Preempt:       inst.spec.Preempt,
			PreemptDelay:  inst.spec.PreemptDelay.Std(),
			NeedsPermit:   e.OnPreempting != nil,
			Restarting:    inst.polled.restarting,
			FastPreempt:   hasLocalWeight(inst.spec),
			DropsForFault: dropsForFault(inst.spec),
			Partners:      inst.polled.partners,
			MayBeFenced:   inst.polled.mayBeFenced,

			LeavesAfterPause: inst.polled.leavesAfterPause,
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
	in.electionVIPs = electionVIPsOf(inst, in.interfaces)

	f = e.resolveSource(inst, f)
	in.params.Primary = f.primary
	in.params.Listening = f.err == nil
	in.params.Unheard = f.err == nil && e.awaitsForwarding(inst)

	results := inst.polled.results
	in.setHold(e.startupHold(inst))
	in.params.Priority = EffectivePriority(inst.spec.Priority, results)
	in.fault = e.faultOf(inst, f, results)
	in.unchecked = firstUnchecked(results)
	in.replacedFault = firstReplacedFault(results)

	hasRouting := len(in.routes) > 0 || len(in.rules) > 0
	in.plain = !hasRouting && in.virtualLink == "" && !inst.spec.DropsPacketsToVIPs()

	// An instance on a broken interface keeps its virtual port, to send priority 0 through it.
	if f.err != nil {
		in.virtualPort = e.ports[inst.virtualInterfaceFamily()]
		return in
	}

	var err error
	in.virtualPort, err = e.ensureVirtualPort(inst, f)
	if err != nil && in.fault == "" {
		in.fault = err.Error()
	}
	return in
}

// resolveSource returns the facts of an interface as they apply to one instance: with the address that it sends adverts
// from, and an error if it cannot.
func (e *Engine) resolveSource(inst *instance, f interfaceFacts) interfaceFacts {
	if f.err == nil && inst.spec.Unicasts() {
		f.primary = inst.spec.UnicastSource
		f.err = e.Interfaces.CheckSource(inst.spec.Interface, inst.spec.UnicastSource)
		f.addressMissing = f.err != nil
	}

	if e.toleratesMissingAddress(inst, f) {
		f.primary = inst.current.params.Primary
		f.err = nil
	}

	// An instance that enters the fault state tries to send priority 0 from its previous address.
	if f.err != nil && inst.current != nil {
		f.primary = inst.current.params.Primary
	}
	return f
}

// faultOf returns the failure that puts an instance in the fault state, or "".
func (e *Engine) faultOf(inst *instance, f interfaceFacts, results []TrackResult) string {
	if f.err != nil {
		return f.err.Error()
	}

	if bad := e.addressFault(inst); bad != "" {
		// This fault explains why the addresses could not be added, and may end before the backoff for that failure.
		if inst.router != nil {
			inst.router.failure.Store(nil)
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
		if t.Known && t.isFault() {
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
	if wasRunning := inst.current != nil && inst.current.fault == ""; !wasRunning {
		return false
	}

	// A network manager may remove the address with the carrier, and no advert could be sent anyway.
	if _, down := e.Interfaces.Carrier(inst.spec.Interface); down != nil && !inst.spec.TracksPrimaryInterface() {
		inst.addressMissingSince = time.Time{}
		return true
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
		r.failure.Store(&failure{err: err, until: time.Now().Add(addressFailureBackoff)})
	}
	e.Trigger()
}

// dropPackets applies accept_mode, whatever the state of the instances.
func (e *Engine) dropPackets() error {
	var addresses, withoutSSH []netip.Addr
	for _, name := range slices.Sorted(maps.Keys(e.instances)) {
		inst := e.instances[name]
		if inst.spec.DropsPacketsToVIPs() {
			addresses = append(addresses, addrs(prefixesOf(inst.vips))...)
		}
		withoutSSH = append(withoutSSH, inst.spec.WithoutSSH...)
	}
	return e.PacketFilter.DropPacketsTo(addresses, withoutSSH)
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
	r := newVirtualRouter(name, inst.spec, e.Log, e.addressesFailed, e.lastAdvertOf(name, inst))
	r.established, inst.established = inst.established, false
	r.publish = e.Publish
	r.onPreempting = e.OnPreempting
	r.onElected = e.OnElected
	r.onPriority = e.OnPriority
	r.onSuccession = e.OnSuccession
	r.onDoubt = e.OnDoubt
	r.authentication.hints = e.unauthenticated
	r.droppedRival.watch = func() { e.watchDroppedRival(r) }

	if e.WasFailedOver(inst.spec) {
		r.machine.Step(e.loop.Now(), election.Failover{})
		r.updateState()
	}
	return r
}

// liveRouter returns an instance's virtual router and its event loop. Both are nil unless the router accepts events. The
// caller holds mu.
func (e *Engine) liveRouter(name string) (*eventLoop, *virtualRouter) {
	if e.loop == nil || e.suspended {
		return nil, nil
	}

	inst, exists := e.instances[name]
	if !exists || inst.router == nil {
		return nil, nil
	}
	return e.loop, inst.router
}
