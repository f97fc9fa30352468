package vrrp

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/socket"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// RawNetwork is the real network. Each interface and family has two raw sockets, one to receive and one to send. It
// needs CAP_NET_RAW.
type RawNetwork struct{}

// Open implements Network.
func (RawNetwork) Open(iface string, index int, family spec.Family) (Conn, error) {
	return socket.Open(iface, index, family)
}

// OpenVirtual implements Network.
func (RawNetwork) OpenVirtual(l spec.VirtualLink, parent, index int, family spec.Family, _ Conn) (Conn, error) {
	return socket.OpenVirtual(l, parent, index, family)
}

// Announcements implements Network.
func (RawNetwork) Announcements(iface string, index int, family spec.Family) (Announcements, error) {
	return socket.OpenAnnouncements(iface, index, family)
}

// AwaitStation implements Network.
func (RawNetwork) AwaitStation(ctx context.Context, iface string, index int) error {
	return socket.AwaitStation(ctx, iface, index)
}

// MemoryNetwork is a Network inside the process. It needs no privileges.
type MemoryNetwork struct{ memory *socket.Memory }

// NewMemoryNetwork returns an empty network.
func NewMemoryNetwork() *MemoryNetwork { return &MemoryNetwork{socket.NewMemory()} }

// Open implements Network. Connections with the same interface name and family receive one another's adverts.
func (n *MemoryNetwork) Open(iface string, _ int, family spec.Family) (Conn, error) {
	return n.memory.Open(iface, family)
}

// OpenVirtual implements Network.
func (n *MemoryNetwork) OpenVirtual(l spec.VirtualLink, _, _ int, family spec.Family, beside Conn) (Conn, error) {
	c, err := n.Open(l.Name, 0, family)
	if err != nil {
		return nil, err
	}
	return virtualMemoryConn{c, beside}, nil
}

// Announcements implements Network. There are none in memory.
func (*MemoryNetwork) Announcements(string, int, spec.Family) (Announcements, error) { return nil, nil }

// AwaitStation implements Network. Memory forwards at once.
func (*MemoryNetwork) AwaitStation(context.Context, string, int) error { return nil }

// virtualMemoryConn sends through its parent.
type virtualMemoryConn struct {
	Conn
	parent Conn
}

func (c virtualMemoryConn) Send(datagram []byte) error { return c.parent.Send(datagram) }
