package link

import (
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
)

// Kernel manages the interfaces of the process's network namespace. It needs CAP_NET_ADMIN for addresses and
// CAP_NET_RAW for Announce.
type Kernel struct {
	*claims
	netlink kernelDevice
	*labels

	// linksMu protects virtual interfaces, except for putting them into and out of service.
	linksMu  sync.Mutex
	settings *settings

	filter *packetFilter

	sourcesMu sync.Mutex
	sources   map[sourceKey]netip.Addr

	announcersMu sync.Mutex
	announcers   map[announcerKey]announcer
}

// NewKernel returns a Kernel that may change what the ledgers allow.
func NewKernel(l Ledgers) (*Kernel, error) {
	virtual, err := readVirtualLinks(l.Links)
	if err != nil {
		return nil, err
	}
	settings, err := readSettings(l.Settings)
	if err != nil {
		return nil, err
	}

	d, err := openKernelDevice(virtual)
	if err != nil {
		return nil, err
	}

	// If the interfaces cannot be listed, the next start recognizes them.
	if links, err := retryInterrupted(d.handle.LinkList); err == nil {
		virtual.recognize(links, func(l netlink.Link) bool {
			list, _ := d.list(l)
			return slices.ContainsFunc(list, func(a address) bool { return a.marked })
		})
	}

	c, err := readClaims(d, l.Addresses)
	if err != nil {
		d.close()
		return nil, err
	}

	return &Kernel{
		claims:     c,
		netlink:    d,
		labels:     d.labels,
		settings:   settings,
		filter:     &packetFilter{},
		sources:    map[sourceKey]netip.Addr{},
		announcers: map[announcerKey]announcer{},
	}, nil
}

// openKernelDevice opens the netlink sockets. After an error, none of them is open.
func openKernelDevice(virtual *virtualLinks) (kernelDevice, error) {
	handle, err := netlink.NewHandle(unix.NETLINK_ROUTE)
	if err != nil {
		return kernelDevice{}, fmt.Errorf("open a netlink socket: %w", err)
	}

	filtering, err := netlink.NewHandle(unix.NETLINK_ROUTE)
	if err != nil {
		handle.Close()
		return kernelDevice{}, fmt.Errorf("open a netlink socket: %w", err)
	}
	_ = filtering.SetStrictCheck(true) // kernels before 4.20 list everything, which is only slower

	lister, err := openAddressLister()
	if err != nil {
		handle.Close()
		filtering.Close()
		return kernelDevice{}, fmt.Errorf("open a netlink socket: %w", err)
	}

	batch, err := openBatcher()
	if err != nil {
		handle.Close()
		filtering.Close()
		lister.close()
		return kernelDevice{}, err
	}

	return kernelDevice{
		handle:    handle,
		filtering: filtering,
		ofHost:    openHostRouteCaches(filtering),
		lister:    lister,
		batch:     batch,
		virtual:   virtual,
		indexes:   &interfaceIndexes{byName: map[string]int{}},
		labels:    &labels{},
		lifetimes: &lifetimes{},
	}, nil
}

// Close closes the sockets. Addresses stay until their lifetime expires, if they have one.
func (k *Kernel) Close() error {
	k.setRenewalSuspended(true)
	k.netlink.close()
	k.filter.close()
	return k.closeAnnouncers()
}

func (d kernelDevice) close() {
	d.handle.Close()
	d.filtering.Close()
	d.ofHost.close()
	d.lister.close()
	d.batch.conn.Close()
}

// kernelDevice implements device with netlink. Its handle has one socket and sends one request at a time.
type kernelDevice struct {
	handle *netlink.Handle
	// filtering is the handle for dumps that the kernel filters.
	filtering *netlink.Handle
	ofHost    hostRouteCaches
	lister    *addressLister
	batch     *batcher
	virtual   *virtualLinks
	indexes   *interfaceIndexes
	labels    *labels
	lifetimes *lifetimes
}

// dumpAttempts limits the attempts at a dump that concurrent changes interrupt (NLM_F_DUMP_INTR).
const dumpAttempts = 5

// retryInterrupted repeats a dump until it completes. If every attempt is interrupted, it returns the last list with
// netlink.ErrDumpInterrupted.
//
// Everything in such a list exists, but entries may be missing. So before the agent treats something as gone, it looks up
// that single entry (isLocal), or fails and tries again later.
func retryInterrupted[T any](list func() (T, error)) (v T, err error) {
	for range dumpAttempts {
		v, err = list()
		if !errors.Is(err, netlink.ErrDumpInterrupted) {
			return v, err
		}
	}
	return v, err
}

// allowPartial ignores netlink.ErrDumpInterrupted, for callers that do not depend on missing entries.
func allowPartial[T any](v T, err error) (T, error) {
	if errors.Is(err, netlink.ErrDumpInterrupted) {
		err = nil
	}
	return v, err
}

// isLocal reports whether the kernel accepts packets to an address on an interface that is up. It requests only that
// route.
func (d kernelDevice) isLocal(index int, ip netip.Addr) bool {
	routes, err := d.handle.RouteGetWithOptions(ip.AsSlice(), &netlink.RouteGetOptions{FIBMatch: true, OifIndex: index})
	return err == nil && slices.ContainsFunc(routes, func(r netlink.Route) bool {
		return r.Type == unix.RTN_LOCAL && r.LinkIndex == index && destinationOf(r).Addr() == ip
	})
}

func (d kernelDevice) link(iface string) (netlink.Link, error) {
	return retryInterrupted(func() (netlink.Link, error) { return d.handle.LinkByName(iface) })
}

func (d kernelDevice) list(l netlink.Link) ([]address, error) {
	return retryInterrupted(func() ([]address, error) { return d.lister.list(l.Attrs().Index, netlink.FAMILY_ALL) })
}

func (d kernelDevice) addresses(iface string) ([]address, error) {
	l, err := d.link(iface)
	if isAbsent(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	list, err := d.list(l)
	if isAbsent(err) { // the interface was just removed
		return nil, nil
	}
	return list, err
}

func (d kernelDevice) hasAddress(iface string, ip netip.Addr) bool {
	l, err := d.link(iface)
	if err != nil {
		return false
	}

	list, _ := d.list(l)
	return slices.ContainsFunc(list, func(a address) bool { return a.prefix.Addr() == ip }) ||
		d.isLocal(l.Attrs().Index, ip)
}

func (d kernelDevice) markedAddresses() (all []ClaimedAddress, err error) {
	links, err := retryInterrupted(d.handle.LinkList)
	if err != nil {
		return nil, fmt.Errorf("list the interfaces: %w", err)
	}

	for _, l := range links {
		list, err := d.list(l)
		if err != nil {
			return nil, fmt.Errorf("list the addresses of %s: %w", l.Attrs().Name, err)
		}
		for _, a := range list {
			if a.marked {
				all = append(all, ClaimedAddress{l.Attrs().Name, a.prefix})
			}
		}
	}
	return all, nil
}

// mark replaces the addresses with marked copies.
func (d kernelDevice) mark(iface string, addresses []netip.Prefix) error {
	l, err := d.link(iface)
	if isAbsent(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("inspect interface %s: %w", iface, err)
	}

	// A virtual interface is recognized by its name.
	if d.virtual.isOurs(l) {
		return nil
	}

	for i, err := range d.requestEach(unix.RTM_NEWADDR, unix.NLM_F_REPLACE, l, addresses) {
		if err != nil {
			return fmt.Errorf("mark %s on %s: %w", addresses[i], iface, err)
		}
	}
	return nil
}

// add leaves the route to the subnet to the kernel. An address in the interface's own subnet is secondary and gets no
// route. An address in another subnet makes that subnet reachable, which is why it has a prefix length. A host prefix
// gets no route.
func (d kernelDevice) add(iface string, addresses []netip.Prefix) (added []netip.Prefix, err error) {
	l, err := d.link(iface)
	if err != nil {
		return nil, fmt.Errorf("add addresses to %s: %w", iface, err)
	}

	err = d.indexes.set(iface, l.Attrs().Index, func(index int) error {
		_, err := d.removeFrom(index, iface, addresses)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("clean up the interface that was previously named %s: %w", iface, err)
	}

	if d.virtual.isOurs(l) {
		return d.putIntoService(l, addresses)
	}

	if len(addresses) >= listThreshold {
		present, err := allowPartial(d.addresses(iface))
		if err != nil {
			return nil, fmt.Errorf("list the addresses of %s: %w", iface, err)
		}
		addresses = sets.Difference(addresses, prefixesOf(present))
	}

	outcomes := d.requestEach(unix.RTM_NEWADDR, unix.NLM_F_CREATE|unix.NLM_F_EXCL, l, addresses)
	var errs []error
	for i, p := range addresses {
		switch err := outcomes[i]; {
		case err == nil:
			added = append(added, p)
		case !errors.Is(err, unix.EEXIST):
			errs = append(errs, fmt.Errorf("add %s to %s: %w", p, iface, err))
		}
	}

	d.awaitSolicitedNodeGroups(l, added)
	return added, errors.Join(errs...)
}

// awaitSolicitedNodeGroups waits until the kernel receives solicitations for new IPv6 addresses. They must not be
// announced before that (RFC 9568 §6.4.1).
//
// A kernel worker joins the solicited-node group of each address and then creates its local route (addrconf_dad_work).
// The route shows that the worker has finished. If that takes too long, the address is used anyway.
func (d kernelDevice) awaitSolicitedNodeGroups(l netlink.Link, added []netip.Prefix) {
	if !hasIPv6(added) {
		return
	}

	for deadline := time.Now().Add(localRouteTimeout); time.Now().Before(deadline); time.Sleep(localRoutePoll) {
		unrouted, err := d.withoutLocalRoute6(l)
		if errors.Is(err, netlink.ErrDumpInterrupted) {
			continue
		}
		if err != nil || len(sets.Difference(unrouted, added)) == len(unrouted) {
			return
		}
	}
}

// listThreshold is the number of addresses from which listing them first is faster than letting the kernel reject
// existing ones. For a thousand IPv6 addresses, rejecting takes as long as adding.
const listThreshold = 16

// remove also removes the addresses from an interface that has been renamed since they were added.
func (d kernelDevice) remove(iface string, addresses []netip.Prefix) (gone []netip.Prefix, err error) {
	l, err := d.link(iface)
	if err != nil && !isAbsent(err) {
		return nil, fmt.Errorf("remove addresses from %s: %w", iface, err)
	}
	now := 0
	if err == nil {
		now = l.Attrs().Index
	}

	gone = addresses
	var errs []error
	for _, index := range d.indexes.candidates(iface, now) {
		left, err := d.removeFrom(index, iface, addresses)
		errs = append(errs, err)
		gone = sets.Difference(gone, left)
	}
	return gone, errors.Join(errs...)
}

// removeFrom returns the addresses that could not be removed.
func (d kernelDevice) removeFrom(index int, iface string, addresses []netip.Prefix) (left []netip.Prefix, err error) {
	requests := make([]*nl.NetlinkRequest, len(addresses))
	for i, p := range addresses {
		requests[i] = addressRequest(unix.RTM_DELADDR, 0, index, addrOf(p))
	}

	d.forgetNeighbors(index, addresses)

	var outcomes []error
	if hasSubnet(addresses) {
		outcomes = d.removeKeepingOthers(index, requests)
	} else {
		outcomes = d.batch.do(requests)
	}

	var errs []error
	for i, p := range addresses {
		switch err := outcomes[i]; {
		case err == nil, errors.Is(err, unix.EADDRNOTAVAIL):
		case errors.Is(err, unix.ENODEV):
			d.indexes.forget(iface, index)
		default:
			left = append(left, p)
			errs = append(errs, fmt.Errorf("remove %s from %s: %w", p, iface, err))
		}
	}
	return left, errors.Join(errs...)
}

// requestEach sends the same request for each address, and returns the result of each.
func (d kernelDevice) requestEach(kind, flags int, l netlink.Link, addresses []netip.Prefix) []error {
	requests := make([]*nl.NetlinkRequest, len(addresses))
	for i, p := range addresses {
		a := d.lifetimes.limit(d.labels.addrOf(l.Attrs().Name, p))
		requests[i] = addressRequest(kind, flags, l.Attrs().Index, a)
	}
	return d.batch.do(requests)
}

// isUp reports whether an interface is administratively up.
func isUp(l netlink.Link) bool { return l.Attrs().RawFlags&unix.IFF_UP != 0 }

func hasIPv6(addresses []netip.Prefix) bool {
	return slices.ContainsFunc(addresses, func(p netip.Prefix) bool { return p.Addr().Is6() })
}

func isAbsent(err error) bool {
	var notFound netlink.LinkNotFoundError
	return errors.As(err, &notFound) || errors.Is(err, unix.ENODEV)
}

func addrOf(p netip.Prefix) *netlink.Addr {
	ip := p.Addr()
	a := &netlink.Addr{IPNet: &net.IPNet{IP: ip.AsSlice(), Mask: net.CIDRMask(p.Bits(), ip.BitLen())}}
	if ip.Is6() {
		// The address comes from another director, so duplicate address detection would only delay it by a second. It is
		// deprecated from the start (a preferred lifetime of 0, without expiry), so that this host's own connections do not
		// use it as their source.
		a.Flags = unix.IFA_F_NODAD
		a.ValidLft = math.MaxUint32
		a.PreferedLft = 0
		return a
	}

	// The library would add a broadcast address. Host prefixes and point-to-point interfaces have none, and for the
	// others the kernel derives it.
	a.Broadcast = net.IPv4zero
	return a
}

func prefixesOf(list []address) []netip.Prefix {
	prefixes := make([]netip.Prefix, len(list))
	for i, a := range list {
		prefixes[i] = a.prefix
	}
	return prefixes
}
