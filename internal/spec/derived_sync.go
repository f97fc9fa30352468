package spec

import "net/netip"

// DerivedSyncState is the state of the connection sync that a director derives for its recommended virtual servers.
type DerivedSyncState struct {
	Offered  bool     `json:"offered" doc:"other directors can read this director's connections"`
	Partners []string `json:"partners,omitempty" doc:"the directors whose connections this one receives"`
	Reason   string   `json:"reason" doc:"why it is derived, or why it cannot work"`
}

// Receives reports whether a director gets the connections of a partner. s is nil if no virtual server needs that.
func (s *DerivedSyncState) Receives() bool { return s != nil && len(s.Partners) > 0 }

// TracksConnections reports whether the kernel keeps connections for a service. one_packet applies only to UDP, and a firewall mark
// can match other protocols too.
func (v VirtualServer) TracksConnections() bool { return !v.OnePacket || v.FirewallMark != 0 }

// DerivesSync returns a test for the virtual servers whose connections are synced over the agents' API: the recommended ones on a
// VRRP instance. An explicit connection sync covers all services, and replaces that.
func (d Desired) DerivesSync() func(VirtualServer) bool {
	if d.IPVSSettings != nil && d.IPVSSettings.ConnectionSync != nil {
		return func(VirtualServer) bool { return false }
	}

	vips := d.InstanceVIPs()
	return func(v VirtualServer) bool {
		mayMatchAnyVIP := v.FirewallMark != 0 && len(d.VRRPInstances) > 0
		isOnInstance := vips[v.Address] || v.Follow != "" || mayMatchAnyVIP
		return v.Recommended && isOnInstance && v.TracksConnections()
	}
}

// ServerOfOtherFamily returns a server of a virtual server that the kernel rejects while a sync daemon runs, if there is one.
func (d Desired) ServerOfOtherFamily(name string) (_ netip.Addr, found bool) {
	service, exists := d.VirtualServers[name]
	if !exists {
		return netip.Addr{}, false
	}
	if sorry := service.SorryServer; sorry != nil && crossesFamilies(service, sorry.Address) {
		return sorry.Address, true
	}

	// A removed server stays in the table while it drains. The lowest address makes the result stable.
	var lowest netip.Addr
	consider := func(server netip.Addr) {
		if crossesFamilies(service, server) && (!lowest.IsValid() || server.Less(lowest)) {
			lowest = server
		}
	}

	for server := range d.RealServers[name] {
		consider(server.Addr())
	}
	for server := range d.Drains[name] {
		consider(server.Addr())
	}
	return lowest, lowest.IsValid()
}
