package link

import (
	"net/netip"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// forgetNeighbors deletes the neighbor entries of addresses that this host is about to give up.
//
// Such an entry points to the previous holder, whose own entry points here. If both forward, a packet would bounce between them while
// nobody has the address, and the ICMP error for its TTL would fail the client's connection. Without the entry, the packet waits for the
// successor's announcement.
func (d kernelDevice) forgetNeighbors(index int, addresses []netip.Prefix) {
	requests := make([]*nl.NetlinkRequest, len(addresses))
	for i, p := range addresses {
		ip := p.Addr().AsSlice()
		requests[i] = nl.NewNetlinkRequest(unix.RTM_DELNEIGH, 0)
		requests[i].AddData(&netlink.Ndmsg{Family: uint8(nl.GetIPFamily(ip)), Index: uint32(index)})
		requests[i].AddData(nl.NewRtAttr(unix.NDA_DST, ip))
	}
	d.batch.do(requests) // most addresses have no entry
}
