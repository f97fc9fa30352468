package spec

// IPVSTable is the table of a director's kernel, including services of others.
type IPVSTable struct {
	Services map[string]KernelService `json:"services" doc:"by their kernel identity: tcp/192.0.2.100:80, fwmark/5/ipv4"`
	// Standby has the services that are not in the table because of the VRRP instances that they follow.
	Standby map[string]StandbyService `json:"standby,omitempty" doc:"services that are out of the table until the director is active in the VRRP instance that they follow, by their kernel identity"`
}

// StandbyService is a service that is out of the kernel's table for the moment.
type StandbyService struct {
	VirtualServer string `json:"virtual_server" doc:"name of the virtual server"`
	Reason        string `json:"reason" doc:"why it is not in the table"`
}

// KernelService is a service as the kernel has it.
type KernelService struct {
	VirtualServer  string                       `json:"virtual_server,omitempty" doc:"name of its virtual server; omitted if the agent does not manage the service"`
	Scheduler      string                       `json:"scheduler"`
	SchedulerFlags []string                     `json:"scheduler_flags,omitempty"`
	OnePacket      bool                         `json:"one_packet,omitzero"`
	Persistence    *Persistence                 `json:"persistence,omitzero"`
	Traffic        Traffic                      `json:"traffic" doc:"includes removed servers"`
	Destinations   map[string]KernelDestination `json:"destinations" doc:"by address:port"`
}

// KernelDestination is a destination as the kernel has it.
type KernelDestination struct {
	ForwardingMethod      string         `json:"forwarding_method" enum:"nat,dr,tunnel,local,bypass"`
	Tunnel                *TunnelOptions `json:"tunnel,omitzero"`
	Weight                int            `json:"weight"`
	UpperThreshold        int            `json:"upper_threshold,omitzero"`
	LowerThreshold        int            `json:"lower_threshold,omitzero"`
	ActiveConnections     uint64         `json:"active_connections"`
	InactiveConnections   uint64         `json:"inactive_connections"`
	PersistentConnections uint64         `json:"persistent_connections"`
	Traffic               Traffic        `json:"traffic"`
}
