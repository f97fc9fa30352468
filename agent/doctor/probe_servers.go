package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	probeAttempts = 3
	probeTimeout  = 500 * time.Millisecond
	// dialTimeout survives a lost packet: the kernel repeats a SYN or an address resolution after 1 s.
	dialTimeout = 2500 * time.Millisecond
	dialsAtOnce = 64
	// anyPort is asked where a service has every port: a refusal is an answer.
	anyPort = 80
)

// answer is a real server's response to a SYN that reaches it as a client's does, by the forwarding method of IPVS.
type answer struct {
	key    spec.ServerKey
	method spec.ForwardingMethod
	tunnel spec.TunnelOptions
	// at is the destination of the SYN: the VIP, or with NAT the server.
	at netip.AddrPort
	// translated means that the only client is the source NAT address.
	translated bool
	// clients are the sources of the SYNs with NAT, where the route back depends on the client.
	clients []netip.Addr
	// router is the one between this machine and a real server in direct routing, which can have none.
	router netip.Addr
	// alive and listens are about the server's own address: it answers there, and takes connections.
	alive, listens bool
	// answered and refused are about the SYN.
	answered, refused bool
	// segmentSize is what the server takes at most, and room is what fits on the way to it; 0 if that is not known.
	segmentSize, room int

	source netip.Addr
	index  int
	mac    net.HardwareAddr
}

// asked reports whether a SYN can be sent to the server.
func (a *answer) asked() bool {
	return a.alive && a.source.IsValid() && (a.mac != nil || a.method == spec.Tunnel)
}

func (a *answer) send(s *packetSocket, packet []byte) error {
	if a.method == spec.Tunnel {
		return sendThroughTunnel(a.key.Address.Addr(), a.tunnel, packet)
	}
	return s.send(a.index, a.mac, packet)
}

// probeServers sends a SYN to the real servers that pass their checks, or may fail them for lack of the VIP. It skips NAT
// services without clients, and firewall marks, whose addresses are not known.
func (d *Director) probeServers(ctx context.Context) (all []answer, err error) {
	own := d.ownAddresses()
	clients := sync.OnceValue(func() map[netip.AddrPort][]netip.Addr { return natClients(own, d.ownsConntrack) })
	for key, v := range d.Desired.RealServers.All() {
		service := d.Desired.VirtualServers[key.VirtualServer]
		status, known := d.Status.VirtualServers[key.VirtualServer].RealServers[key.Address.String()]
		method := v.Method(&service)
		_, local := own[key.Address.Addr()]
		if service.FirewallMark != 0 || local || known && !status.Healthy && service.VIPPath(v) == (spec.VIPPath{}) {
			continue
		}
		port := cmp.Or(uint16(service.Port), key.Address.Port(), anyPort)
		a := answer{key: key, method: method, tunnel: v.TunnelOptions(&service), at: netip.AddrPortFrom(service.Address, port)}
		if method == spec.NAT {
			a.at = netip.AddrPortFrom(key.Address.Addr(), cmp.Or(key.Address.Port(), port))
			if source := service.SourceAddress(); !source.IsValid() {
				a.clients = clients()[netip.AddrPortFrom(service.Address, uint16(service.Port))]
			} else if _, held := own[source]; held {
				a.clients, a.translated = []netip.Addr{source}, true
			}
			if a.clients == nil {
				continue
			}
		}
		all = append(all, a)
	}
	slices.SortFunc(all, func(a, b answer) int { return a.key.Compare(b.key) })
	// Services over TCP and UDP may share an address and a port. Their server would refuse a second SYN of one connection.
	type question struct {
		server netip.Addr
		at     netip.AddrPort
	}
	seen := map[question]bool{}
	all = slices.DeleteFunc(all, func(a answer) bool {
		q := question{a.key.Address.Addr(), a.at}
		was := seen[q]
		seen[q] = true
		return was
	})
	var ways errgroup.Group
	ways.SetLimit(dialsAtOnce)
	for i := range all {
		ways.Go(func() error { return d.findWay(ctx, &all[i], own) })
	}
	if err := ways.Wait(); err != nil {
		return nil, err
	}
	return all, errors.Join(askFamily(ctx, all, false), askFamily(ctx, all, true))
}

// findWay finds out whether a real server answers on its own address, and how packets reach it.
func (d *Director) findWay(ctx context.Context, a *answer, own map[netip.Addr]string) error {
	to := a.key.Address.Addr()
	dialing, end := context.WithTimeout(ctx, dialTimeout)
	defer end()
	// The kernel also learns the server's MAC by that.
	conn, err := (&net.Dialer{}).DialContext(dialing, "tcp", netip.AddrPortFrom(to, a.at.Port()).String())
	if err == nil {
		_ = conn.Close()
	}
	a.listens, a.alive = err == nil, err == nil || errors.Is(err, syscall.ECONNREFUSED)
	if !a.alive {
		return nil
	}
	routes, err := netlink.RouteGet(to.AsSlice())
	if err != nil || len(routes) == 0 {
		return fmt.Errorf("find the route to %s: %w", to, err)
	}
	route := routes[0]
	link, err := netlink.LinkByIndex(route.LinkIndex)
	if err != nil {
		return fmt.Errorf("find the interface to %s: %w", to, err)
	}
	a.index, a.room = route.LinkIndex, cmp.Or(route.MTU, link.Attrs().MTU)
	if source, ok := netip.AddrFromSlice(route.Src); ok {
		a.source = d.ownSource(source.Unmap(), a.at.Addr(), link.Attrs().Name, own)
	}
	if a.method == spec.Tunnel {
		return nil
	}
	nextHop := to
	if router, ok := netip.AddrFromSlice(route.Gw); ok {
		if nextHop = router.Unmap(); a.method != spec.NAT {
			a.router = nextHop
			return nil
		}
	}
	neighbours, err := neighboursOn(a.index, spec.FamilyOf(nextHop))
	a.mac = neighbours[nextHop]
	return err
}

// neighboursOn returns the MACs of the machines on an interface's network that the kernel knows.
func neighboursOn(index int, family spec.Family) (map[netip.Addr]net.HardwareAddr, error) {
	number := netlink.FAMILY_V4
	if family == spec.IPv6 {
		number = netlink.FAMILY_V6
	}
	found, err := netlink.NeighList(index, number)
	if err != nil {
		return nil, fmt.Errorf("list the neighbors: %w", err)
	}
	all := map[netip.Addr]net.HardwareAddr{}
	for _, n := range found {
		if a, ok := netip.AddrFromSlice(n.IP); ok && len(n.HardwareAddr) > 0 {
			all[a.Unmap()] = n.HardwareAddr
		}
	}
	return all, nil
}

// ownSource returns an address of this machine to ask from: the one that the kernel takes, unless it is virtual or of
// another family than the virtual address.
func (d *Director) ownSource(kernels, to netip.Addr, iface string, own map[netip.Addr]string) (found netip.Addr) {
	virtual := map[netip.Addr]bool{to: true}
	for _, v := range d.Desired.VRRPInstances {
		for _, addresses := range v.AddressesOn() {
			for _, p := range addresses {
				virtual[p.Addr()] = true
			}
		}
	}
	if kernels.Is4() == to.Is4() && !virtual[kernels] {
		return kernels
	}
	for a, on := range own {
		if a.Is4() == to.Is4() && a.IsGlobalUnicast() && !virtual[a] && (on == iface || !found.IsValid()) {
			found = a
		}
	}
	return found
}

// askFamily asks the servers of virtual addresses of a family for a connection, which is reset at once. The sequence
// number of a SYN is the place of the server in all.
func askFamily(ctx context.Context, all []answer, is6 bool) (err error) {
	waiting := 0
	macs := map[string]bool{}
	for i := range all {
		if a := &all[i]; a.at.Addr().Is6() == is6 && a.asked() {
			waiting++
			macs[a.mac.String()] = true
		}
	}
	if waiting == 0 {
		return nil
	}
	port, release, err := reservePort()
	if err != nil {
		return err
	}
	defer release()
	etherType := uint16(unix.ETH_P_IP)
	if is6 {
		etherType = unix.ETH_P_IPV6
	}
	s, err := listenForPackets(etherType, segmentsTo(port, is6)...)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	take := func(h heard) (enough bool) {
		said, ok := parseTCPAnswer(ipPayload(h.packet))
		if !ok || int64(said.sequence) >= int64(len(all)) {
			return false
		}
		a := &all[said.sequence]
		// A server that forwards packets may have sent the SYN on to the active director, and so to another server.
		byAnother := a.mac != nil && h.from != a.mac.String() && macs[h.from]
		if a.answered || byAnother || ipSource(h.packet) != a.at.Addr() {
			return false
		}
		a.answered, a.refused, a.segmentSize = true, said.refused, said.segmentSize
		if !said.refused { // otherwise it would wait for us
			_ = a.send(s, tcpPacket(netip.AddrPortFrom(a.source, port), a.at, said.sequence+1, tcpRST))
		}
		waiting--
		return waiting == 0
	}
	for attempt := range probeAttempts {
		for i := range all {
			a := &all[i]
			if a.at.Addr().Is6() != is6 || !a.asked() || a.answered {
				continue
			}
			if a.clients != nil {
				a.source = a.clients[attempt%len(a.clients)]
			}
			if err := a.send(s, tcpPacket(netip.AddrPortFrom(a.source, port), a.at, uint32(i), tcpSYN)); err != nil {
				return fmt.Errorf("probe real server %s at %s: %w", a.key, a.at, err)
			}
		}
		if err := s.receive(ctx, probeTimeout, take); err != nil || waiting == 0 {
			return err
		}
	}
	return nil
}

// reservePort returns a TCP port that nobody else gets until release is called.
func reservePort() (port uint16, release func(), err error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, nil, fmt.Errorf("reserve a port: %w", err)
	}
	err = unix.Bind(fd, &unix.SockaddrInet4{})
	if err == nil {
		var bound unix.Sockaddr
		if bound, err = unix.Getsockname(fd); err == nil {
			if a, ok := bound.(*unix.SockaddrInet4); ok {
				return uint16(a.Port), func() { _ = unix.Close(fd) }, nil
			}
		}
	}
	return 0, nil, errors.Join(fmt.Errorf("reserve a port: %w", err), unix.Close(fd))
}
