package vipprobe

import (
	"context"
	"net"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
)

const (
	// confirmed are the states of a neighbor that needs no resolution, and usable those that have a link-layer address.
	confirmed = netlink.NUD_PERMANENT | netlink.NUD_NOARP | netlink.NUD_REACHABLE | netlink.NUD_DELAY | netlink.NUD_PROBE
	usable    = confirmed | netlink.NUD_STALE

	maxResolvePause = 50 * time.Millisecond
)

// resolve returns the link-layer address of the next hop, which is empty on a link without any. Like a forwarded packet,
// it makes the kernel resolve an unknown neighbor and confirm a stale one.
func (r route) resolve(ctx context.Context) (net.HardwareAddr, error) {
	n, err := neighbor.LookUp(r.link, r.nextHop)
	if err != nil || n.State&confirmed != 0 {
		return n.HardwareAddr, err
	}

	if n.State&usable == 0 {
		if l, err := netlink.LinkByIndex(r.link); err != nil || l.Attrs().RawFlags&unix.IFF_NOARP != 0 {
			return nil, err
		}
	}

	if err := netlink.NeighSet(&netlink.Neigh{LinkIndex: r.link, IP: r.nextHop.AsSlice(), Flags: netlink.NTF_USE}); err != nil {
		return nil, err
	}

	polls := backoff.Doubling{First: time.Millisecond, Max: maxResolvePause}
	for pause := polls.First; err == nil && n.State&usable == 0; pause = polls.After(pause) {
		select {
		case <-ctx.Done():
			return nil, unix.EHOSTUNREACH
		case <-time.After(pause):
			n, err = neighbor.LookUp(r.link, r.nextHop)
		}
	}
	return n.HardwareAddr, err
}
