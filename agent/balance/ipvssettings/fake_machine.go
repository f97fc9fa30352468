package ipvssettings

import (
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
)

// FakeMachine is a simulated host with default sysctls, on which every interface exists. It is safe for concurrent use.
type FakeMachine struct {
	mu       sync.Mutex
	sysctls  map[string]int
	absent   map[string]bool
	replaced int
	routes   []string
}

// NewFakeMachine returns a host with the kernel's defaults.
func NewFakeMachine() *FakeMachine {
	m := &FakeMachine{sysctls: map[string]int{}, absent: map[string]bool{}}
	for _, f := range sysctls() {
		m.sysctls[f.key()] = 0
	}
	m.sysctls[acceptRedirects] = 1
	m.sysctls[sysctlConnReuseMode.key()] = 1
	m.sysctls[sysctlSyncPeriod.key()] = 50
	m.sysctls[sysctlSyncVersion.key()] = 1
	m.sysctls[syncPorts] = 1
	return m
}

// Sysctl returns a setting.
func (m *FakeMachine) Sysctl(key string) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	value, ok := m.sysctls[key]
	if !ok {
		return 0, fmt.Errorf("read %s: %w", key, fs.ErrNotExist)
	}
	return value, nil
}

// SetSysctl changes a setting. Tests also use it to simulate external changes.
func (m *FakeMachine) SetSysctl(key string, value int) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, ok := m.sysctls[key]; !ok {
		return fmt.Errorf("write %s: %w", key, fs.ErrNotExist)
	}

	if key == sysctlIPForward.key() && m.sysctls[key] != value {
		m.sysctls[acceptRedirects] = 1 - min(value, 1)
	}
	m.sysctls[key] = value
	return nil
}

// Interface returns an interface that has an address of its own.
func (m *FakeMachine) Interface(name string) (Interface, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.absent[name] {
		return Interface{}, fmt.Errorf("%s does not exist on this director", name)
	}
	return Interface{Index: 2 + m.replaced, Addresses: []netip.Addr{netip.AddrFrom4([4]byte{192, 0, 2, 11})}}, nil
}

// AdvertisedRoutes returns the interfaces set by AdvertiseRoute.
func (m *FakeMachine) AdvertisedRoutes() ([]string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.routes, nil
}

// SendsFromLostAddress is always false.
func (*FakeMachine) SendsFromLostAddress(netip.AddrPort) bool { return false }

// AdvertiseRoute gives the host an IPv6 default route from router advertisements, and sets accept_ra of the interface.
func (m *FakeMachine) AdvertiseRoute(name string, acceptRA int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.routes = []string{name}
	m.sysctls[acceptRAKey(name)] = acceptRA
}

// Remove removes sysctls, by the kernel's name, and network interfaces.
func (m *FakeMachine) Remove(names ...string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range names {
		delete(m.sysctls, name)
		m.absent[name] = true
	}
}

// ReplaceInterfaces deletes and recreates all network interfaces.
func (m *FakeMachine) ReplaceInterfaces() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.replaced++
}

// String prints the sysctls as sysctl does.
func (m *FakeMachine) String() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(m.sysctls)) {
		fmt.Fprintf(&b, "%s = %d\n", key, m.sysctls[key])
	}
	return b.String()
}
