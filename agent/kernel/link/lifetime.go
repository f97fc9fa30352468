package link

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
)

const (
	// renewalsPerLifetime lets an address survive two failed renewals.
	renewalsPerLifetime = 4
	// subnetRouteMetric is above the defaults of the kernel and of network managers, so the host's own route wins.
	subnetRouteMetric = 50112
)

// lifetimes is the state of address renewal. Kernel.mu protects it.
type lifetimes struct {
	// valid is 0 if addresses are permanent.
	valid time.Duration
	// inherited means that a previous agent left addresses with a lifetime.
	inherited bool
	log       *slog.Logger

	// inService has the addresses to renew, by interface. Only Ensure adds any, so a backup director needs no timer, and
	// a new agent renews nothing before it has taken over.
	inService map[string]map[netip.Prefix]bool
	timer     *time.Timer
	suspended bool
}

// SetAddressLifetime makes the kernel remove addresses that have not been renewed for this long. They are renewed from
// Ensure until Close. With 0, Ensure makes the addresses of a previous agent permanent. Call it before Ensure.
func (k *Kernel) SetAddressLifetime(valid time.Duration, log *slog.Logger) {
	k.mu.Lock()
	defer k.mu.Unlock()

	*k.netlink.lifetimes = lifetimes{
		valid: valid, inherited: k.anyClaimExpires(), log: log, inService: map[string]map[netip.Prefix]bool{},
	}
}

// anyClaimExpires reports whether a claimed address may have a lifetime.
func (k *Kernel) anyClaimExpires() bool {
	listed := map[string]bool{}
	for claim := range k.claimed {
		if listed[claim.Interface] {
			continue
		}
		listed[claim.Interface] = true

		expires := func(a address) bool {
			return a.flags&unix.IFA_F_PERMANENT == 0 && k.claimed[ClaimedAddress{claim.Interface, a.prefix}]
		}
		list, err := k.netlink.addresses(claim.Interface)
		if err != nil || slices.ContainsFunc(list, expires) {
			return true
		}
	}
	return false
}

// Ensure adds the claimed addresses that are missing on the interface, returns them, and starts their renewal. An address
// that is neither claimed nor the host's own is an error, which does not affect the others.
func (k *Kernel) Ensure(iface string, addresses []netip.Prefix) (added []netip.Prefix, err error) {
	added, err = k.claims.Ensure(iface, addresses)

	k.mu.Lock()
	defer k.mu.Unlock()

	t := k.netlink.lifetimes
	if t.valid == 0 && !t.inherited {
		return added, err
	}

	if t.inService[iface] == nil {
		t.inService[iface] = map[netip.Prefix]bool{}
	}
	for _, p := range added {
		delete(t.inService[iface], p)
	}

	// A renewal causes an address event and thereby another Ensure, which must not renew again.
	var fresh []netip.Prefix
	for _, p := range addresses {
		if k.claimed[ClaimedAddress{iface, p}] && !t.inService[iface][p] {
			t.inService[iface][p] = true
			fresh = append(fresh, p)
		}
	}
	if len(fresh) > 0 {
		k.renew(iface, fresh)
		k.scheduleRenewal()
	}
	return added, err
}

// SuspendRenewal renews all addresses once more, so that another agent has a full lifetime to take over.
func (k *Kernel) SuspendRenewal() (resume func()) {
	k.renewAll()
	k.setRenewalSuspended(true)
	return func() {
		k.setRenewalSuspended(false)
		k.renewAll()
	}
}

// SuspendRenewal does nothing: addresses in memory do not expire.
func (*Memory) SuspendRenewal() (resume func()) { return func() {} }

func (k *Kernel) setRenewalSuspended(suspended bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.netlink.lifetimes.suspended = suspended
}

func (k *Kernel) scheduleRenewal() {
	if t := k.netlink.lifetimes; t.timer == nil && t.valid > 0 && len(t.inService) > 0 {
		t.timer = time.AfterFunc(t.valid/renewalsPerLifetime, k.renewAll)
	}
}

func (k *Kernel) renewAll() {
	k.mu.Lock()
	defer k.mu.Unlock()

	t := k.netlink.lifetimes
	if t.timer != nil {
		t.timer.Stop()
		t.timer = nil
	}
	if t.suspended || t.valid == 0 {
		return
	}

	for iface, addresses := range t.inService {
		maps.DeleteFunc(addresses, func(p netip.Prefix, _ bool) bool { return !k.claimed[ClaimedAddress{iface, p}] })
		k.renew(iface, slices.Collect(maps.Keys(addresses)))
	}
	k.scheduleRenewal()
}

// renew restarts the lifetimes of addresses, and forgets those that are out of service.
func (k *Kernel) renew(iface string, addresses []netip.Prefix) {
	t := k.netlink.lifetimes
	gone, err := k.netlink.renew(iface, addresses)
	if err != nil {
		t.log.Warn("cannot renew the lifetime of virtual addresses", "interface", iface, "error", err)
	}

	for _, p := range gone {
		delete(t.inService[iface], p)
	}
	if len(t.inService[iface]) == 0 {
		delete(t.inService, iface)
	}
}

// renew skips and returns the addresses that are out of service, because NLM_F_REPLACE would add a missing one.
func (d kernelDevice) renew(iface string, addresses []netip.Prefix) (gone []netip.Prefix, err error) {
	l, err := d.link(iface)
	if isAbsent(err) {
		return addresses, nil
	}
	if err != nil {
		return nil, err
	}
	if onStandby := d.virtual.isOurs(l) && !isUp(l); onStandby {
		return addresses, nil
	}

	index := l.Attrs().Index
	list, err := d.list(l)
	gone = sets.Difference(addresses, prefixesOf(list))
	if errors.Is(err, netlink.ErrDumpInterrupted) {
		gone = slices.DeleteFunc(gone, func(p netip.Prefix) bool { return d.isLocal(index, p.Addr()) })
	} else if err != nil {
		return nil, err
	}

	describe := d.labels.addrOf
	if d.virtual.isOurs(l) {
		describe = d.labels.virtualAddrOf
	}

	var requests []*nl.NetlinkRequest
	routed := map[netip.Prefix]bool{}
	for _, p := range sets.Difference(addresses, gone) {
		// An expiring IPv6 address gets no route to its subnet from the kernel; see limit.
		needsRoute := d.lifetimes.valid > 0 && p.Addr().Is6() && !p.IsSingleIP()
		if subnet := p.Masked(); needsRoute && !routed[subnet] {
			routed[subnet] = true
			requests = append(requests, d.lifetimes.subnetRouteRequest(l, subnet))
		}

		renewed := d.lifetimes.limit(describe(iface, p))
		requests = append(requests, addressRequest(unix.RTM_NEWADDR, unix.NLM_F_REPLACE, index, renewed))
	}

	for _, err := range d.batch.do(requests) {
		if err != nil && !errors.Is(err, unix.EEXIST) {
			return gone, fmt.Errorf("netlink: %w", err)
		}
	}
	return gone, nil
}

// limit gives an address the lifetime, if one is set.
func (t *lifetimes) limit(a *netlink.Addr) *netlink.Addr {
	if t.valid == 0 {
		return a
	}

	a.ValidLft = int(t.valid.Seconds())
	if a.IP.To4() != nil {
		a.PreferedLft = a.ValidLft
		return a
	}

	// All IPv6 addresses of a subnet share one route, which a renewal would give this lifetime unless it is permanent. The
	// host would then lose its own subnet along with the VIP. subnetRouteRequest adds a separate route instead.
	a.Flags |= unix.IFA_F_NOPREFIXROUTE
	return a
}

// subnetRouteRequest adds an expiring on-link IPv6 route. If it exists, the kernel renews it and returns EEXIST.
func (t *lifetimes) subnetRouteRequest(l netlink.Link, subnet netip.Prefix) *nl.NetlinkRequest {
	table := uint32(unix.RT_TABLE_MAIN)
	if vrfOf(l) != 0 {
		table = localTableOf(l) // a VRF has only one table
	}

	r := nl.NewNetlinkRequest(unix.RTM_NEWROUTE, unix.NLM_F_CREATE)
	r.AddData(&nl.RtMsg{RtMsg: unix.RtMsg{
		Family: unix.AF_INET6, Dst_len: uint8(subnet.Bits()), Type: unix.RTN_UNICAST, Protocol: unix.RTPROT_KERNEL,
	}})
	r.AddData(nl.NewRtAttr(unix.RTA_DST, subnet.Addr().AsSlice()))
	r.AddData(nl.NewRtAttr(unix.RTA_OIF, nl.Uint32Attr(uint32(l.Attrs().Index))))
	r.AddData(nl.NewRtAttr(unix.RTA_TABLE, nl.Uint32Attr(table)))
	r.AddData(nl.NewRtAttr(unix.RTA_PRIORITY, nl.Uint32Attr(subnetRouteMetric)))
	r.AddData(nl.NewRtAttr(unix.RTA_EXPIRES, nl.Uint32Attr(uint32(t.valid.Seconds()))))
	return r
}
