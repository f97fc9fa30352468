package spec

import (
	"net/netip"
	"slices"
)

// Election is a director's part in the elections of all its VRRP instances, as its state machines have it right now.
type Election struct {
	Instances map[string]ElectionState `json:"vrrp_instances"`
}

// ElectionState is what the adverts of one instance would report, and what it knows of the other routers.
type ElectionState struct {
	State           InstanceState `json:"state" enum:"initialize,backup,active,fault"`
	VirtualRouterID int           `json:"virtual_router_id"`
	Priority        uint8         `json:"effective_priority"`
	Interval        Duration      `json:"advertisement_interval"`
	Interface       string        `json:"interface,omitempty" doc:"the interface of its adverts"`
	Source          netip.Addr    `json:"source,omitzero" doc:"the address that its adverts come from"`
	VIPs            []ElectionVIP `json:"vips,omitempty" doc:"the virtual addresses, followed by the excluded ones"`

	ActiveRouter    netip.Addr `json:"active_router,omitzero" doc:"the source of the router that it takes to be active"`
	WouldTakeOver   bool       `json:"would_take_over,omitzero" doc:"it is a backup that nothing holds back"`
	AwaitsSuccessor bool       `json:"awaits_successor,omitzero" doc:"it has resigned, and keeps the VIPs until another router is active"`
	SteppedDown     *Duration  `json:"stepped_down,omitzero" doc:"how long ago it last ceased to be active or to await a successor"`
	Started         *Duration  `json:"started,omitzero" doc:"how long ago it started; stepped_down covers only that time"`
	AdvertOverdue   bool       `json:"advert_overdue,omitzero" doc:"it is not active, and has not received the latest advert of an active router"`
	AdvertsBlocked  bool       `json:"adverts_blocked,omitzero" doc:"as in the status of the instance"`
	NoCarrier       bool       `json:"no_carrier,omitzero" doc:"its interface has no carrier, which causes no fault"`
	// Unfit means that it is a backup whose priority has dropped to 1 in place of a fault. Partners do not need that.
	Unfit bool `json:"-"`

	SyncGroup  string        `json:"sync_group,omitempty"`
	LastActive netip.Addr    `json:"last_active,omitzero" doc:"like active_router, but also set in fault"`
	Claim      ElectionClaim `json:"claim,omitzero" doc:"it is about to take a vacant active role, unless a better backup does"`
	GaveWay    bool          `json:"gave_way,omitzero" doc:"it has withdrawn its claim in favor of another director"`
	Promoted   bool          `json:"promoted,omitzero" doc:"it has superseded in yield_on, and its database is a promoted replica that is not superseded"`
	Standby    bool          `json:"standby,omitzero" doc:"it is in fault because its database is a replica"`

	Successor []netip.Addr `json:"successor,omitempty" doc:"while it awaits a successor: the addresses of the director for which it has resigned"`

	Drain *ElectionDrain `json:"drain,omitzero" doc:"set if the instance has drain_timeout"`

	Baseline *MoveBaseline `json:"baseline,omitzero" doc:"it has given up VIPs that it served, and waits for its successor to confirm the move"`
	Move     Move          `json:"move,omitzero" doc:"as in the status of the instance"`
}

// ElectionVIP is a VIP, and how neighbors reach it while the instance is active.
type ElectionVIP struct {
	Address   netip.Addr `json:"address"`
	Interface string     `json:"interface" doc:"with virtual_mac, the parent interface"`
	MAC       string     `json:"mac,omitempty" doc:"omitted if the interface has none"`
}

// Addresses returns the addresses of the VIPs, in their order.
func (s ElectionState) Addresses() []netip.Addr {
	all := make([]netip.Addr, len(s.VIPs))
	for i, vip := range s.VIPs {
		all[i] = vip.Address
	}
	return all
}

// Reclaims reports whether a former holder is back from an outage of its link, and is about to resume unless it has a successor.
func (s ElectionState) Reclaims() bool {
	return s.Claim.Cause == VacancyRejoined && s.SteppedDown != nil
}

// Counterpart returns the instance of a partner that competes for the VIPs of the named one, whether or not the two accept
// each other's adverts.
//
// A common VIP is not enough, because two instances share a VIP while it moves between them. So the name must match too,
// unless one director has missed a rename.
func (e Election) Counterpart(name string, partner Election) (_ ElectionState, found bool) {
	vips := e.Instances[name].Addresses()
	if other, has := partner.Instances[name]; has {
		return other, SameVirtualRouter(vips, other.Addresses())
	}

	// Instances on different networks may have the same link-local addresses.
	if !slices.ContainsFunc(vips, isUnique) {
		return ElectionState{}, false
	}

	for otherName, other := range partner.Instances {
		if _, known := e.Instances[otherName]; !known && slices.Equal(vips, other.Addresses()) {
			return other, true
		}
	}
	return ElectionState{}, false
}
