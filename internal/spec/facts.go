package spec

import "net/netip"

// Facts describe a director's host.
type Facts struct {
	KernelRelease string                      `json:"kernel_release,omitempty" doc:"as uname -r prints it"`
	Interfaces    map[string]NetworkInterface `json:"interfaces,omitempty" doc:"network interfaces, by name"`
	WakeUpJitter  Duration                    `json:"wake_up_jitter,omitzero" doc:"highest wakeup latency of a real-time thread in the last five minutes, by which adverts are delayed"`
	Schedulers    []string                    `json:"schedulers,omitempty" doc:"IPVS schedulers that the kernel has or could load; omitted if /lib/modules does not show them"`
}

// NetworkInterface is a network interface of a host.
type NetworkInterface struct {
	Up        bool           `json:"up" doc:"it is administratively up"`
	Running   bool           `json:"running" doc:"it has a carrier"`
	Addresses []netip.Prefix `json:"addresses" doc:"addresses that are on it now, virtual ones included"`
}
