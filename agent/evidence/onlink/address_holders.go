package onlink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Holder is another host that replies to ARP or NDP for a virtual address.
type Holder struct {
	Instance string
	Address  netip.Addr
	MAC      string
	// Server is the host's address if it is a real server.
	Server netip.Addr
}

const (
	holderAttempts = 3
	holderTimeout  = 300 * time.Millisecond
	// timePerQuery spreads the attempts, because a switch with ARP inspection disables a port above 15 packets per second.
	timePerQuery = 200 * time.Millisecond
)

// whoHas is an ARP or NDP query on an interface.
type whoHas struct {
	index   int
	address netip.Addr
}

// Holders sends ARP and NDP queries for the addresses of the VRRP instances. It omits hosts that also reply for one
// of this host's own addresses: they proxy every query, as in some clouds.
func (d Director) Holders(ctx context.Context) (all []Holder, err error) {
	present, err := net.Interfaces()
	if err != nil {
		return nil, fmt.Errorf("list the network interfaces: %w", err)
	}

	own := map[string]bool{}
	for _, i := range present {
		own[i.HardwareAddr.String()] = true
	}
	for name := range d.Desired.VRRPInstances {
		delete(own, d.Running[name].VirtualMAC) // shared by all routers
	}

	queries, interfaces := d.holderQueries(present)
	servers, err := d.serverMACs(interfaces)
	if err != nil {
		return nil, err
	}

	var mu sync.Mutex
	proxies := map[string]bool{}
	var group errgroup.Group
	for _, by := range []neighbor.Protocol{neighbor.ARP{}, neighbor.NDP{}} {
		group.Go(func() error {
			return resolve(ctx, by, interfaces, queries, func(q whoHas, mac string) {
				mu.Lock()
				defer mu.Unlock()

				h := Holder{Instance: queries[q], Address: q.address, MAC: mac, Server: servers[mac]}
				switch {
				case own[mac] || slices.Contains(all, h):
				case h.Instance == "":
					proxies[mac] = true
				default:
					all = append(all, h)
				}
			})
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}

	slices.SortFunc(all, func(a, b Holder) int {
		return cmp.Or(cmp.Compare(a.Instance, b.Instance), a.Address.Compare(b.Address), cmp.Compare(a.MAC, b.MAC))
	})
	return slices.DeleteFunc(all, func(h Holder) bool { return proxies[h.MAC] }), nil
}

// holderQueries returns the queries to send, and their interfaces by index. A query for a VIP maps to the name of its
// instance. A query for one of this host's own addresses, which detects proxies, maps to "".
func (d Director) holderQueries(present []net.Interface) (map[whoHas]string, map[int]net.Interface) {
	queries := map[whoHas]string{}
	interfaces := map[int]net.Interface{}
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
		v := d.Desired.VRRPInstances[name]
		for iface, addresses := range v.AddressesOn() {
			at := slices.IndexFunc(present, func(i net.Interface) bool { return i.Name == iface })
			if at < 0 || len(present[at].HardwareAddr) != 6 {
				continue // the instance's status reports a missing interface
			}

			i := present[at]
			interfaces[i.Index] = i
			for _, p := range addresses {
				queries[whoHas{i.Index, p.Addr()}] = name
			}
		}
	}

	for index, i := range interfaces {
		for _, p := range d.Interfaces[i.Name].Addresses {
			if _, virtual := queries[whoHas{index, p.Addr()}]; !virtual {
				queries[whoHas{index, p.Addr()}] = ""
			}
		}
	}
	return queries, interfaces
}

// serverMACs returns the real servers in the interfaces' neighbor tables, by MAC. It omits the active director, which may
// also be a real server.
func (d Director) serverMACs(interfaces map[int]net.Interface) (map[string]netip.Addr, error) {
	isServer := map[netip.Addr]bool{}
	for key := range d.Desired.RealServers.All() {
		isServer[key.Address.Addr()] = true
	}
	for _, v := range d.Running {
		if active, err := netip.ParseAddr(v.ActiveRouter); err == nil {
			delete(isServer, active)
		}
	}

	servers := map[string]netip.Addr{}
	for index := range interfaces {
		for _, family := range []spec.Family{spec.IPv4, spec.IPv6} {
			neighbors, err := neighborsOn(index, family)
			if err != nil {
				return nil, err
			}
			for a, mac := range neighbors {
				other, seen := servers[mac.String()]
				isLowest := !seen || a.Less(other)
				if isServer[a] && isLowest {
					servers[mac.String()] = a
				}
			}
		}
	}
	return servers, nil
}

// requestFor builds a query that cannot direct a VIP's traffic to this host.
func requestFor(from net.Interface, address netip.Addr) (to net.HardwareAddr, packet []byte, err error) {
	source := netip.IPv4Unspecified()
	if address.Is6() {
		if source, err = linkLocal(from); err != nil {
			return nil, nil, err
		}
	}
	return neighbor.ProtocolOf(address).Request(from.HardwareAddr, source, address)
}

func linkLocal(i net.Interface) (netip.Addr, error) {
	addresses, err := i.Addrs()
	if err != nil {
		return netip.Addr{}, fmt.Errorf("list the addresses of %s: %w", i.Name, err)
	}
	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().Is6() && p.Addr().IsLinkLocalUnicast() {
			return p.Addr(), nil
		}
	}
	return netip.Addr{}, fmt.Errorf("%s has no link-local address to send probes from", i.Name)
}

// resolve sends each query several times, and calls found for each reply.
func resolve(ctx context.Context, by neighbor.Protocol, interfaces map[int]net.Interface, queries map[whoHas]string,
	found func(q whoHas, mac string),
) (err error) {
	s, err := listenForPackets(by.EtherType())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	for range holderAttempts {
		sent := 0
		for q := range queries {
			if neighbor.ProtocolOf(q.address) != by {
				continue
			}

			to, packet, err := requestFor(interfaces[q.index], q.address)
			if err == nil {
				err = s.send(q.index, to, packet)
			}
			if err != nil && !errors.Is(err, unix.ENETDOWN) {
				return fmt.Errorf("probe on %s for the owner of %s: %w", interfaces[q.index].Name, q.address, err)
			}
			sent++
		}
		if sent == 0 {
			return nil
		}

		wait := min(max(holderTimeout, time.Duration(sent)*timePerQuery), time.Second)
		err := s.receive(ctx, wait, func(h receivedPacket) bool {
			reply, ok := by.ParseReply(h.packet)
			if _, wanted := queries[whoHas{h.index, reply.Address}]; ok && wanted {
				found(whoHas{h.index, reply.Address}, h.from)
			}
			return false
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// neighborsOn returns the kernel's neighbor table for an interface.
func neighborsOn(index int, family spec.Family) (map[netip.Addr]net.HardwareAddr, error) {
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
