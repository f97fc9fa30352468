package detour

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/mdlayher/arp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
)

// The former holder keeps a copy of each VIP on the loopback interface, with a lifetime. NDP ignores the addresses of other
// interfaces. ARP does not, so a table mutes it for these VIPs. Unlike arp_ignore, that affects no other address and expires.
const (
	muteChain, mutedSet = "mute", "muted"
	// muteTimeout outlasts the copy, which the kernel removes a little late.
	muteTimeout = Lease + 3*time.Second
)

var loopback = &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: loopbackIndex}}

// kept is the former holder's side of a drain.
type kept struct {
	vips []VIP
	// muted is what the ARP table has: the source that replaces each VIP.
	muted map[netip.Addr]netip.Addr
	// dropsRequests is set once the kernel has refused to replace a source. Packets from the VIPs then reach only known
	// neighbors, which the kernel confirms from its own address.
	dropsRequests bool
	// internal has the connections of this host to itself that have been open since the first Count, and is nil before.
	internal map[connection]bool
}

func arpTable(drain string) nft.Table {
	return nft.Table{Family: nftables.TableFamilyARP, Name: tablePrefix + drain}
}

// Keep implements Network.
func (k *Kernel) Keep(name string, vips []VIP) error {
	return k.withInterfaces(func(host interfaces) error {
		for _, vip := range vips {
			link, err := host.named(vip.Interface)
			if err != nil {
				return err
			}
			if _, inVRF := link.Slave.(*netlink.VrfSlave); inVRF {
				return fmt.Errorf("%w: %s", ErrVRF, vip.Interface)
			}
		}

		if k.keeping[name] == nil {
			k.keeping[name] = &kept{}
		}
		drain := k.keeping[name]
		dropped := addressesOf(drain.vips)
		drain.vips = drainable(vips)
		for _, vip := range vips {
			delete(dropped, vip.Address)
		}

		// No copy may exist without its ARP rules.
		if err := k.removeCopies(host, func(a netip.Addr) bool { return dropped[a] }); err != nil {
			return err
		}
		if err := k.mute(name, host); err != nil {
			return explain(err, "nftables for the arp family", "nf_tables")
		}
		if err := k.addCopies(host, drain.vips); err != nil {
			return err
		}

		return explain(k.countArrivals(name, drain.vips), "nftables for the netdev family", "nf_tables")
	})
}

// Release implements Network.
func (k *Kernel) Release(name string) error {
	return k.withInterfaces(func(host interfaces) error {
		drain := k.keeping[name]
		if drain == nil {
			return nil
		}
		delete(k.keeping, name)

		vips := addressesOf(drain.vips)
		if err := k.removeCopies(host, func(a netip.Addr) bool { return vips[a] }); err != nil {
			return err
		}
		return errors.Join(arpTable(name).Remove(k.netfilter), arrivalsTable(name).Remove(k.netfilter))
	})
}

func (k *Kernel) addCopies(host interfaces, vips []VIP) error {
	// A director that is also a real server has the VIP there for good.
	missing := addressesOf(vips)
	for _, a := range host.loopbackAddresses() {
		if !IsCopy(a) {
			delete(missing, addressOf(a))
		}
	}

	for vip := range missing {
		if !slices.ContainsFunc(host.loopbackAddresses(), func(a netlink.Addr) bool { return addressOf(a) == vip }) {
			k.cache.Invalidate()
		}

		// With this scope and no preferred lifetime, new connections to other hosts do not use the copy as their source.
		err := k.routing.AddrReplace(loopback, &netlink.Addr{
			IPNet:     netlink.NewIPNet(vip.AsSlice()),
			Broadcast: net.IPv4zero,
			Scope:     unix.RT_SCOPE_HOST,
			Flags:     unix.IFA_F_NODAD | unix.IFA_F_NOPREFIXROUTE,
			ValidLft:  int(Lease.Seconds()),
		})
		if err != nil {
			return fmt.Errorf("add %s to the loopback interface: %w", vip, err)
		}
	}
	return nil
}

// IsCopy recognizes an address that Keep has added. It needs no ledger, because no other loopback address is so short-lived.
func IsCopy(a netlink.Addr) bool {
	expiresSoon := a.Flags&unix.IFA_F_PERMANENT == 0 && a.ValidLft <= int(Lease.Seconds())
	return a.LinkIndex == loopbackIndex && expiresSoon && a.Flags&unix.IFA_F_NOPREFIXROUTE != 0
}

func (k *Kernel) removeCopies(host interfaces, selects func(netip.Addr) bool) error {
	for _, a := range host.loopbackAddresses() {
		if !IsCopy(a) || !selects(addressOf(a)) {
			continue
		}

		err := k.routing.AddrDel(loopback, &netlink.Addr{IPNet: a.IPNet})
		if err != nil && !errors.Is(err, unix.EADDRNOTAVAIL) {
			return fmt.Errorf("remove %s from the loopback interface: %w", a.IP, err)
		}
	}
	return nil
}

// toMute returns the IPv4 VIPs that are not in service here, with the source that replaces each.
func (d *kept) toMute(host interfaces) map[netip.Addr]netip.Addr {
	sources := map[netip.Addr]netip.Addr{}
	for _, vip := range d.vips {
		if vip.Address.Is4() && !host.holds(vip.Address) {
			link, _ := host.named(vip.Interface) // a missing interface has no addresses
			sources[vip.Address] = link.arpSource(vip.Address)
		}
	}
	return sources
}

// mute writes the ARP table of a drain. It does so even while the VIPs are held, so that a failure precedes the move.
func (k *Kernel) mute(name string, host interfaces) error {
	err := k.writeARPTable(name, host)

	// Recent kernels let no rule change a packet in a user namespace, such as that of an unprivileged container.
	if drain := k.keeping[name]; errors.Is(err, unix.EPERM) && !drain.dropsRequests {
		drain.dropsRequests = true
		return k.writeARPTable(name, host)
	}
	return err
}

func (k *Kernel) writeARPTable(name string, host interfaces) error {
	const arpOutput = 1 // NF_ARP_OUT
	operation, sender := inNetworkHeader(6, 2), inNetworkHeader(14, net.IPv4len)

	drain := k.keeping[name]
	if !slices.ContainsFunc(drain.vips, func(vip VIP) bool { return vip.Address.Is4() }) {
		return nil
	}

	tx := nft.Transaction{Table: arpTable(name)}
	tx.AddTable()
	tx.AddExpiringSet(mutedSet, nftables.TypeIPAddr, muteTimeout)
	tx.EmptySet(mutedSet)
	tx.EmptyChain(muteChain, nft.HookAt(arpOutput, actingPriority))
	tx.AddRule(muteChain, slices.Concat(operation.is(0, byte(arp.OperationReply)), sender.in(mutedSet), drop()))

	// A request from the VIP would direct the neighbor's packets for the VIP here, too.
	sources := drain.toMute(host)
	for vip, source := range sources {
		action := sender.becomes(source.AsSlice())
		if drain.dropsRequests {
			action = drop()
		}

		tx.AddElements(mutedSet, [][]byte{vip.AsSlice()})
		tx.AddRule(muteChain, slices.Concat(sender.is(vip.AsSlice()...), sender.in(mutedSet), action))
	}

	if err := tx.Commit(k.netfilter); err != nil {
		return err
	}
	drain.muted = sources
	return nil
}

// followMoves updates the ARP tables of the VIPs that have left or returned.
func (k *Kernel) followMoves(host interfaces) {
	for name, drain := range k.keeping {
		if !maps.Equal(drain.muted, drain.toMute(host)) {
			_ = k.mute(name, host) // the next Keep tries again, and reports a failure
		}
	}
}
