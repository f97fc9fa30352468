package vrrp

import (
	"context"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/socket"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// MemoryNetwork is a Network inside the process. It needs no privileges. Engines on it wait only on Go timers and
// channels, so they can run in the testing/synctest bubble in which the network was created.
type MemoryNetwork struct {
	memory *socket.Memory
	timers *realtime.Timers
	host   string
	// forwards is set by SetForwarding. Without it, the port always forwards.
	forwards func() bool
}

// NewMemoryNetwork returns an empty network.
func NewMemoryNetwork() *MemoryNetwork {
	return &MemoryNetwork{memory: socket.NewMemory(), timers: &realtime.Timers{Clock: realtime.NewGoClock()}}
}

// Host returns a new view of the same network for one process on the named host. Unlike the network itself, a view
// receives announcements, so the caller should pass those of the host to Announce.
func (n *MemoryNetwork) Host(name string) *MemoryNetwork {
	return &MemoryNetwork{memory: n.memory, timers: &realtime.Timers{Clock: n.timers.Clock}, host: name}
}

// SetDelivery lets decide delay or drop each packet on the whole network. It is called for every other host on the
// interface, even if the destination is a unicast address, and must not block. Announcements count as multicast.
func (n *MemoryNetwork) SetDelivery(decide func(from, to, iface string, destination netip.Addr) (delay time.Duration, deliver bool)) {
	n.memory.SetDelivery(decide)
}

// Stall keeps the engines on this view from sending and receiving for d. It does not block.
func (n *MemoryNetwork) Stall(d time.Duration) { n.timers.Stall(d) }

// Announce simulates this host's gratuitous ARP or unsolicited neighbor advertisements.
func (n *MemoryNetwork) Announce(iface string, addresses []netip.Addr) {
	for _, address := range addresses {
		n.memory.Announce(n.host, iface, address)
	}
}

// Scheduler implements Network.
func (n *MemoryNetwork) Scheduler() realtime.Scheduler { return n.timers }

// Open implements Network. Connections with the same interface name and family receive one another's adverts.
func (n *MemoryNetwork) Open(iface string, _ int, family spec.Family) (Conn, error) {
	return n.memory.Open(n.host, iface, family, n.timers.Notify), nil
}

// OpenVirtual implements Network.
func (n *MemoryNetwork) OpenVirtual(l spec.VirtualLink, _, _ int, family spec.Family, parentConn Conn) (Conn, error) {
	return virtualMemoryConn{n.memory.Open(n.host, l.Name, family, n.timers.Notify), parentConn}, nil
}

// Announcements implements Network. Only views from Host receive them.
func (n *MemoryNetwork) Announcements(iface string, _ int, family spec.Family) (Announcements, error) {
	if n.host == "" {
		return nil, nil
	}
	return n.memory.OpenAnnouncements(n.host, iface, family), nil
}

// SetForwarding lets forwards decide whether the switch port of this view forwards. Call it before an engine runs.
func (n *MemoryNetwork) SetForwarding(forwards func() bool) { n.forwards = forwards }

// AwaitStation implements Network. It returns as soon as the port is forwarding.
func (n *MemoryNetwork) AwaitStation(ctx context.Context, _ string, _ int) error {
	for n.forwards != nil && !n.forwards() && goroutine.Sleep(ctx, 100*time.Millisecond) {
		continue
	}
	return nil
}

// virtualMemoryConn sends through its parent.
type virtualMemoryConn struct {
	Conn
	parent Conn
}

func (c virtualMemoryConn) Send(datagram []byte) error { return c.parent.Send(datagram) }
