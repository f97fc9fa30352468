package witness

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// tightCapacity is the sum of a service's upper thresholds below which a probe's entry in the connection table could turn a
// client away.
const tightCapacity = 100

// socket is an endpoint with its protocol.
type socket struct {
	endpoint netip.AddrPort
	udp      bool
}

func (s socket) protocol() spec.Protocol {
	if s.udp {
		return spec.UDP
	}
	return spec.TCP
}

// target is an endpoint that this director holds.
type target struct {
	endpoint netip.AddrPort
	udp      bool
	// object is a virtual server, or the VRRP instance on whose VIP a program of the director listens.
	object spec.Subject
	// unfit is why no witness can probe it, or "".
	unfit string
	// declared means that service_ports names the port, so that a refusal is an outage even if it has never been open.
	declared bool
	// audited means that the service has to be in the kernel's table.
	audited bool
	// unaccepted means that accept_mode drops its packets, whatever the firewall does.
	unaccepted bool
}

func (t target) socket() socket    { return socket{t.endpoint, t.udp} }
func (t target) isService() bool   { return t.object.Kind == spec.KindVirtualServer }
func (t target) needsRounds() bool { return t.unfit == "" || t.audited }

// targets returns what this director holds, in the order of the endpoints.
func (w *Witness) targets(d spec.Desired) (all []target) {
	if !w.enabled() {
		return nil
	}

	states := w.director.States()
	all = targetsOf(d, func(instance string) bool { return states[instance] == spec.InstanceActive })
	if !w.balances {
		all = slices.DeleteFunc(all, target.isService)
	}

	if len(all) > 0 && len(w.director.Partners()) == 0 {
		for i := range all {
			all[i].unfit = "no other director is known"
		}
	}

	slices.SortFunc(all, func(a, b target) int {
		return cmp.Or(a.endpoint.Compare(b.endpoint), cmp.Compare(a.object.Name, b.object.Name))
	})
	return all
}

// targetsOf returns the targets of the selected VRRP instances, and of all anycast addresses.
func targetsOf(d spec.Desired, selected func(instance string) bool) (all []target) {
	active := map[netip.Addr]bool{}
	var instances []string
	for name, instance := range d.VRRPInstances {
		if selected(name) {
			instances = append(instances, name)
			for _, vip := range instance.VIPs() {
				active[vip] = true
			}
		}
	}

	anycast := map[netip.Addr]bool{}
	for _, a := range d.AnycastAddresses {
		for _, vip := range a.Addresses {
			anycast[vip] = true
		}
	}
	if len(instances)+len(anycast) == 0 {
		return nil
	}

	balanced := map[socket]bool{}
	for name, v := range d.VirtualServers {
		onStandby := v.Follow != "" && !selected(v.Follow)
		lacksVIP := v.Address.IsValid() && !active[v.Address] && !anycast[v.Address]
		if onStandby || lacksVIP {
			continue
		}

		t := target{endpoint: endpointOf(v), udp: v.Protocol == spec.UDP, object: spec.KindVirtualServer.Named(name), audited: true}
		switch {
		case anycast[v.Address]:
			t.unfit = "every director has an anycast address"
		case v.Protocol != spec.TCP || v.Port == 0:
			t.unfit = "a test connection needs a TCP port"
		}
		if v.Protocol != spec.SCTP {
			balanced[t.socket()] = true
		}
		all = append(all, t)
	}

	for _, name := range instances {
		all = append(all, localTargets(d, name, balanced)...)
	}
	return all
}

// localTargets returns the endpoints on which the director's own programs serve the VIPs of an instance.
func localTargets(d spec.Desired, name string, balanced map[socket]bool) (all []target) {
	instance := d.VRRPInstances[name]
	object := spec.KindVRRPInstance.Named(name)
	vips := slices.DeleteFunc(instance.VIPs(), netip.Addr.IsLinkLocalUnicast)

	for _, port := range d.ServicePortsOf(name) {
		for _, vip := range vips {
			s := socket{netip.AddrPortFrom(vip, uint16(port.Port)), port.Protocol == spec.UDP}
			if port.Protocol == s.protocol() && !balanced[s] {
				all = append(all, localTarget(d, name, s))
			}
		}
	}

	needsPorts := len(vips) > 0 && len(d.VirtualServers) == 0 && !d.IsGateway(name)
	if all == nil && needsPorts {
		return []target{{object: object, unfit: "a test connection needs a TCP port in service_ports"}}
	}
	return all
}

func localTarget(d spec.Desired, name string, s socket) target {
	instance := d.VRRPInstances[name]
	t := target{
		endpoint:   s.endpoint,
		udp:        s.udp,
		object:     spec.KindVRRPInstance.Named(name),
		declared:   len(instance.ServicePorts) > 0,
		unaccepted: instance.DropsPacketsToVIPs(),
	}

	if s.udp {
		if _, ok := queryFor(d, name, s.endpoint.Port()); !ok {
			t.unfit = fmt.Sprintf("port %d/udp is not checked: track a dns check of that port, or a udp check with expect", s.endpoint.Port())
		}
	}
	return t
}

func endpointOf(v spec.VirtualServer) netip.AddrPort {
	return netip.AddrPortFrom(v.Address, uint16(v.Port))
}

// socketsOf returns the endpoints that this director would hold if all of its instances were active.
func socketsOf(d spec.Desired) map[socket]bool {
	all := map[socket]bool{}
	for _, t := range targetsOf(d, func(string) bool { return true }) {
		all[t.socket()] = true
	}
	return all
}

// harm returns what a probe of a virtual server would do to its clients now, or "".
func (w *Witness) harm(ctx context.Context, d spec.Desired, service string) string {
	var quiesced bool
	var capacity, load uint64
	serving := map[netip.AddrPort]bool{}
	for address, server := range d.RealServers[service] {
		if _, drained := d.Drains[service][address]; drained || server.Weight == 0 {
			quiesced = true
		} else if capacity < tightCapacity && !server.Backup {
			// A server without an upper threshold has enough capacity by itself.
			capacity += uint64(cmp.Or(server.UpperThreshold, tightCapacity))
			serving[address] = true
		}
	}

	if quiesced && d.VirtualServers[service].Persistence != nil && !w.director.LeavesQuiesced() {
		return "with persistence, probes could stay on a server that has weight 0; expire_quiescent_template prevents that"
	}

	if capacity >= tightCapacity || capacity == 0 {
		return ""
	}

	// A probe can take a client's place only while one is free. If the connections cannot be read, the service counts as idle.
	connections, _ := w.director.Connections(ctx, service)
	for address := range serving {
		load += connections[address]
	}
	if load < capacity {
		return "a probe would count toward a low upper_threshold"
	}
	return ""
}
