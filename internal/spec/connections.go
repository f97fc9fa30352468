package spec

import "net/netip"

// Connections is a part of the kernel's connection table.
type Connections struct {
	Connections []Connection `json:"connections"`
	Truncated   bool         `json:"truncated,omitzero" doc:"there may be more matches: the limit was reached, or reading the table took too long"`
}

// Connection is a connection or a persistence template.
type Connection struct {
	Protocol      string         `json:"protocol" doc:"tcp, udp or sctp; ip for the template of a firewall mark"`
	Client        netip.AddrPort `json:"client" doc:"a template has port 0, and its address may be a network"`
	Virtual       netip.AddrPort `json:"virtual" doc:"VIP and port; a template for several ports has port 0, and one with firewall_mark has the unspecified address"`
	FirewallMark  uint32         `json:"firewall_mark,omitzero" doc:"set for the template of a firewall mark whose VIP is not known"`
	VirtualServer string         `json:"virtual_server,omitempty" doc:"omitted if the agent has no matching service"`
	RealServer    netip.AddrPort `json:"real_server"`
	State         string         `json:"state" doc:"the kernel's name, such as ESTABLISHED or FIN_WAIT; TEMPLATE for a persistence template"`
	Synced        bool           `json:"synced,omitzero" doc:"learned from another director"`
	Expires       Duration       `json:"expires"`
}

// ConnectionFilter selects connections. Empty fields select all.
type ConnectionFilter struct {
	Client        string `query:"client" doc:"address, ADDRESS:PORT or network"`
	VirtualServer string `query:"virtual_server"`
	RealServer    string `query:"real_server" doc:"address, ADDRESS:PORT or network"`
	State         string `query:"state" doc:"such as established, in any case"`
	Limit         int    `query:"limit" minimum:"1" maximum:"100000" default:"1000"`
}
