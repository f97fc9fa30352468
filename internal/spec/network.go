package spec

import (
	"net/netip"
	"slices"
	"strings"
	"time"
)

// The reasons in a NetworkState. ReasonChecksPending is one too.
const (
	// ReasonCutOff means that the director does not reach a neighbor, although another director does.
	ReasonCutOff = "cut_off"
	// ReasonNoNeighbor means that no host on one of the networks responds. The others may all be down.
	ReasonNoNeighbor = "no_neighbor"
	// ReasonRouterLost means that a router has stopped responding, and no other director can be asked about it.
	ReasonRouterLost = "router_lost"
	// ReasonRouterDown means that a router has stopped responding to the other directors too.
	ReasonRouterDown = "router_down"
)

// NetworkState is what ARP or NDP shows of the networks of an instance and its sync group. It is the zero value while nothing
// is wrong.
type NetworkState struct {
	Reason        string    `json:"reason,omitempty" doc:"stable code: cut_off, no_neighbor, router_lost, router_down or checks_pending; later versions add codes"`
	Detail        string    `json:"detail,omitempty"`
	ReachedBy     string    `json:"reached_by,omitempty" doc:"the directors that reach a router or have a link that this one has lost, separated by commas"`
	NoRouter      bool      `json:"no_router,omitzero" doc:"all routers of a network that used to respond are lost, or silent just after a takeover"`
	FlappingUntil time.Time `json:"flapping_until,omitzero" doc:"set after repeated failures: when the network counts as stable again, unless it fails once more"`
}

// IsReachedBy reports whether a director is proven to reach a router that this one has lost.
func (n NetworkState) IsReachedBy(director string) bool {
	return n.ReachedBy != "" && slices.Contains(strings.Split(n.ReachedBy, ","), director)
}

// Neighborhood is what a director reaches at the time of a request.
type Neighborhood struct {
	Name     string            `json:"name"`
	Networks []AttachedNetwork `json:"networks"`
}

// AttachedNetwork is one address family of an interface that has VIPs.
type AttachedNetwork struct {
	VIPs     []netip.Addr `json:"vips" doc:"one VIP of each instance, which identifies the network"`
	Held     []netip.Addr `json:"held,omitempty" doc:"those of the VIPs whose instances are active and send adverts"`
	Address  netip.Addr   `json:"address,omitzero" doc:"the director's own address"`
	Routers  []netip.Addr `json:"routers,omitempty"`
	Known    []netip.Addr `json:"known,omitempty" doc:"the routers that are known to have replied at some time"`
	Reached  []netip.Addr `json:"reached,omitempty" doc:"the routers that have just replied several times in a row"`
	Unprobed []netip.Addr `json:"unprobed,omitempty" doc:"further routers, for which the ARP budget had no room"`
	Adverts  uint64       `json:"adverts_received"`
	Carrier  bool         `json:"carrier,omitzero" doc:"the interface is up and has a carrier"`

	Bystanders []netip.Addr `json:"bystanders,omitempty" doc:"recent neighbors, while no router or partner replies"`
	Receives   bool         `json:"receives,omitzero" doc:"one of them has just replied"`
}
