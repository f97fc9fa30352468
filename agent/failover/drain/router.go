package drain

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// RouterID identifies an instance, also across a rename.
type RouterID struct {
	Interface       string      `json:"interface"`
	Family          spec.Family `json:"family"`
	VirtualRouterID int         `json:"virtual_router_id"`
}

func idOf(v spec.VRRPInstance) RouterID { return RouterID{v.Interface, v.Family(), v.VirtualRouterID} }

// String returns the name of the instance's drains in the kernel.
func (id RouterID) String() string {
	return fmt.Sprintf("%s/%s/%d", id.Interface, id.Family, id.VirtualRouterID)
}

// Move is vrrp.Move.
type Move struct {
	Router    RouterID
	Peer      netip.Addr
	Requested bool
}

// router is the state of one instance. The Coordinator's mu guards it.
//
// It never drains while it holds the VIPs. It may forward in either role, because an earlier holder may still drain.
type router struct {
	id   RouterID
	name string
	// enabled is set with any drain_timeout. Without one, timeout and vips keep their values for a drain in progress.
	enabled bool
	timeout time.Duration
	vips    []detour.VIP

	holds bool
	// moved is when the VIPs last arrived or left, and peer is that of the Move.
	moved time.Time
	peer  netip.Addr
	// arriving has the acquired VIPs whose stranded clients have yet to be reset.
	arriving []detour.VIP

	// drain and forwarding are nil unless they are in progress.
	drain      *drain
	forwarding *forwarding
	// flushed means that the forwarding rules are missing. It is set without mu.
	flushed atomic.Bool
	// cannotForward lasts until the next move, because connections may have been reset meanwhile.
	cannotForward string
	// kept is the time of the last Keep, or zero after Release.
	kept time.Time
	// marked has the ports that were seen to have a firewall mark since the last move. It outlasts their IPVS entries.
	marked map[netip.AddrPort]bool

	status spec.VIPDrain
	resets uint64
}

func (r *router) configure(name string, v spec.VRRPInstance) {
	r.name, r.enabled = name, v.DrainTimeout != nil
	if !r.enabled {
		return
	}

	r.timeout = v.DrainTimeout.Std()
	r.vips = nil
	on := v.AddressesOn()
	for _, iface := range slices.Sorted(maps.Keys(on)) {
		for _, p := range on[iface] {
			r.vips = append(r.vips, detour.VIP{Address: p.Addr(), Interface: iface})
		}
	}
}

func (r *router) drains() bool { return r.enabled && r.timeout > 0 }

// age is the time since the last move.
func (r *router) age() time.Duration { return time.Since(r.moved) }

func (r *router) isIdle() bool {
	return r.drain == nil && r.forwarding == nil && r.kept.IsZero() && len(r.arriving) == 0 && !r.seeksFormerHolder()
}

// seeksFormerHolder reports whether the router may begin to forward. Besides the predecessor, an earlier holder may drain.
func (r *router) seeksFormerHolder() bool {
	return r.drains() && r.holds && r.age() < settleTime
}

// spansNetworks reports whether the source of a partner's adverts is not enough to pass on the packets of all VIPs.
func (r *router) spansNetworks() bool {
	return slices.ContainsFunc(r.vips, func(vip detour.VIP) bool {
		return vip.Interface != r.id.Interface || spec.FamilyOf(vip.Address) != r.id.Family
	})
}

func (r *router) has(address netip.Addr) bool {
	return slices.ContainsFunc(r.vips, func(vip detour.VIP) bool { return vip.Address == address })
}
