package lab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Host is a node of a Network: a network namespace with the interface eth0. It shares files, users and processes with the
// system that it runs on.
type Host struct {
	name    string
	network *Network
	ns      *namespace
	eth0    netlink.Link
	port    netlink.Link // the switch's end of eth0

	addresses []netip.Prefix // initial addresses of eth0
	filters   netlink.Qdisc  // of port, while packets pass in one direction only
}

// Name returns the host's name in its network.
func (h *Host) Name() string { return h.name }

// Namespace returns the name of the host's namespace, for `ip netns exec`.
func (h *Host) Namespace() string { return h.ns.name }

// plugIn connects the host to the switch.
func (h *Host) plugIn(addresses []netip.Prefix) (err error) {
	if h.port, h.eth0, err = h.connectCable("e-"+h.name, h.network, "eth0", addresses); err != nil {
		return err
	}
	h.addresses = addresses
	return h.Restore()
}

// RemoveInterface deletes eth0, as unloading its driver would.
func (h *Host) RemoveInterface() error {
	h.filters = nil // deleted with the port
	if err := h.network.sw.links.LinkDel(h.port); err != nil {
		return fmt.Errorf("remove eth0 of %s: %w", h.name, err)
	}
	return nil
}

// AddInterface recreates eth0 with its initial addresses after RemoveInterface.
func (h *Host) AddInterface() error {
	if err := h.plugIn(h.addresses); err != nil {
		return fmt.Errorf("add eth0 to %s: %w", h.name, err)
	}
	return nil
}

// Reboot kills the host's processes and gives it a new network stack, which has only eth0 with its first addresses and the
// same MAC. Nothing else may use the host until Reboot returns.
func (h *Host) Reboot() error {
	mac := h.eth0.Attrs().HardwareAddr
	links, err := h.ns.links.LinkList()
	err = errors.Join(err, killProcessesIn(h.ns.name))
	for _, link := range links {
		if link.Type() == "veth" { // an open socket would keep the old namespace, and its cables, alive
			err = errors.Join(err, h.ns.links.LinkDel(link))
		}
	}
	if err := errors.Join(err, h.ns.remove()); err != nil {
		return fmt.Errorf("reboot %s: %w", h.name, err)
	}
	ns, err := newNamespace(h.ns.name)
	if err != nil {
		return fmt.Errorf("reboot %s: %w", h.name, err)
	}
	h.ns, h.filters = ns, nil
	if err := h.AddInterface(); err != nil {
		return err
	}
	h.eth0.Attrs().HardwareAddr = mac
	return h.ns.links.LinkSetHardwareAddr(h.eth0, mac)
}

// IP runs ip(8) commands on the host, one per line, in a single process.
func (h *Host) IP(ctx context.Context, commands string) error {
	cmd := exec.CommandContext(ctx, "ip", "-netns", h.ns.name, "-batch", "-")
	cmd.Stdin = strings.NewReader(commands + "\n")
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("ip on %s: %w: %s", h.name, err, output)
	}
	return nil
}

// PlugInto adds a second interface, on another network. Cut, Isolate and Addresses concern the first one.
func (h *Host) PlugInto(n *Network, name string, addresses ...netip.Prefix) error {
	port, end, err := h.connectCable("x-"+h.name, n, name, addresses)
	if err == nil {
		err = h.connect(n, port, end)
	}
	if err != nil {
		return fmt.Errorf("plug %s of %s into a network: %w", name, h.name, err)
	}
	return nil
}

// connectCable connects an interface of the host to the switch of a network. The interface gets the addresses and is
// up.
func (h *Host) connectCable(cable string, n *Network, name string,
	addresses []netip.Prefix,
) (port, end netlink.Link, err error) {
	veth := &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: cable}, PeerName: name,
		PeerNamespace: netlink.NsFd(h.ns.file)}
	if err := n.sw.links.LinkAdd(veth); err != nil {
		return nil, nil, fmt.Errorf("add link: %w", err)
	}
	if port, err = n.sw.links.LinkByName(cable); err != nil {
		return nil, nil, err
	}
	if end, err = h.ns.links.LinkByName(name); err != nil {
		return nil, nil, err
	}
	for _, a := range addresses {
		if err := h.ns.addAddress(end, a); err != nil {
			return nil, nil, err
		}
	}
	return port, end, h.ns.links.LinkSetUp(end)
}

// connect connects a cable to the switch, and returns when packets pass.
func (h *Host) connect(n *Network, port, end netlink.Link) error {
	if err := n.sw.links.LinkSetMaster(port, n.bridge); err != nil {
		return err
	}
	if err := n.sw.links.LinkSetUp(port); err != nil {
		return err
	}
	// A port forwards packets when the kernel reports it as up, which is later than its other end.
	return errors.Join(waitUp(n.sw.links, port), waitUp(h.ns.links, end), waitLocal(h.ns.links, end))
}

// Cut disconnects the host from the switch: no packet passes, and eth0 has no carrier.
func (h *Host) Cut() error {
	if err := h.network.sw.links.LinkSetDown(h.port); err != nil {
		return fmt.Errorf("cut %s off: %w", h.name, err)
	}
	return nil
}

// Isolate makes the switch drop all packets from and to the host. The host keeps its carrier.
func (h *Host) Isolate() error {
	if err := h.network.sw.links.LinkSetNoMaster(h.port); err != nil {
		return fmt.Errorf("isolate %s: %w", h.name, err)
	}
	return nil
}

// PlugIn restores the carrier after Cut, but passes no packets until Restore, like a switch port that spanning tree still blocks.
func (h *Host) PlugIn() error {
	if err := errors.Join(h.Isolate(), h.network.sw.links.LinkSetUp(h.port)); err != nil {
		return fmt.Errorf("plug %s in: %w", h.name, err)
	}
	return nil
}

// Restore undoes Cut, Isolate, DropReceived and DropSent. It returns when packets pass.
func (h *Host) Restore() error {
	if err := h.stopDropping(); err != nil {
		return err
	}
	if err := h.connect(h.network, h.port, h.eth0); err != nil {
		return fmt.Errorf("connect %s to the switch: %w", h.name, err)
	}
	return nil
}

// waitLocal waits until an interface's IPv6 addresses are usable, which is slightly after the interface comes up. It lists them
// on each attempt, because a director that receives adverts again may remove its VIPs meanwhile.
func waitLocal(links *netlink.Handle, link netlink.Link) error {
	isUnusable := func(a netlink.Addr) bool {
		routes, err := links.RouteGet(a.IP)
		return err != nil || len(routes) == 0 || routes[0].Type != unix.RTN_LOCAL
	}

	for deadline := time.Now().Add(carrierTimeout); ; time.Sleep(time.Millisecond) {
		addresses, err := links.AddrList(link, netlink.FAMILY_V6)
		if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) { // caused by changes to other links
			return err
		}

		i := slices.IndexFunc(addresses, isUnusable)
		switch {
		case i < 0:
			return nil
		case time.Now().After(deadline):
			return fmt.Errorf("%s is not %s's own", addresses[i].IP, link.Attrs().Name)
		}
	}
}

// waitUp returns when an interface carries packets.
func waitUp(links *netlink.Handle, link netlink.Link) error {
	for deadline := time.Now().Add(carrierTimeout); ; time.Sleep(time.Millisecond) {
		now, err := links.LinkByIndex(link.Attrs().Index)
		switch {
		case err != nil:
			return err
		case now.Attrs().OperState == netlink.OperUp:
			return nil
		case time.Now().After(deadline):
			return fmt.Errorf("%s has no carrier", link.Attrs().Name)
		}
	}
}

// carrierTimeout bounds the wait for a carrier change, which the kernel can report a second late, or later under load.
const carrierTimeout = 10 * time.Second

// Do calls fn on a dedicated thread in the host's namespace. Sockets, netlink handles and processes that fn creates stay in
// that namespace. Goroutines that fn starts do not run in it.
func (h *Host) Do(fn func() error) error { return h.ns.do(fn) }

// Command returns a command that runs on the host in its own process group, with no wrapper process. The group is killed
// when ctx is canceled or the network is closed.
func (h *Host) Command(ctx context.Context, argv ...string) *exec.Cmd {
	// ip netns exec replaces itself with the command. Unlike a thread in the namespace, it also mounts the host's /sys/class/net.
	cmd := exec.CommandContext(ctx, "ip", append([]string{"netns", "exec", h.ns.name}, argv...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 2 * time.Second
	return cmd
}

// Output runs a command on the host and returns its standard output. The error includes its standard error.
func (h *Host) Output(ctx context.Context, argv ...string) (string, error) {
	cmd := h.Command(ctx, argv...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s: %s: %w: %s", h.name, strings.Join(argv, " "), err,
			bytes.TrimSpace(stderr.Bytes()))
	}
	return stdout.String(), nil
}

// Listen is net.Listen on the host.
func (h *Host) Listen(ctx context.Context, network, address string) (l net.Listener, err error) {
	err = h.Do(func() (err error) {
		// Without keepalives, which are four system calls for each connection: a guest is slow at them.
		l, err = (&net.ListenConfig{KeepAlive: -1}).Listen(ctx, network, address)
		return err
	})
	return l, err
}

// DialContext connects from the host, and can be used in an http.Transport. The address must be numeric, because a name
// would be resolved in another namespace.
func (h *Host) DialContext(ctx context.Context, network, address string) (c net.Conn, err error) {
	if _, err := netip.ParseAddrPort(address); err != nil {
		return nil, fmt.Errorf("dial from %s: %w", h.name, err)
	}
	err = h.Do(func() (err error) {
		c, err = (&net.Dialer{}).DialContext(ctx, network, address)
		return err
	})
	return c, err
}

// Addresses returns the addresses on the host's eth0, except link-local ones.
func (h *Host) Addresses() ([]netip.Prefix, error) {
	found, err := h.ns.addresses(h.eth0)
	if err != nil {
		return nil, fmt.Errorf("list addresses of %s: %w", h.name, err)
	}
	return found, nil
}

// AllAddresses returns the addresses on all interfaces of the host, including lo.
func (h *Host) AllAddresses() ([]netip.Prefix, error) {
	found, err := h.ns.allAddresses()
	if err != nil {
		return nil, fmt.Errorf("list addresses of %s: %w", h.name, err)
	}
	return found, nil
}

// Has reports whether an address is on any interface of the host.
func (h *Host) Has(a netip.Addr) (bool, error) {
	found, err := h.AllAddresses()
	return slices.ContainsFunc(found, func(p netip.Prefix) bool { return p.Addr() == a }), err
}

// AddAddress puts an address on eth0.
func (h *Host) AddAddress(p netip.Prefix) error { return h.ns.addAddress(h.eth0, p) }

// AddDefaultRoute adds a default route through a gateway.
func (h *Host) AddDefaultRoute(via netip.Addr) error {
	route := &netlink.Route{LinkIndex: h.eth0.Attrs().Index, Gw: via.AsSlice()}
	if err := h.ns.links.RouteAdd(route); err != nil {
		return fmt.Errorf("add default route via %s on %s: %w", via, h.name, err)
	}
	return nil
}

// SetSysctl sets a per-namespace sysctl, such as net.ipv4.ip_forward.
func (h *Host) SetSysctl(key, value string) error {
	if err := h.ns.setSysctl(key, value); err != nil {
		return fmt.Errorf("on %s: %w", h.name, err)
	}
	return nil
}

// RealServerDR configures the host as a direct-routing real server: it accepts packets for the VIP, but does not advertise
// it with ARP. See arp_ignore and arp_announce in the kernel's ip-sysctl documentation.
func (h *Host) RealServerDR(vip netip.Addr) error {
	for _, link := range []string{"all", "eth0"} {
		err := errors.Join(
			h.SetSysctl("net.ipv4.conf."+link+".arp_ignore", "1"),
			h.SetSysctl("net.ipv4.conf."+link+".arp_announce", "2"))
		if err != nil {
			return err
		}
	}
	lo, err := h.ns.links.LinkByName("lo")
	if err != nil {
		return err
	}
	return h.ns.addAddress(lo, netip.PrefixFrom(vip, vip.BitLen()))
}
