package link

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A virtual link is a private macvlan interface with the MAC of a virtual router. It has the router's addresses all the
// time, and is in the VRF of its parent.
//
// In service it is up. On standby it is down, and the local routes of its addresses are removed: the kernel keeps those of
// an interface that is merely down, and the host would accept packets to the addresses.
//
// A takeover then takes one system call, and the kernel restores all routes by itself. That takes 36 ms for 10,000
// addresses; adding them would take 309 ms. Deleting an interface takes the kernel 18 ms, so that never happens during a
// takeover.

// EnsureLink creates a virtual link on standby, or reverts external changes to the existing one, including its kernel
// settings. On standby it gets these addresses, which have to be claimed. EnsureLink returns the index.
//
// It is an error if another interface has the name, or if the parent has one of the addresses as its own.
func (k *Kernel) EnsureLink(l spec.VirtualLink, addresses []netip.Prefix) (index int, err error) {
	k.linksMu.Lock()
	defer k.linksMu.Unlock()

	own, err := k.ownAddresses(l.Parent, addresses)
	if err != nil {
		return 0, err
	}
	if len(own) > 0 {
		return 0, fmt.Errorf(
			"%s is an address of %s itself and uses its MAC: use an unused address%s",
			own[0].Addr(),
			l.Parent,
			k.removalAdvice(l.Parent, own[0].Addr()),
		)
	}

	made, err := k.netlink.ensureLink(l)
	if err != nil {
		return 0, fmt.Errorf("create interface %s with the virtual MAC on %s: %w", l.Name, l.Parent, err)
	}
	if err := k.settings.configure(l); err != nil {
		return 0, err
	}
	return made.Attrs().Index, k.addStandbyAddresses(made, addresses)
}

// addStandbyAddresses does nothing if the link is in service.
func (k *Kernel) addStandbyAddresses(l netlink.Link, addresses []netip.Prefix) error {
	if k.netlink.virtual.hasStandby(l.Attrs().Name, l.Attrs().Index, addresses) {
		return nil
	}

	k.mu.Lock() // keep the link from entering service concurrently
	defer k.mu.Unlock()

	l, err := k.netlink.link(l.Attrs().Name)
	if err != nil {
		return err
	}
	if isUp(l) {
		return nil
	}
	return k.netlink.addStandbyAddresses(l, addresses)
}

// ensureLink creates the macvlan, or returns the existing one.
func (d kernelDevice) ensureLink(l spec.VirtualLink) (netlink.Link, error) {
	parent, err := d.link(l.Parent)
	if err != nil {
		return nil, err
	}
	mac, err := net.ParseMAC(l.MAC)
	if err != nil {
		return nil, err
	}

	existing, err := d.link(l.Name)
	switch {
	case isAbsent(err):
		return d.createLink(l, parent, mac)
	case err != nil:
		return nil, err

	case !d.virtual.isOurName(l.Name):
		return nil, errors.New("an unmanaged interface has that name: remove or rename it")
	case !isVirtual(existing, parent):
		return nil, errors.New("an unmanaged interface has replaced the agent's: remove or rename it")

	case vrfOf(existing) != vrfOf(parent):
		// Moving the link to another VRF would leave its local routes in an unknown state.
		if err := d.handle.LinkDel(existing); err != nil {
			return nil, fmt.Errorf("remove it from its previous VRF: %w", err)
		}
		return d.createLink(l, parent, mac)
	case existing.Attrs().HardwareAddr.String() != mac.String():
		return existing, d.handle.LinkSetHardwareAddr(existing, mac)
	case existing.Attrs().RawFlags&unix.IFF_NOARP != 0:
		// An interrupted cycleLink leaves ARP off.
		return existing, d.handle.LinkSetARPOn(existing)
	}
	return existing, nil
}

// createLink records the macvlan in the ledger, and then creates it.
func (d kernelDevice) createLink(l spec.VirtualLink, parent netlink.Link, mac net.HardwareAddr) (netlink.Link, error) {
	if err := d.virtual.record(l); err != nil {
		return nil, err
	}

	attrs := netlink.NewLinkAttrs()
	attrs.Name = l.Name
	attrs.ParentIndex = parent.Attrs().Index
	attrs.HardwareAddr = mac
	attrs.MasterIndex = vrfOf(parent)
	if err := d.handle.LinkAdd(&netlink.Macvlan{LinkAttrs: attrs, Mode: netlink.MACVLAN_MODE_PRIVATE}); err != nil {
		return nil, fmt.Errorf("add a macvlan: %w", kmod.Explain(err, "macvlan"))
	}
	return d.link(l.Name)
}

func isVirtual(l, parent netlink.Link) bool {
	macvlan, ok := l.(*netlink.Macvlan)
	return ok && macvlan.Mode == netlink.MACVLAN_MODE_PRIVATE && l.Attrs().ParentIndex == parent.Attrs().Index
}

// addStandbyAddresses adds the addresses to a link on standby, without local routes. It skips link-local addresses,
// because the kernel removes them whenever a link goes down (addrconf_ifdown).
func (d kernelDevice) addStandbyAddresses(l netlink.Link, addresses []netip.Prefix) error {
	name := l.Attrs().Name

	// A partial list is enough, because the kernel rejects an address that exists already.
	list, err := allowPartial(d.list(l))
	if err != nil {
		return fmt.Errorf("list the addresses of %s: %w", name, err)
	}
	fresh := sets.Difference(addresses, prefixesOf(list))
	fresh = slices.DeleteFunc(fresh, func(p netip.Prefix) bool { return p.Addr().IsLinkLocalUnicast() })

	// The request after each address removes its route, so that the host never accepts packets to it.
	requests := make([]*nl.NetlinkRequest, 0, 2*len(fresh))
	for _, p := range fresh {
		requests = append(requests,
			addressRequest(unix.RTM_NEWADDR, unix.NLM_F_CREATE|unix.NLM_F_EXCL, l.Attrs().Index,
				d.labels.virtualAddrOf(name, p)),
			removeLocalRouteRequest(l, p.Addr())) // IPv6 routes, too, which exist until cycleLink
	}

	outcomes := d.batch.do(requests)
	for i, p := range fresh {
		if err := outcomes[2*i]; err != nil && !errors.Is(err, unix.EEXIST) {
			return fmt.Errorf("add %s to %s: %w", p, name, err)
		}
	}

	if hasIPv6(fresh) {
		if err := d.cycleLink(l); err != nil {
			return fmt.Errorf("bring %s up and down: %w", name, err)
		}

		// Bringing the link up has restored the local routes of its IPv4 addresses.
		if err := d.removeLocalRoutes(l); err != nil {
			return err
		}
	}

	d.virtual.setStandby(name, l.Attrs().Index, addresses)
	return nil
}

// cycleLink takes a link up and down again after IPv6 addresses were added while it was down. The kernel only restores the
// local routes of addresses that it has seen go down (fixup_permanent_addr). Without ARP the link joins no groups and sends
// no replies.
func (d kernelDevice) cycleLink(l netlink.Link) error {
	if _, err := d.awaitLocalRoutes6(l); err != nil {
		return err
	}

	for _, step := range []func(netlink.Link) error{
		d.handle.LinkSetARPOff, d.handle.LinkSetUp, d.handle.LinkSetDown, d.handle.LinkSetARPOn,
	} {
		if err := step(l); err != nil {
			return err
		}
	}
	return nil
}

// putIntoService brings a virtual link up with all addresses. It returns those that were not in service before.
func (d kernelDevice) putIntoService(l netlink.Link, addresses []netip.Prefix) (added []netip.Prefix, err error) {
	name := l.Attrs().Name
	wasUp := isUp(l)
	d.virtual.setStandingBy(name, 0)
	if !wasUp {
		if err := d.handle.LinkSetUp(l); err != nil {
			return nil, fmt.Errorf("bring %s up: %w", name, err)
		}
	}

	// A partial list is enough, because the kernel rejects an address that exists already.
	list, err := allowPartial(d.list(l))
	if err != nil {
		return nil, fmt.Errorf("list the addresses of %s: %w", name, err)
	}
	d.deprecate(l, list, func(p netip.Prefix) bool { return slices.Contains(addresses, p) }, virtualAddrOf)

	// A link that was just brought up is only now getting its routes, so a missing one is no defect there.
	var unrouted []netip.Prefix
	if wasUp {
		unrouted, err = d.awaitLocalRoutes6(l)
		if err != nil {
			return nil, err
		}
	}

	// An address that does not work, or has the wrong label, is removed and added again.
	ready := make([]netip.Prefix, 0, len(list))
	var unusable []netip.Prefix
	for _, a := range list {
		if p := a.prefix; usable(a) && !slices.Contains(unrouted, p) && d.labels.fits(name, a) {
			ready = append(ready, p)
		} else if slices.Contains(addresses, p) {
			// During duplicate address detection the kernel does not reply to solicitations for an address.
			unusable = append(unusable, p)
		}
	}
	d.requestEach(unix.RTM_DELADDR, 0, l, unusable)

	added, err = d.addInService(l, sets.Difference(addresses, ready))
	if !wasUp {
		added = addresses
	}
	return added, err
}

// addInService adds addresses to a virtual link that is up, and returns those that were new.
func (d kernelDevice) addInService(l netlink.Link, fresh []netip.Prefix) (added []netip.Prefix, err error) {
	name := l.Attrs().Name
	requests := make([]*nl.NetlinkRequest, len(fresh))
	for i, p := range fresh {
		a := d.lifetimes.limit(d.labels.virtualAddrOf(name, p))
		requests[i] = addressRequest(unix.RTM_NEWADDR, unix.NLM_F_CREATE|unix.NLM_F_EXCL, l.Attrs().Index, a)
	}

	outcomes := d.batch.do(requests)
	var errs []error
	for i, p := range fresh {
		switch err := outcomes[i]; {
		case err == nil:
			added = append(added, p)
		case !errors.Is(err, unix.EEXIST):
			errs = append(errs, fmt.Errorf("add %s to %s: %w", p, name, err))
		}
	}

	// A link on standby keeps only permanent IPv6 addresses, so those with a lifetime are new to the kernel.
	if d.lifetimes.valid > 0 {
		d.awaitSolicitedNodeGroups(l, added)
	}
	return added, errors.Join(errs...)
}

const (
	// localRouteTimeout bounds the wait for the local routes of IPv6 addresses.
	localRouteTimeout = 200 * time.Millisecond
	localRoutePoll    = time.Millisecond
)

// awaitLocalRoutes6 waits until the kernel has created the local routes of a link's IPv6 addresses. A kernel worker
// does that (addrconf_dad_work). If the link went down earlier, it would come up without those routes. It returns the
// addresses that have none after the timeout.
func (d kernelDevice) awaitLocalRoutes6(l netlink.Link) (unrouted []netip.Prefix, err error) {
	for deadline := time.Now().Add(localRouteTimeout); ; time.Sleep(localRoutePoll) {
		unrouted, err = d.withoutLocalRoute6(l)
		late := time.Now().After(deadline)

		switch {
		case errors.Is(err, netlink.ErrDumpInterrupted):
			// An interrupted list does not prove that any route is missing.
			if late {
				return nil, nil
			}
		case err != nil, len(unrouted) == 0, late:
			return unrouted, err
		}
	}
}

// withoutLocalRoute6 returns the IPv6 addresses of a link that have no local route.
func (d kernelDevice) withoutLocalRoute6(l netlink.Link) (unrouted []netip.Prefix, err error) {
	list, err := retryInterrupted(
		func() ([]address, error) { return d.lister.list(l.Attrs().Index, netlink.FAMILY_V6) },
	)
	if err != nil {
		return nil, fmt.Errorf("list the addresses of %s: %w", l.Attrs().Name, err)
	}
	if len(list) == 0 {
		return nil, nil
	}

	routes, err := retryInterrupted(func() ([]netlink.Route, error) {
		return d.filtering.RouteListFiltered(netlink.FAMILY_V6,
			&netlink.Route{Table: int(localTableOf(l)), LinkIndex: l.Attrs().Index, Type: unix.RTN_LOCAL},
			netlink.RT_FILTER_TABLE|netlink.RT_FILTER_OIF|netlink.RT_FILTER_TYPE)
	})
	if err != nil {
		return nil, fmt.Errorf("list the local routes of %s: %w", l.Attrs().Name, err)
	}

	existing := make(map[netip.Addr]bool, len(routes))
	for _, r := range routes {
		existing[destinationOf(r).Addr()] = true
	}
	for _, a := range list {
		if p := a.prefix; !existing[p.Addr()] {
			unrouted = append(unrouted, p)
		}
	}
	return unrouted, nil
}

// StandBy takes a virtual link out of service and reports whether it was up. It ignores interfaces that do not exist or
// are not ours.
func (k *Kernel) StandBy(name string) (wasUp bool, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()

	l, err := k.netlink.link(name)
	if isAbsent(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("inspect interface %s: %w", name, err)
	}
	if !k.netlink.virtual.isOurs(l) {
		return false, nil
	}

	// A link that is merely down may still have its local routes.
	wasUp = isUp(l)
	if !wasUp && k.netlink.virtual.isStandingBy(name, l.Attrs().Index) {
		return false, nil
	}

	if wasUp {
		if _, err := k.netlink.awaitLocalRoutes6(l); err != nil {
			return true, err
		}
	}
	if err := k.netlink.handle.LinkSetDown(l); err != nil {
		return wasUp, fmt.Errorf("bring %s down: %w", name, err)
	}
	if err := k.netlink.removeLocalRoutes(l); err != nil {
		return wasUp, err
	}

	k.netlink.virtual.setStandingBy(name, l.Attrs().Index)
	return wasUp, nil
}

// removeLocalRoutes removes the local routes of a link's addresses.
func (d kernelDevice) removeLocalRoutes(l netlink.Link) error {
	list, err := d.list(l)
	if err != nil {
		return fmt.Errorf("list the addresses of %s: %w", l.Attrs().Name, err)
	}

	requests := make([]*nl.NetlinkRequest, len(list))
	for i, a := range list {
		requests[i] = removeLocalRouteRequest(l, a.prefix.Addr())
	}
	for i, err := range d.batch.do(requests) {
		if err != nil && !errors.Is(err, unix.ESRCH) {
			return fmt.Errorf("remove the local route of %s: %w", list[i].prefix, err)
		}
	}
	return nil
}

// RetainLinks deletes all of our virtual links that are not listed, and restores the settings of parents without any.
func (k *Kernel) RetainLinks(links []spec.VirtualLink) error {
	k.linksMu.Lock()
	defer k.linksMu.Unlock()

	var errs []error
	for _, l := range k.netlink.virtual.others(links) {
		if err := k.netlink.removeLink(l); err != nil {
			errs = append(errs, fmt.Errorf("remove interface %s: %w", l.Name, err))
			links = append(links, l)
		}
	}
	return errors.Join(append(errs, k.settings.retain(links))...)
}

func (d kernelDevice) removeLink(l spec.VirtualLink) error {
	existing, err := d.link(l.Name)
	switch {
	case isAbsent(err):
	case err != nil:
		return err
	case !d.virtual.isOurs(existing): // another interface has the name
	default:
		if err := d.handle.LinkDel(existing); err != nil && !isAbsent(err) {
			return err
		}
	}
	return d.virtual.forget(l)
}

// virtualAddrOf returns an address for a virtual link. It needs no route to its subnet, unless it is link-local.
func virtualAddrOf(p netip.Prefix) *netlink.Addr {
	a := addrOf(p)
	if p.IsSingleIP() {
		a.Flags |= unix.IFA_F_NOPREFIXROUTE
	}
	return a
}

// removeLocalRouteRequest removes the route that makes the host accept packets to an address.
func removeLocalRouteRequest(l netlink.Link, a netip.Addr) *nl.NetlinkRequest {
	head := &nl.RtMsg{RtMsg: unix.RtMsg{
		Family: unix.AF_INET, Dst_len: uint8(a.BitLen()), Type: unix.RTN_LOCAL, Scope: unix.RT_SCOPE_HOST,
	}}
	if a.Is6() {
		head.Family = unix.AF_INET6
		head.Scope = unix.RT_SCOPE_UNIVERSE
	}

	r := nl.NewNetlinkRequest(unix.RTM_DELROUTE, 0)
	r.AddData(head)
	r.AddData(nl.NewRtAttr(unix.RTA_DST, a.AsSlice()))
	r.AddData(nl.NewRtAttr(unix.RTA_OIF, nl.Uint32Attr(uint32(l.Attrs().Index))))
	r.AddData(nl.NewRtAttr(unix.RTA_TABLE, nl.Uint32Attr(localTableOf(l))))
	return r
}
