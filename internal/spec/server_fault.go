package spec

import (
	"fmt"
	"net/netip"
)

// ServerFault is why a real server fails on the clients' path, although it works on its own address.
type ServerFault string

// The faults of a real server.
const (
	FaultLacksVIP    ServerFault = ReasonServerLacksVIP
	FaultWrongSource ServerFault = "wrong_source"
)

// Step returns the remedy, or the zero value if there is no fault.
func (f ServerFault) Step(server, vip netip.Addr) Step {
	switch f {
	case FaultLacksVIP:
		return Inspect(fmt.Sprintf("give %s the VIP %s, hidden from ARP and NDP", server, vip), DoctorCommand)
	case FaultWrongSource:
		return Inspect(fmt.Sprintf("make the service on %s listen on %s itself, and not on the wildcard address", server, vip), AgentLogCommand)
	}
	return Step{}
}
