package link

import (
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// vrfOf returns the index of the VRF that an interface is in, or 0.
func vrfOf(l netlink.Link) int {
	if _, inVRF := l.Attrs().Slave.(*netlink.VrfSlave); inVRF {
		return l.Attrs().MasterIndex
	}
	return 0
}

// localTableOf returns the routing table that has the local routes of an interface's addresses.
func localTableOf(l netlink.Link) uint32 {
	if vrf, inVRF := l.Attrs().Slave.(*netlink.VrfSlave); inVRF {
		return vrf.Table
	}
	return unix.RT_TABLE_LOCAL
}
