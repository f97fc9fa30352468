package lab

import (
	"fmt"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// DropReceived drops every packet to the host, while others still receive its own. The host keeps its carrier. Restore
// undoes it.
func (h *Host) DropReceived() error { return h.dropAtPort(netlink.HANDLE_MIN_EGRESS) }

// DropSent drops every packet from the host, while it still receives those of others. The host keeps its carrier.
// Restore undoes it.
func (h *Host) DropSent() error { return h.dropAtPort(netlink.HANDLE_MIN_INGRESS) }

// dropAtPort drops packets of one direction at the switch's end of the host's cable. The direction is the switch's.
func (h *Host) dropAtPort(direction uint32) error {
	links, port := h.network.sw.links, h.port.Attrs().Index
	qdisc := &netlink.Clsact{QdiscAttrs: netlink.QdiscAttrs{
		LinkIndex: port, Handle: netlink.MakeHandle(0xffff, 0), Parent: netlink.HANDLE_CLSACT,
	}}
	if err := links.QdiscReplace(qdisc); err != nil {
		return fmt.Errorf("cut %s off in one direction: %w", h.name, err)
	}
	h.filters = qdisc
	drop := &netlink.GenericAction{ActionAttrs: netlink.ActionAttrs{Action: netlink.TC_ACT_SHOT}}
	err := links.FilterAdd(&netlink.MatchAll{
		FilterAttrs: netlink.FilterAttrs{LinkIndex: port, Parent: direction, Priority: 1, Protocol: unix.ETH_P_ALL},
		Actions:     []netlink.Action{drop},
	})
	if err != nil {
		return fmt.Errorf("cut %s off in one direction: %w", h.name, err)
	}
	return nil
}

// stopDropping undoes DropReceived and DropSent.
func (h *Host) stopDropping() error {
	if h.filters == nil {
		return nil
	}
	if err := h.network.sw.links.QdiscDel(h.filters); err != nil {
		return fmt.Errorf("let packets of %s through: %w", h.name, err)
	}
	h.filters = nil
	return nil
}
