package machine

import (
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// cable connects a VM's interface to a switch. The switch port exists while the VM is powered on.
type cable struct {
	network   *lab.Network
	port      string // the switch's end
	mac       net.HardwareAddr
	addresses []netip.Prefix
	cut       bool
}

// PlugInto adds an interface on any network, starting with the VM's next boot. Without addresses, it stays unconfigured.
func (m *Machine) PlugInto(n *lab.Network, addresses ...netip.Prefix) {
	m.mu.Lock()
	defer m.mu.Unlock()
	mac := net.HardwareAddr{0x52, 0x54, 0, 0, 0, 0}
	_, _ = rand.Read(mac[3:])
	m.cables = append(m.cables,
		&cable{network: n, port: fmt.Sprintf("%c-%s", 'm'+rune(len(m.cables)), m.name), mac: mac, addresses: addresses})
}

// Cut makes the switch drop all packets from and to an interface, such as eth0. The interface keeps its carrier. The cut
// persists across reboots.
func (m *Machine) Cut(name string) error { return m.setCut(name, true) }

// Restore undoes Cut.
func (m *Machine) Restore(name string) error { return m.setCut(name, false) }

func (m *Machine) setCut(name string, cut bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i, c := range m.cables {
		if m.interfaceName(i) != name {
			continue
		}
		c.cut = cut
		if m.kernel == nil {
			return nil // PowerOn reports it
		}
		if err := c.connect(); err != nil {
			return fmt.Errorf("cable of %s at %s: %w", name, m.name, err)
		}
		return nil
	}
	return fmt.Errorf("%s has no interface %s", m.name, name)
}

// plugIn creates the port and returns the VM's end. The port exists until the last copy of that file is closed.
func (c *cable) plugIn() (tap *os.File, err error) {
	if tap, err = c.network.AddTap(c.port); err != nil {
		return nil, fmt.Errorf("plug %s in: %w", c.port, err)
	}
	if err := c.connect(); err != nil {
		return nil, errors.Join(fmt.Errorf("plug %s in: %w", c.port, err), tap.Close())
	}
	return tap, nil
}

// connect connects the port to the switch, unless the cable is cut.
func (c *cable) connect() error {
	return c.network.SetTapConnected(c.port, !c.cut)
}
