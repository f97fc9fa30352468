package link

import (
	"cmp"
	"net/netip"
	"sync/atomic"

	"github.com/vishvananda/netlink"
)

// labels holds the address labels (IFA_LABEL), by interface. The kernel's default is the interface's name.
type labels struct {
	byInterface atomic.Pointer[map[string]map[netip.Prefix]string]
}

// SetLabels replaces the labels of addresses that are added from now on. Existing addresses keep theirs, because the kernel
// cannot change a label.
func (l *labels) SetLabels(byInterface map[string]map[netip.Prefix]string) {
	l.byInterface.Store(&byInterface)
}

// of returns the label of an address on the interface, or "".
func (l *labels) of(iface string, p netip.Prefix) string {
	if all := l.byInterface.Load(); all != nil {
		return (*all)[iface][p]
	}
	return ""
}

// addrOf returns an address with its label on the interface.
func (l *labels) addrOf(iface string, p netip.Prefix) *netlink.Addr {
	a := addrOf(p)
	a.Label = l.of(iface, p)
	return a
}

// virtualAddrOf is addrOf for a virtual link.
func (l *labels) virtualAddrOf(iface string, p netip.Prefix) *netlink.Addr {
	a := virtualAddrOf(p)
	a.Label = l.of(iface, p)
	return a
}

// fits reports whether an address of a virtual link, which is never removed on standby, has the desired label. IPv6
// addresses have no labels.
func (l *labels) fits(iface string, a address) bool {
	return a.prefix.Addr().Is6() || a.label == cmp.Or(l.of(iface, a.prefix), iface)
}
