package detour

import (
	"errors"
	"maps"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockdiag"
)

// A connection from the successor to a VIP on the former holder is stranded once that VIP is local to both. No packet gets from
// the client to the server, not even a reset, so each host closes its own end.

// ResetStranded implements Network. It takes no lock, so that it cannot delay a move.
func (*Kernel) ResetStranded(vips []VIP, except ...Ports) (count int, absent []VIP, _ error) {
	suspects, absent, err := findStranded(vips, except)
	if err != nil || len(suspects) == 0 {
		return 0, absent, err
	}

	// A list is no snapshot. It can have only one end of a local connection that opens or closes meanwhile.
	confirmed, _, err := findStranded(vips, except)
	if err != nil {
		return 0, absent, err
	}
	maps.DeleteFunc(suspects, func(c connection, _ sockdiag.Socket) bool {
		_, isConfirmed := confirmed[c]
		return !isConfirmed
	})

	count, err = sockdiag.Abort(slices.Collect(maps.Values(suspects)))
	return count, absent, explain(err, "CONFIG_INET_DIAG_DESTROY", socketsModule)
}

// findStranded returns the clients of VIPs in service whose server is not on this host, and the VIPs that are not in service.
func findStranded(vips []VIP, except []Ports) (stranded map[connection]sockdiag.Socket, absent []VIP, _ error) {
	host, err := readInterfaces(new(netlink.Handle))
	if err != nil {
		return nil, nil, err
	}

	held := map[netip.Addr]link{}
	for _, vip := range drainable(vips) {
		if l, err := host.named(vip.Interface); err == nil && host.holds(vip.Address) {
			held[vip.Address] = l
		} else {
			absent = append(absent, vip)
		}
	}
	if len(held) == 0 {
		return nil, absent, nil
	}

	found, errList := listConnections()
	listening, err := sockdiag.ListeningPorts()
	if err = errors.Join(errList, err); err != nil {
		return nil, absent, err
	}

	stranded = map[connection]sockdiag.Socket{}
	for _, s := range found.sockets {
		l, isToVIP := held[s.Remote.Addr()]
		if !isToVIP || !l.carries(s) {
			continue
		}

		// Behind source NAT, a server sees a VIP as its client.
		isClient := !listening[s.Local.Port()]
		isBalanced := slices.ContainsFunc(except, func(p Ports) bool { return p.contains(s.Remote) })
		if isClient && s.Receives && !isBalanced {
			stranded[connection{s.Local, s.Remote}] = s
		}
	}

	for server := range found.all() {
		delete(stranded, connection{local: server.remote, remote: server.local})
	}
	return stranded, absent, nil
}

// carries reports whether a socket is in the routing domain of an interface. In another VRF, the same address is another host.
func (l link) carries(s sockdiag.Socket) bool {
	domain := 0
	if _, inVRF := l.Slave.(*netlink.VrfSlave); inVRF {
		domain = l.MasterIndex
	}
	return s.Interface == domain || s.Interface == l.Index
}

// ResetFrom implements Network.
func (k *Kernel) ResetFrom(clients []netip.Addr, vips []VIP, except ...Ports) (int, error) {
	found, err := k.census.recent(addressesOf(vips))
	if err != nil {
		return 0, err
	}

	isOther := func(c connection) bool { return !slices.Contains(clients, c.remote.Addr()) }
	return found.without(except).omit(isOther).abort()
}
