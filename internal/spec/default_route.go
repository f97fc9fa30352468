package spec

import "net/netip"

// DefaultRouteState is whether a host has a default route of its own.
type DefaultRouteState string

// The states.
const (
	DefaultRoutePresent DefaultRouteState = "present"
	DefaultRouteLost    DefaultRouteState = "lost"
	DefaultRouteAbsent  DefaultRouteState = "absent"
)

// DefaultRoute describes the default route of one family in a host's main table, or in one that a rule selects for its VIPs.
type DefaultRoute struct {
	State     DefaultRouteState `json:"state" enum:"present,lost,absent" doc:"of the host's own route; absent if the agent has seen none since the host booted"`
	Via       netip.Addr        `json:"via,omitzero" doc:"its last known gateway; omitted unless it has exactly one"`
	Interface string            `json:"interface,omitempty" doc:"its last known interface"`
	NoCarrier bool              `json:"no_carrier,omitzero" doc:"the route still exists, but none of its interfaces has a carrier"`
	Virtual   bool              `json:"virtual,omitzero" doc:"a virtual default route is installed, which state does not count"`
}

// DefaultRoutes has the default route of each family. It is nil if they are unknown.
type DefaultRoutes map[Family]DefaultRoute
