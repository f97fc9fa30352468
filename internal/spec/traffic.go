package spec

import (
	"net/netip"
	"strconv"
)

// Traffic is what the kernel counts of a service or server. What real servers send past the director, as under direct
// routing and tunneling, is not counted.
type Traffic struct {
	Total     TrafficCounts `json:"total" doc:"since the service or server was added to the kernel's table, or its counters were zeroed"`
	PerSecond TrafficCounts `json:"per_second" doc:"the kernel's estimate over the last seconds"`
}

// TrafficCounts counts connections, and what came from clients and went to them.
type TrafficCounts struct {
	Connections     uint64 `json:"connections"`
	IncomingPackets uint64 `json:"incoming_packets"`
	OutgoingPackets uint64 `json:"outgoing_packets"`
	IncomingBytes   uint64 `json:"incoming_bytes"`
	OutgoingBytes   uint64 `json:"outgoing_bytes"`
}

// Identity is the kernel's key of a service.
type Identity struct {
	Address      netip.Addr `json:"address,omitzero"`
	Port         int        `json:"port,omitzero"`
	Protocol     Protocol   `json:"protocol,omitempty" doc:"omitted without an address"`
	FirewallMark int64      `json:"firewall_mark,omitzero" doc:"together with an address: the mark that the agent sets for additional ports"`
	Family       Family     `json:"family,omitempty"`
}

// Identity returns the kernel's key of the service.
func (v *VirtualServer) Identity() Identity {
	if v.FirewallMark != 0 {
		return Identity{FirewallMark: v.FirewallMark, Family: v.Family}
	}
	return Identity{Address: v.Address, Port: v.Port, Protocol: v.Protocol, FirewallMark: int64(v.Mark())}
}

// Labels returns the metric labels of a service, as names and values in turn. They are those of node_exporter. Labels
// that do not apply are empty.
func (i Identity) Labels() []string {
	if i.FirewallMark != 0 {
		return []string{"local_address", "", "local_port", "", "proto", "FWM", "local_mark", strconv.FormatInt(i.FirewallMark, 10)}
	}
	protocol := map[Protocol]string{TCP: "TCP", UDP: "UDP", SCTP: "SCTP"}[i.Protocol]
	return []string{"local_address", i.Address.String(), "local_port", strconv.Itoa(i.Port), "proto", protocol, "local_mark", ""}
}
