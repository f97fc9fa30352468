package vrrp

import (
	"maps"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// interfaceFacts is the state of an interface during one update.
type interfaceFacts struct {
	port    *port
	primary netip.Addr
	err     error
	// addressMissing is set if the only problem is that the interface lacks the address to send adverts from.
	addressMissing bool
}

// inspectInterface returns the state of an interface and opens a port on it. A new interface of the same name gets a
// new port. One that is merely down keeps its port.
func (e *Engine) inspectInterface(on interfaceFamily) interfaceFacts {
	index, primary, err := e.Interfaces.Source(on.iface, on.family)
	if held := e.linkUpHold(on.iface, index); held != nil {
		return interfaceFacts{port: e.ports[on], err: held}
	}
	return e.factsOf(on, index, primary, err)
}

// inspectUntrackedInterfaces is inspectInterface for the instances that ignore the state of their link. It comes first,
// because it may replace a port that the other instances would still refer to.
func (e *Engine) inspectUntrackedInterfaces(names []string) map[interfaceFamily]interfaceFacts {
	all := map[interfaceFamily]interfaceFacts{}
	for _, name := range names {
		inst := e.instances[name]
		if inst.spec.TracksPrimaryInterface() {
			continue
		}

		on := inst.interfaceFamily()
		if _, done := all[on]; !done {
			index, primary, err := e.Interfaces.SourceWhileDown(on.iface, on.family)
			all[on] = e.factsOf(on, index, primary, err)
		}
	}
	return all
}

// factsOf completes the result of Interfaces.Source with a port.
func (e *Engine) factsOf(on interfaceFamily, index int, primary netip.Addr, err error) interfaceFacts {
	p := e.ports[on]
	present := p != nil && p.index == index
	if err != nil && !present {
		return interfaceFacts{port: p, err: err}
	}

	f := interfaceFacts{
		port:           p,
		primary:        primary,
		err:            err,
		addressMissing: err != nil,
	}
	if present {
		return f
	}

	conn, err := e.Network.Open(on.iface, index, on.family)
	if err != nil {
		return interfaceFacts{err: err}
	}
	f.port = e.addPort(on, index, conn)
	return f
}

// ensureVirtualPort creates the instance's interface with the virtual MAC, and a port on it. Unicast needs no port: its
// adverts are sent from the interface's own MAC, and switches learn the virtual MAC from announcements.
func (e *Engine) ensureVirtualPort(inst *instance, f interfaceFacts) (*port, error) {
	l, has := inst.spec.VirtualLink()
	if !has {
		return nil, nil
	}

	var addresses []netip.Prefix
	for _, place := range inst.vips {
		if place.iface == l.Name {
			addresses = append(addresses, place.prefix)
		}
	}
	index, err := e.VirtualLinks.EnsureLink(l, addresses)
	if err != nil || inst.spec.Unicasts() {
		return nil, err
	}

	on := inst.virtualInterfaceFamily()
	if p := e.ports[on]; p != nil && p.index == index {
		return p, nil
	}

	conn, err := e.Network.OpenVirtual(l, f.port.index, index, on.family, f.port.conn)
	if err != nil {
		return nil, err
	}
	return e.addPort(on, index, conn), nil
}

// addPort adds a port, in place of an older one for the same interface and family.
func (e *Engine) addPort(on interfaceFamily, index int, conn Conn) *port {
	if old := e.ports[on]; old != nil {
		e.closePort(old)
	}

	p := newPort(on, index, conn, e.Log)
	e.ports[on] = p
	p.starting.Store(true)

	l := e.loop
	l.Post(func() { l.ports = append(l.ports, p) })
	e.receiver.addPort(p)
	return p
}

// closeUnusedPorts closes ports without instances.
func (e *Engine) closeUnusedPorts() {
	unused := maps.Clone(e.ports)
	for _, inst := range e.instances {
		delete(unused, inst.interfaceFamily())
		if !inst.spec.Unicasts() {
			delete(unused, inst.virtualInterfaceFamily())
		}
		if len(unused) == 0 {
			return
		}
	}

	for on, p := range unused {
		e.closePort(p)
		delete(e.ports, on)
	}
}

// closePort closes the port here, because that may take time.
func (e *Engine) closePort(p *port) {
	l := e.loop
	l.Post(func() { l.removePort(p) })
	l.Flush()
	e.receiver.removePort(p)

	if err := p.close(); err != nil {
		e.Log.Warn("unable to close the VRRP socket", "interface", p.iface, "error", err)
	}
}

// interfaceFamily is where the instance sends its adverts.
func (inst *instance) interfaceFamily() interfaceFamily {
	return interfaceFamily{inst.spec.Interface, inst.spec.Family()}
}

// virtualInterfaceFamily is the same on the interface with the virtual MAC.
func (inst *instance) virtualInterfaceFamily() interfaceFamily {
	return interfaceFamily{virtualLinkName(inst.spec), inst.spec.Family()}
}

// interfaceFamily identifies a port: instances with the same interface and address family share one.
type interfaceFamily struct {
	iface  string
	family spec.Family
}
