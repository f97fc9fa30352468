package vrrp

import (
	"cmp"
	"fmt"
)

// monitoredInterface is an interface that has addresses of instances, as the last update found it. Adverts may use a
// different interface.
type monitoredInterface struct {
	index int
	// fault explains why the interface does not work, or is "".
	fault string
	// missing is set if the interface does not exist.
	missing bool
	// hardware is the last known MAC, or "" where no neighbors learn it.
	hardware string
	// announcements is nil if announcements cannot be received.
	announcements *announcementListener
}

// inspectMonitoredInterfaces inspects the interfaces of all addresses, and listens for announcements there.
func (e *Engine) inspectMonitoredInterfaces() {
	before := e.monitoredInterfaces
	e.monitoredInterfaces = make(map[interfaceFamily]monitoredInterface, len(before))
	for _, inst := range e.instances {
		// An interface with a virtual MAC is not monitored, because neighbors already know that MAC.
		virtual := virtualLinkName(inst.spec)
		for _, p := range inst.vips {
			if _, done := e.monitoredInterfaces[p.on()]; !done && p.iface != virtual {
				e.monitoredInterfaces[p.on()] = e.inspectMonitoredInterface(p.on(), before[p.on()])
			}
		}
	}

	for on, was := range before {
		if was.announcements != e.monitoredInterfaces[on].announcements {
			e.stopListening(on, was.announcements)
		}
	}
}

func (e *Engine) inspectMonitoredInterface(on interfaceFamily, was monitoredInterface) monitoredInterface {
	is := was
	is.fault, is.missing = "", false
	is.hardware = cmp.Or(e.Interfaces.HardwareAddress(on.iface), was.hardware)

	index, err := e.Interfaces.Carrier(on.iface)
	if err != nil {
		is.fault = err.Error()
		is.missing = index == 0
		return is
	}

	// A new interface of the same name needs another socket.
	if index != was.index {
		is.index = index
		is.announcements = nil
		if is.hardware != "" {
			is.announcements = e.listenForAnnouncements(on, index)
		}
	}
	return is
}

// listenForAnnouncements returns nil if announcements cannot be received. Then a router that yields removes its addresses
// immediately.
func (e *Engine) listenForAnnouncements(on interfaceFamily, index int) *announcementListener {
	source, err := e.Network.Announcements(on.iface, index, on.family)
	if err != nil {
		e.Log.Warn("unable to receive address announcements: a handover may drop requests", "interface", on.iface, "error", err)
	}
	if err != nil || source == nil {
		return nil
	}
	return newAnnouncementListener(source, e.scheduler)
}

func (e *Engine) stopListening(on interfaceFamily, l *announcementListener) {
	if err := l.close(); err != nil {
		e.Log.Warn("unable to close the socket for announcements", "interface", on.iface, "error", err)
	}
}

// monitoredInterfacesOf returns the interfaces of these addresses, but not one with a virtual MAC.
func (e *Engine) monitoredInterfacesOf(addresses []placedVIP) map[interfaceFamily]monitoredInterface {
	all := map[interfaceFamily]monitoredInterface{}
	for _, p := range addresses {
		if is, inspected := e.monitoredInterfaces[p.on()]; inspected {
			all[p.on()] = is
		}
	}
	return all
}

// addressFault returns why the instance cannot serve an address on an interface other than the advert interface, or "". An
// interface may be down if it has only excluded addresses, or if the instance tracks it with a weight.
func (e *Engine) addressFault(inst *instance) string {
	for i, p := range inst.vips {
		is := e.monitoredInterfaces[p.on()]
		if is.fault == "" || p.iface == inst.spec.Interface {
			continue
		}

		excluded := i >= len(inst.spec.VirtualAddresses)
		mayBeDown := excluded || inst.spec.TrackInterfaces[p.iface].Weight != 0
		if is.missing || !mayBeDown {
			return fmt.Sprintf("%s: the address %s is configured on it", is.fault, p.prefix)
		}
	}
	return ""
}
