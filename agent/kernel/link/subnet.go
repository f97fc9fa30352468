package link

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// The first IPv4 address of a subnet on an interface is its primary address. The host's own connections use it as their
// source. When it is removed, the kernel removes the other addresses of the subnet, too, unless promote_secondaries is set
// (ip-sysctl). A virtual address becomes the first one if the host's own address is added after it.
//
// Therefore addresses are removed with promote_secondaries set (removeKeepingOthers), and a virtual address never stays
// before the host's own (preferOwnAddresses).

// removeKeepingOthers sends requests, some of which remove IPv4 addresses, without losing others. It sets and resets
// promote_secondaries in the same batch, so no other process sees the change, and a killed process does not leave it set.
func (d kernelDevice) removeKeepingOthers(index int, requests []*nl.NetlinkRequest) []error {
	promotes, err := d.lister.promotes(index)
	if promotes || err != nil { // without the interface, the requests fail with the right error
		return d.batch.do(requests)
	}

	all := make([]*nl.NetlinkRequest, 0, len(requests)+2)
	all = append(all, promoteRequest(index, 1))
	all = append(all, requests...)
	all = append(all, promoteRequest(index, 0))
	return d.batch.do(all)[1 : len(requests)+1]
}

// preferOwnAddresses makes the host's own address the first one of each IPv4 subnet. It removes our addresses before it and
// adds them again. IPv6 addresses are deprecated for the same purpose.
func (d kernelDevice) preferOwnAddresses(iface string, ours func(netip.Prefix) bool) error {
	l, err := d.link(iface)
	if isAbsent(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("inspect interface %s: %w", iface, err)
	}
	if d.virtual.isOurs(l) {
		return nil
	}

	list, err := d.list(l)
	if errors.Is(err, netlink.ErrDumpInterrupted) || isAbsent(err) {
		return nil // the next call finds the first address
	}
	if err != nil {
		return fmt.Errorf("list the addresses of %s: %w", iface, err)
	}

	d.deprecate(l, list, ours, addrOf)

	var requests []*nl.NetlinkRequest
	for _, p := range precedingOwn(list, ours) {
		requests = append(requests,
			addressRequest(unix.RTM_DELADDR, 0, l.Attrs().Index, addrOf(p)),
			addressRequest(unix.RTM_NEWADDR, unix.NLM_F_CREATE|unix.NLM_F_EXCL, l.Attrs().Index,
				d.lifetimes.limit(d.labels.addrOf(iface, p))))
	}
	if len(requests) == 0 {
		return nil
	}

	outcomes := d.removeKeepingOthers(l.Attrs().Index, requests)
	d.retryNeighbors(l.Attrs().Index)

	var errs []error
	// Each address has two outcomes: that of removing it, and that of adding it again.
	for i := 1; i < len(outcomes); i += 2 {
		if outcomes[i] != nil && !errors.Is(outcomes[i], unix.EEXIST) {
			errs = append(errs, fmt.Errorf("reorder a virtual address after %s's own: %w", iface, outcomes[i]))
		}
	}
	return errors.Join(errs...)
}

// deprecate restores the deprecated state of our IPv6 addresses. If another process has renewed one, the host's own
// connections could use it as their source (RFC 6724 §5, rule 3). The next call finds failures.
func (d kernelDevice) deprecate(
	l netlink.Link,
	list []address,
	ours func(netip.Prefix) bool,
	as func(netip.Prefix) *netlink.Addr,
) {
	var requests []*nl.NetlinkRequest
	for _, a := range list {
		preferred := a.prefix.Addr().Is6() && a.flags&unix.IFA_F_DEPRECATED == 0
		if preferred && ours(a.prefix) {
			deprecated := d.lifetimes.limit(as(a.prefix))
			requests = append(requests, addressRequest(unix.RTM_NEWADDR, unix.NLM_F_REPLACE, l.Attrs().Index, deprecated))
		}
	}
	d.batch.do(requests)
}

// precedingOwn returns our addresses that the kernel lists before the host's own first address of the same subnet.
func precedingOwn(list []address, ours func(netip.Prefix) bool) (all []netip.Prefix) {
	waiting := map[netip.Prefix][]netip.Prefix{} // by subnet
	own := map[netip.Prefix]bool{}
	for _, a := range list {
		p := a.prefix
		switch subnet := p.Masked(); {
		case p.Addr().Is6(), own[subnet]:
		case ours(p):
			waiting[subnet] = append(waiting[subnet], p)
		default:
			own[subnet] = true
			all = append(all, waiting[subnet]...)
		}
	}
	return all
}

// hasSubnet reports whether one of the addresses can have secondary addresses: an IPv4 address that is not a host prefix.
func hasSubnet(addresses []netip.Prefix) bool {
	return slices.ContainsFunc(addresses, func(p netip.Prefix) bool { return p.Addr().Is4() && !p.IsSingleIP() })
}

// From linux/if_link.h and linux/ip.h.
const (
	iflaInetConf             = 1
	devconfPromoteSecondary  = 20
	devconfPromoteSecondary0 = devconfPromoteSecondary - 1 // the list of values starts at 0
)

// promotes reports whether promote_secondaries is set on the interface.
func (l *addressLister) promotes(index int) (bool, error) {
	r := nl.NewNetlinkRequest(unix.RTM_GETLINK, 0)
	r.Sockets = map[int]*nl.SocketHandle{unix.NETLINK_ROUTE: l.socket}
	head := nl.NewIfInfomsg(unix.AF_UNSPEC)
	head.Index = int32(index)
	r.AddData(head)

	messages, err := r.Execute(unix.NETLINK_ROUTE, 0)
	if err != nil {
		return false, err
	}

	for _, m := range messages {
		values := nestedAttribute(m[nl.DeserializeIfInfomsg(m).Len():], unix.IFLA_AF_SPEC, unix.AF_INET, iflaInetConf)
		if at := 4 * devconfPromoteSecondary0; len(values) >= at+4 {
			return binary.NativeEndian.Uint32(values[at:]) != 0, nil
		}
	}
	return false, errors.New("the kernel does not report promote_secondaries")
}

// nestedAttribute follows a path of attribute types, and returns the last one or nil.
func nestedAttribute(b []byte, path ...uint16) []byte {
	for _, kind := range path {
		attributes, err := nl.ParseRouteAttr(b)
		i := slices.IndexFunc(
			attributes,
			func(a syscall.NetlinkRouteAttr) bool { return a.Attr.Type&nl.NLA_TYPE_MASK == kind },
		)
		if err != nil || i < 0 {
			return nil
		}
		b = attributes[i].Value
	}
	return b
}

// promoteRequest sets promote_secondaries through netlink, because /proc/sys may be read-only.
func promoteRequest(index int, value uint32) *nl.NetlinkRequest {
	head := nl.NewIfInfomsg(unix.AF_UNSPEC)
	head.Index = int32(index)
	families := nl.NewRtAttr(unix.IFLA_AF_SPEC, nil)
	settings := families.AddRtAttr(unix.AF_INET, nil).AddRtAttr(iflaInetConf, nil)
	settings.AddRtAttr(devconfPromoteSecondary, nl.Uint32Attr(value))

	r := nl.NewNetlinkRequest(unix.RTM_SETLINK, 0)
	r.AddData(head)
	r.AddData(families)
	return r
}

// retryNeighbors makes the kernel send another ARP request immediately for IPv4 neighbors that have not replied yet.
// Otherwise it would wait for a second.
//
// The kernel uses the first address of the subnet as the sender (arp_announce in ip-sysctl). While that was a virtual
// address, real servers with direct routing did not reply, because they have the address, too.
func (d kernelDevice) retryNeighbors(index int) {
	// A missed entry only delays its resolution by a second.
	neighbors, _ := allowPartial(d.handle.NeighList(index, netlink.FAMILY_V4))
	for _, n := range neighbors {
		if n.State == netlink.NUD_INCOMPLETE {
			n.State = netlink.NUD_NONE // deleting the entry would drop the packets that are queued on it
			_ = d.handle.NeighSet(&n)
		}
	}
}
