package link

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Memory is a simulated host, for tests and for the memory data plane. Every interface exists, is up and has the address
// 127.0.0.1, unless set otherwise. It needs no privileges.
type Memory struct {
	*claims
	host  *memoryDevice
	hints chan struct{}
}

// NewMemory returns a host without virtual addresses. It may add those in the ledger.
func NewMemory(l Ledger) (*Memory, error) {
	d := &memoryDevice{interfaces: map[string]*memoryInterface{}, links: map[string]spec.VirtualLink{}}
	c, err := readClaims(d, l)
	if err != nil {
		return nil, err
	}
	return &Memory{claims: c, host: d, hints: make(chan struct{}, 1)}, nil
}

// memoryDevice implements device with maps.
type memoryDevice struct {
	mu         sync.Mutex
	interfaces map[string]*memoryInterface
	routes     []spec.VirtualRoute
	rules      []spec.VirtualRule
	dropped    []netip.Addr
	links      map[string]spec.VirtualLink // by name
	announced  []string
	writes     int
}

type memoryInterface struct {
	index   int
	own     netip.Prefix
	failure string
	// hardware is the MAC.
	hardware string
	virtual  []netip.Prefix
	// down is set for a virtual interface on standby.
	down bool
}

// interfaceNamed returns an interface, and creates it if needed. The caller holds mu.
func (d *memoryDevice) interfaceNamed(iface string) *memoryInterface {
	i, ok := d.interfaces[iface]
	if !ok {
		i = &memoryInterface{
			index:    len(d.interfaces) + 1,
			own:      netip.PrefixFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), 8),
			hardware: "00:00:00:00:00:00",
		}
		d.interfaces[iface] = i
	}
	return i
}

func (d *memoryDevice) addresses(iface string) (all []address, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	i := d.interfaceNamed(iface)
	if i.own.IsValid() {
		all = append(all, address{prefix: i.own})
	}
	for _, p := range i.virtual {
		all = append(all, address{prefix: p, marked: true})
	}
	return all, nil
}

func (d *memoryDevice) hasAddress(iface string, ip netip.Addr) bool {
	all, _ := d.addresses(iface)
	return slices.ContainsFunc(all, func(a address) bool { return a.prefix.Addr() == ip })
}

// Nothing outlives the process, so there are no marks.
func (*memoryDevice) markedAddresses() ([]ClaimedAddress, error) { return nil, nil }

func (*memoryDevice) mark(string, []netip.Prefix) error { return nil }

func (d *memoryDevice) add(iface string, addresses []netip.Prefix) (added []netip.Prefix, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	i := d.interfaceNamed(iface)
	if i.failure != "" {
		return nil, errors.New(i.failure)
	}

	added = i.addAddresses(addresses)
	if i.down {
		i.down = false
		added = addresses
	}
	d.writes += len(added)
	return added, nil
}

func (i *memoryInterface) addAddresses(addresses []netip.Prefix) (added []netip.Prefix) {
	for _, p := range addresses {
		if !slices.Contains(i.virtual, p) {
			i.virtual = append(i.virtual, p)
			added = append(added, p)
		}
	}
	return added
}

func (d *memoryDevice) remove(iface string, addresses []netip.Prefix) (gone []netip.Prefix, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	i, exists := d.interfaces[iface]
	if !exists {
		return addresses, nil
	}

	before := len(i.virtual)
	i.virtual = sets.Difference(i.virtual, addresses)
	d.writes += before - len(i.virtual)
	return addresses, nil
}

// The host's addresses always come first in memory.
func (*memoryDevice) preferOwnAddresses(string, func(netip.Prefix) bool) error { return nil }

// SetLabels does nothing: Memory does not model labels.
func (*Memory) SetLabels(map[string]map[netip.Prefix]string) {}

// Source returns the index and address of an interface, or the failure that was set. The IPv6 address is fe80::1,
// unless set otherwise.
func (m *Memory) Source(iface string, family spec.Family) (index int, primary netip.Addr, err error) {
	if _, err := m.Carrier(iface); err != nil {
		return 0, netip.Addr{}, err
	}
	return m.SourceWhileDown(iface, family)
}

// SourceWhileDown is Source without the failure that was set.
func (m *Memory) SourceWhileDown(iface string, family spec.Family) (index int, primary netip.Addr, err error) {
	m.host.mu.Lock()
	defer m.host.mu.Unlock()

	i := m.host.interfaceNamed(iface)
	if own := i.own.Addr(); spec.FamilyOf(own) == family {
		return i.index, own, nil
	}
	if family == spec.IPv6 {
		return i.index, netip.AddrFrom16([16]byte{0: 0xfe, 1: 0x80, 15: 1}), nil
	}
	return i.index, netip.AddrFrom4([4]byte{127, 0, 0, 1}), nil
}

// Carrier returns the index of an interface, with the failure that was set.
func (m *Memory) Carrier(iface string) (index int, err error) {
	m.host.mu.Lock()
	defer m.host.mu.Unlock()
	i := m.host.interfaceNamed(iface)
	if i.failure != "" {
		err = errors.New(i.failure)
	}
	return i.index, err
}

// HardwareAddress returns zeros, unless set otherwise.
func (m *Memory) HardwareAddress(iface string) string {
	m.host.mu.Lock()
	defer m.host.mu.Unlock()
	return m.host.interfaceNamed(iface).hardware
}

// SetHardwareAddress sets the MAC of an interface.
func (m *Memory) SetHardwareAddress(iface, hardware string) {
	m.change(iface, func(i *memoryInterface) { i.hardware = hardware })
}

// CheckSource accepts every address.
func (m *Memory) CheckSource(string, netip.Addr) error { return nil }

// Watch calls changed after each change by a Set method or RemoveExternally.
func (m *Memory) Watch(ctx context.Context, changed func()) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-m.hints:
			changed()
		}
	}
}

// Announce records the addresses for Announced.
func (m *Memory) Announce(iface string, addresses []netip.Addr) error {
	m.host.mu.Lock()
	defer m.host.mu.Unlock()
	for _, a := range addresses {
		m.host.announced = append(m.host.announced, iface+" "+a.String())
	}
	return nil
}

// Announced returns all announcements, each as "eth0 192.0.2.100".
func (m *Memory) Announced() []string {
	m.host.mu.Lock()
	defer m.host.mu.Unlock()
	return slices.Clone(m.host.announced)
}

// InService returns the virtual addresses by interface, except for those of virtual interfaces on standby.
func (m *Memory) InService() map[string][]netip.Prefix {
	m.host.mu.Lock()
	defer m.host.mu.Unlock()
	all := map[string][]netip.Prefix{}
	for name, i := range m.host.interfaces {
		if !i.down && len(i.virtual) > 0 {
			all[name] = slices.Clone(i.virtual)
		}
	}
	return all
}

// Writes returns the number of changes.
func (m *Memory) Writes() int {
	m.host.mu.Lock()
	defer m.host.mu.Unlock()
	return m.host.writes
}

// SetOwnAddress sets the interface's own address.
func (m *Memory) SetOwnAddress(iface string, own netip.Prefix) {
	m.change(iface, func(i *memoryInterface) { i.own = own })
}

// SetFailure makes Source and Ensure fail with this text, or succeed again with "".
func (m *Memory) SetFailure(iface, words string) {
	m.change(iface, func(i *memoryInterface) { i.failure = words })
}

// RemoveExternally simulates the removal of an address by another process.
func (m *Memory) RemoveExternally(iface string, address netip.Prefix) {
	m.change(iface, func(i *memoryInterface) {
		i.virtual = slices.DeleteFunc(i.virtual, func(p netip.Prefix) bool { return p == address })
	})
}

func (m *Memory) change(iface string, change func(*memoryInterface)) {
	m.host.mu.Lock()
	change(m.host.interfaceNamed(iface))
	m.host.mu.Unlock()
	goroutine.Wake(m.hints)
}

// String returns the addresses in the format of "ip -br addr", and virtual interfaces in that of "ip -br link".
func (m *Memory) String() string {
	m.host.mu.Lock()
	defer m.host.mu.Unlock()

	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(m.host.interfaces)) {
		i := m.host.interfaces[name]
		state := "UP"
		if i.failure != "" || i.down {
			state = "DOWN"
		}

		if l, virtual := m.host.links[name]; virtual {
			fmt.Fprintf(&b, "%s@%s %s %s", name, l.Parent, state, l.MAC)
		} else {
			fmt.Fprintf(&b, "%s %s %s", name, state, i.own)
		}
		for _, p := range i.virtual {
			fmt.Fprintf(&b, " %s", p)
		}
		b.WriteByte('\n')
	}

	for _, a := range m.host.dropped {
		fmt.Fprintf(&b, "daddr %s drop\n", a)
	}
	return b.String()
}

// DropPacketsTo records the addresses.
func (m *Memory) DropPacketsTo(addresses, _ []netip.Addr) error {
	m.host.mu.Lock()
	defer m.host.mu.Unlock()
	m.host.dropped = slices.Clone(addresses)
	return nil
}

// CannotFilter is false.
func (*Memory) CannotFilter() bool { return false }

// AdmitServices does nothing, because no packet arrives.
func (*Memory) AdmitServices(spec.Desired) error { return nil }

// EnsureRoute adds a route, and reports whether it was missing.
func (m *Memory) EnsureRoute(r spec.VirtualRoute) (written bool, err error) {
	return addMissing(m.host, &m.host.routes, r), nil
}

// RemoveRoutes removes the routes.
func (m *Memory) RemoveRoutes(routes []spec.VirtualRoute) error {
	dropMatching(m.host, &m.host.routes, func(r spec.VirtualRoute) bool { return slices.Contains(routes, r) })
	return nil
}

// RetainRoutes removes all other routes.
func (m *Memory) RetainRoutes(routes []spec.VirtualRoute) error {
	dropMatching(m.host, &m.host.routes, func(r spec.VirtualRoute) bool { return !slices.Contains(routes, r) })
	return nil
}

// Routes returns the current routes.
func (m *Memory) Routes() []spec.VirtualRoute {
	m.host.mu.Lock()
	defer m.host.mu.Unlock()
	return slices.Clone(m.host.routes)
}

// EnsureLink creates a virtual interface on standby with its addresses, or checks the existing one.
func (m *Memory) EnsureLink(l spec.VirtualLink, addresses []netip.Prefix) (index int, err error) {
	own, err := m.ownAddresses(l.Parent, addresses)
	if err != nil {
		return 0, err
	}
	if len(own) > 0 {
		return 0, fmt.Errorf("%s is an address of %s itself", own[0].Addr(), l.Parent)
	}

	m.host.mu.Lock()
	defer m.host.mu.Unlock()

	m.host.interfaceNamed(l.Parent) // so that the parent gets the lower index
	i := m.host.interfaceNamed(l.Name)
	if _, exists := m.host.links[l.Name]; !exists {
		i.own = netip.Prefix{}
		i.down = true
		m.host.links[l.Name] = l
	}
	if i.down {
		m.host.writes += len(i.addAddresses(addresses))
	}
	return i.index, nil
}

// StandBy takes a virtual interface out of service.
func (m *Memory) StandBy(name string) (wasUp bool, err error) {
	m.host.mu.Lock()
	defer m.host.mu.Unlock()
	if i, ok := m.host.interfaces[name]; ok && !i.down {
		i.down = true
		m.host.writes++
		return true, nil
	}
	return false, nil
}

// RetainLinks deletes all virtual interfaces that are not listed.
func (m *Memory) RetainLinks(links []spec.VirtualLink) error {
	m.host.mu.Lock()
	defer m.host.mu.Unlock()
	for _, l := range slices.Collect(maps.Values(m.host.links)) {
		if !slices.Contains(links, l) {
			delete(m.host.links, l.Name)
			delete(m.host.interfaces, l.Name)
		}
	}
	return nil
}
