package vrrp

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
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

// Scheduler implements Network.
func (RawNetwork) Scheduler() realtime.Scheduler { return realtime.Kernel{} }
