package doctor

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

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// holder is another machine that says that it has a virtual address.
type holder struct {
	instance string
	address  netip.Addr
	mac      string
	// server is the real server that it is, if it is one.
	server netip.Addr
}

const (
	holderAttempts = 3
	holderTimeout  = 300 * time.Millisecond
)

// whoHas is a question on an interface.
type whoHas struct {
	index   int
	address netip.Addr
}

// askForHolders asks on the networks of VRRP instances who has their addresses. Machines that also claim an address of
// this one alone answer for everybody, as some clouds do, and are left out.
func (d *Director) askForHolders(ctx context.Context) (all []holder, err error) {
	present, err := net.Interfaces()
	if err != nil {
		return nil, fmt.Errorf("list the network interfaces: %w", err)
	}
	own := map[string]bool{}
	for _, i := range present {
		own[i.HardwareAddr.String()] = true
	}
	questions := map[whoHas]string{} // with the instance; "" for an address of this machine alone
	interfaces := map[int]net.Interface{}
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
		v := d.Desired.VRRPInstances[name]
		delete(own, d.Status.VRRPInstances[name].VirtualMAC) // all routers have the same
		for iface, addresses := range v.AddressesOn() {
			at := slices.IndexFunc(present, func(i net.Interface) bool { return i.Name == iface })
			if at < 0 || len(present[at].HardwareAddr) != 6 {
				continue // the instance's status says if it is missing
			}
			i := present[at]
			interfaces[i.Index] = i
			for _, p := range addresses {
				questions[whoHas{i.Index, p.Addr()}] = name
			}
		}
	}
	for index, i := range interfaces {
		for _, p := range d.Status.Facts.Interfaces[i.Name].Addresses {
			if _, virtual := questions[whoHas{index, p.Addr()}]; !virtual {
				questions[whoHas{index, p.Addr()}] = ""
			}
		}
	}
	servers, err := d.serverMACs(interfaces)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	forEverybody := map[string]bool{}
	var asking errgroup.Group
	for _, by := range []resolution{arpProbe{}, neighbourDiscovery{}} {
		asking.Go(func() error {
			return ask(ctx, by, interfaces, questions, func(q whoHas, mac string) {
				mu.Lock()
				defer mu.Unlock()
				h := holder{instance: questions[q], address: q.address, mac: mac, server: servers[mac]}
				switch {
				case own[mac] || slices.Contains(all, h):
				case h.instance == "":
					forEverybody[mac] = true
				default:
					all = append(all, h)
				}
			})
		})
	}
	if err := asking.Wait(); err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b holder) int {
		return cmp.Or(cmp.Compare(a.instance, b.instance), a.address.Compare(b.address), cmp.Compare(a.mac, b.mac))
	})
	return slices.DeleteFunc(all, func(h holder) bool { return forEverybody[h.mac] }), nil
}

// serverMACs returns the real servers on the interfaces' networks by their MACs, as far as the kernel knows them.
// Directors may be real servers, too: the active one is none here.
func (d *Director) serverMACs(interfaces map[int]net.Interface) (map[string]netip.Addr, error) {
	is := map[netip.Addr]bool{}
	for key := range d.Desired.RealServers.All() {
		is[key.Address.Addr()] = true
	}
	for _, v := range d.Status.VRRPInstances {
		if active, err := netip.ParseAddr(v.ActiveRouter); err == nil {
			delete(is, active)
		}
	}
	servers := map[string]netip.Addr{}
	for index := range interfaces {
		for _, family := range []spec.Family{spec.IPv4, spec.IPv6} {
			neighbours, err := neighboursOn(index, family)
			if err != nil {
				return nil, err
			}
			for a, mac := range neighbours {
				if known, ok := servers[mac.String()]; is[a] && (!ok || a.Less(known)) {
					servers[mac.String()] = a
				}
			}
		}
	}
	return servers, nil
}

// resolution is a protocol that asks for the MAC of an address.
type resolution interface {
	etherType() uint16
	// question returns the MAC and the packet of a question; nil for an address of another family.
	question(from net.Interface, address netip.Addr) (to net.HardwareAddr, packet []byte, err error)
	// answer returns the address that an answer is about.
	answer(packet []byte) (address netip.Addr, ok bool)
}

// ask asks several times, and calls found for each answer.
func ask(ctx context.Context, by resolution, interfaces map[int]net.Interface, questions map[whoHas]string,
	found func(q whoHas, mac string),
) (err error) {
	s, err := listenForPackets(by.etherType())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	for range holderAttempts {
		asked := false
		for q := range questions {
			to, packet, err := by.question(interfaces[q.index], q.address)
			if packet == nil && err == nil {
				continue
			}
			if err == nil {
				err = s.send(q.index, to, packet)
			}
			if err != nil && !errors.Is(err, unix.ENETDOWN) {
				return fmt.Errorf("probe on %s for the owner of %s: %w", interfaces[q.index].Name, q.address, err)
			}
			asked = true
		}
		if !asked {
			return nil
		}
		err := s.receive(ctx, holderTimeout, func(h heard) bool {
			address, ok := by.answer(h.packet)
			if _, wanted := questions[whoHas{h.index, address}]; ok && wanted {
				found(whoHas{h.index, address}, h.from)
			}
			return false
		})
		if err != nil {
			return err
		}
	}
	return nil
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
