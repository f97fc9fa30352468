package lab

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// namespaceDir is where ip-netns(8) keeps named namespaces.
const namespaceDir = "/run/netns"

// namespace is a named network namespace.
type namespace struct {
	name  string
	file  netns.NsHandle
	links *netlink.Handle // netlink handle inside the namespace
}

// newNamespace makes a namespace in which lo is up. The error is fs.ErrExist if the name is taken.
func newNamespace(name string) (*namespace, error) {
	if err := mountNamespaceDir(); err != nil {
		return nil, fmt.Errorf("make namespace %s: %w", name, err)
	}
	ns := &namespace{name: name, file: netns.None()}
	err := onOwnThread(func() (err error) {
		ns.file, err = netns.NewNamed(name)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("make namespace %s: %w", name, err)
	}
	if err := ns.bringUp(); err != nil {
		return nil, errors.Join(fmt.Errorf("set up namespace %s: %w", name, err), ns.remove())
	}
	return ns, nil
}

// initialSysctls are applied to every new namespace. Otherwise it would inherit the IPv4 settings of the program's
// namespace, and IPv6 duplicate address detection would delay new addresses by a second or more (RFC 4862 §5.4).
var initialSysctls = []struct{ key, value string }{
	{"net.ipv4.ip_forward", "0"},
	{"net.ipv4.conf.all.rp_filter", "0"},
	{"net.ipv4.conf.default.rp_filter", "0"},
	{"net.ipv4.conf.all.arp_ignore", "0"},
	{"net.ipv4.conf.all.arp_announce", "0"},
	{"net.ipv6.conf.all.accept_dad", "0"},
	{"net.ipv6.conf.default.accept_dad", "0"},
	{"net.ipv6.conf.default.accept_ra", "0"},
}

func (ns *namespace) bringUp() (err error) {
	if ns.links, err = netlink.NewHandleAt(ns.file, unix.NETLINK_ROUTE); err != nil {
		return err
	}
	for _, s := range initialSysctls {
		err := ns.setSysctl(s.key, s.value)
		if errors.Is(err, os.ErrNotExist) && strings.HasPrefix(s.key, "net.ipv6.") {
			continue // a kernel without IPv6
		}
		if err != nil {
			return err
		}
	}
	lo, err := ns.links.LinkByName("lo")
	if err != nil {
		return err
	}
	return ns.links.LinkSetUp(lo)
}

// do calls fn on a dedicated thread inside the namespace.
func (ns *namespace) do(fn func() error) error {
	return onOwnThread(func() error {
		if err := unix.Setns(int(ns.file), unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("enter namespace %s: %w", ns.name, err)
		}
		return fn()
	})
}

// setSysctl sets a sysctl under "net.", the only ones that are per network namespace.
func (ns *namespace) setSysctl(key, value string) error {
	if !strings.HasPrefix(key, "net.") {
		return fmt.Errorf("set sysctl %s: it would be set for the whole machine", key)
	}
	// /proc/sys/net shows the settings of the namespace of the thread that opens it.
	return ns.do(func() error {
		path := filepath.Join("/proc/sys", strings.ReplaceAll(key, ".", "/"))
		if err := os.WriteFile(path, []byte(value), 0o644); err != nil {
			return fmt.Errorf("set sysctl %s=%s: %w", key, value, err)
		}
		return nil
	})
}

// addAddress adds an address to a link. It is usable immediately.
func (ns *namespace) addAddress(link netlink.Link, p netip.Prefix) error {
	address := &netlink.Addr{IPNet: &net.IPNet{
		IP:   p.Addr().AsSlice(),
		Mask: net.CIDRMask(p.Bits(), p.Addr().BitLen()),
	}}
	if p.Addr().Is6() {
		address.Flags = unix.IFA_F_NODAD
	}
	if err := ns.links.AddrAdd(link, address); err != nil {
		return fmt.Errorf("add %s to %s in %s: %w", p, link.Attrs().Name, ns.name, err)
	}
	return nil
}

// remove deletes the namespace. Its links disappear with its last process and socket.
func (ns *namespace) remove() error {
	if ns.links != nil {
		ns.links.Close()
	}
	return errors.Join(ns.file.Close(), removeNamespace(ns.name))
}

// removeNamespace removes the name of a namespace. It succeeds if the name does not exist.
func removeNamespace(name string) error {
	path := filepath.Join(namespaceDir, name)
	// EINVAL means that the file exists but was never mounted.
	err := unix.Unmount(path, unix.MNT_DETACH)
	if err != nil && !errors.Is(err, unix.EINVAL) && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("unmount %s: %w", path, err)
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// addresses returns the addresses of a link, except link-local ones.
func (ns *namespace) addresses(link netlink.Link) ([]netip.Prefix, error) {
	found, err := ns.list(link)
	return slices.DeleteFunc(found, func(p netip.Prefix) bool { return p.Addr().IsLinkLocalUnicast() }), err
}

// allAddresses returns the addresses of all links.
func (ns *namespace) allAddresses() ([]netip.Prefix, error) { return ns.list(nil) }

// list returns the addresses of a link, or of all.
func (ns *namespace) list(link netlink.Link) (found []netip.Prefix, err error) {
	var list []netlink.Addr
	for range dumpAttempts {
		list, err = ns.links.AddrList(link, netlink.FAMILY_ALL)
		if !errors.Is(err, netlink.ErrDumpInterrupted) {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	for _, a := range list {
		if ip, ok := netip.AddrFromSlice(a.IP); ok {
			ones, _ := a.Mask.Size()
			found = append(found, netip.PrefixFrom(ip.Unmap(), ones))
		}
	}
	return found, nil
}

// dumpAttempts limits the retries of an interrupted netlink dump.
const dumpAttempts = 10
