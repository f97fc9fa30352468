package spec

import "net/netip"

// UnforwardedServer is a nat server whose responses a director does not forward.
type UnforwardedServer struct {
	VirtualServer string         `json:"virtual_server"`
	Address       netip.AddrPort `json:"address"`
	AfterReboot   bool           `json:"after_reboot,omitzero" doc:"its responses are forwarded until the next reboot"`
}

// Key identifies the real server.
func (s UnforwardedServer) Key() ServerKey {
	return ServerKey{VirtualServer: s.VirtualServer, Address: s.Address}
}

// Compare sorts a present outage before a later one, and otherwise by key.
func (s UnforwardedServer) Compare(other UnforwardedServer) int {
	switch {
	case s.AfterReboot == other.AfterReboot:
		return s.Key().Compare(other.Key())
	case s.AfterReboot:
		return 1
	}
	return -1
}
