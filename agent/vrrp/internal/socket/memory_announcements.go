package socket

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Announce notifies the other hosts on the interface that host has the address.
func (n *Memory) Announce(host, iface string, address netip.Addr) {
	family := spec.IPv6
	if address.Is4() {
		family = spec.IPv4
	}
	from := &memoryConn{host: host, on: segment{iface: iface, family: family, announcements: true}}
	n.send(from, packet.MulticastGroup(family), address.AsSlice())
}

// OpenAnnouncements receives what other hosts pass to Announce.
func (n *Memory) OpenAnnouncements(host, iface string, family spec.Family) Announcements {
	changed := make(chan struct{}, 1)
	conn := n.open(host, segment{iface: iface, family: family, announcements: true}, func() {
		select {
		case changed <- struct{}{}:
		default:
		}
	})
	return memoryAnnouncements{conn, changed}
}

type memoryAnnouncements struct {
	*memoryConn
	changed <-chan struct{}
}

func (a memoryAnnouncements) Next() (netip.Addr, error) {
	var buf [16]byte
	for {
		n, err := a.Receive(buf[:])
		if address, ok := netip.AddrFromSlice(buf[:n]); ok || err != nil {
			return address, err
		}
		<-a.changed
	}
}
