package lab

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"sync"

	"github.com/vishvananda/netlink"
)

// Network is a switch and the hosts on it.
type Network struct {
	name   string
	sw     *namespace
	bridge netlink.Link

	mu     sync.Mutex
	hosts  []*Host
	closed bool
	stop   func() bool // stops waiting for the context
}

// NewNetwork creates a switch without hosts. The network is removed by Close or when ctx is canceled. Call Close in either
// case, to wait for the cleanup. HasRoot must be true.
func NewNetwork(ctx context.Context) (*Network, error) {
	removeLeftovers()
	n := &Network{}
	for i := 0; n.sw == nil; i++ {
		n.name = networkName(os.Getpid(), i)
		var err error
		if n.sw, err = newNamespace(n.name + "-switch"); err != nil && !errors.Is(err, os.ErrExist) {
			return nil, err
		}
	}
	if err := errors.Join(os.MkdirAll(n.Dir(), 0o700), n.addBridge()); err != nil {
		return nil, errors.Join(fmt.Errorf("make switch %s: %w", n.name, err), n.Close())
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.stop = context.AfterFunc(ctx, func() { _ = n.Close() })
	return n, nil
}

// Start creates a network that is removed when the test finishes.
func Start(t TB) *Network {
	t.Helper()
	// The test's context is canceled before its cleanup functions run, and those may still need the network.
	n, err := NewNetwork(context.WithoutCancel(t.Context()))
	if err != nil {
		t.Fatalf("start a network: %v", err)
	}
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Errorf("take the network down: %v", err)
		}
	})
	return n
}

func (n *Network) addBridge() error {
	if err := n.sw.setSysctl("net.ipv6.conf.default.disable_ipv6", "1"); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	// Snooping would withhold multicast from hosts that have not joined the group, such as one that captures VRRP adverts.
	snooping := false
	bridge := &netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: "br0"}, MulticastSnooping: &snooping}
	if err := n.sw.links.LinkAdd(bridge); err != nil {
		return err
	}
	n.bridge = bridge
	return n.sw.links.LinkSetUp(bridge)
}

// Dir returns a directory for the files of programs on the network's hosts. Only root can access it, and it is removed with
// the network.
func (n *Network) Dir() string { return networkDir(n.name) }

// AddHost plugs a new host into the switch. Its interface is eth0 and has the addresses. The name is
// unique in the network and has at most 13 characters.
func (n *Network) AddHost(name string, addresses ...netip.Prefix) (*Host, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil, fmt.Errorf("add host %s: the network is down", name)
	}
	ns, err := newNamespace(n.name + "-" + name)
	if err != nil {
		return nil, fmt.Errorf("add host %s: %w", name, err)
	}
	h := &Host{name: name, network: n, ns: ns}
	if err := h.plugIn(addresses); err != nil {
		return nil, errors.Join(fmt.Errorf("add host %s: %w", name, err), ns.remove())
	}
	n.hosts = append(n.hosts, h)
	return h, nil
}

// Host is AddHost for tests. Addresses are strings such as 192.0.2.11/24, and an error fails the test.
func (n *Network) Host(t TB, name string, addresses ...string) *Host {
	t.Helper()
	h, err := n.AddHost(name, Prefixes(t, addresses)...)
	if err != nil {
		t.Fatalf("%v", err)
	}
	return h
}

// Prefixes parses addresses such as 192.0.2.11/24, or fails the test.
func Prefixes(t TB, addresses []string) []netip.Prefix {
	t.Helper()
	prefixes := make([]netip.Prefix, len(addresses))
	for i, a := range addresses {
		p, err := netip.ParsePrefix(a)
		if err != nil {
			t.Fatalf("%v", err)
		}
		prefixes[i] = p
	}
	return prefixes
}

// Close kills all processes on the hosts, and removes the hosts and the switch. Concurrent calls all wait for completion.
func (n *Network) Close() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil
	}
	n.closed = true
	if n.stop != nil {
		n.stop()
	}
	names := make([]string, len(n.hosts))
	for i, h := range n.hosts {
		names[i] = h.ns.name
	}
	errs := []error{killProcessesIn(append(names, n.sw.name)...)}
	for _, h := range n.hosts {
		errs = append(errs, h.ns.remove())
	}
	errs = append(errs, os.RemoveAll(n.Dir()))
	// Remove the switch last, because it reserves the network's name.
	return errors.Join(append(errs, n.sw.remove())...)
}
