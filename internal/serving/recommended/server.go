package recommended

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Probes are the derived probes of a real server. The zero value means that it has none.
type Probes struct {
	// VIP is the path of its clients. It is the zero value if the server does not have the VIP.
	VIP spec.VIPPath
	// Own is the same request to the server's own address. Neither completes a handshake, for which MySQL would block the director.
	Own spec.VIPPath
	// Unchecked means that the server has no health check, so that Own judges it too. Otherwise, Own is only a control for VIP.
	Unchecked bool
	// OnDemand means that the health check leaves nothing to watch, so a probe only confirms what clients show.
	OnDemand bool
	// UDPPort gets an empty datagram, unless it is 0.
	UDPPort uint16
}

// ProbesOf returns the derived probes of a real server.
func ProbesOf(v *spec.VirtualServer, address netip.AddrPort, server spec.RealServer) Probes {
	// A server's own check is used as it is written.
	check := v.HealthCheck
	declinesVIP := check != nil && check.RequireVIP != nil && !check.RequiresVIP()
	if !v.Recommended || server.HealthCheck != nil || declinesVIP || v.Fences(server) {
		return Probes{}
	}

	p := Probes{Own: spec.VIPPath{VIP: address.Addr()}, Unchecked: check == nil}
	if crossesFamilies := address.IsValid() && spec.FamilyOf(address.Addr()) != v.AddressFamily(); !crossesFamilies {
		p.VIP = v.PathToVIP(server)
	}

	port := cmp.Or(address.Port(), uint16(v.Port))
	switch {
	case !p.Unchecked:
		return besideCheck(p, v, server, port)
	case v.Protocol == spec.TCP:
		p.Own.Port = port
	case v.Protocol == spec.UDP:
		p.UDPPort = port
	}
	return p
}

// besideCheck completes the probes of a server with a health check. only_when_active asks for fewer probes.
func besideCheck(p Probes, v *spec.VirtualServer, server spec.RealServer, port uint16) Probes {
	check, hasVIP := v.HealthCheck, p.VIP != spec.VIPPath{}

	p.Own.Port = p.VIP.Port
	if server.Method(v) == spec.NAT && v.Protocol == spec.TCP {
		p.Own.Port = port
	}

	// For UDP, require_vip is only a ping, which does not show where responses come from.
	checksVIP := check.RequiresVIP() && v.Protocol != spec.UDP
	p.OnDemand = !hasVIP || checksVIP || check.OnlyWhenActive

	if hasSYN := p.Own.Port != 0; p.OnDemand && !hasSYN {
		return Probes{}
	}
	return p
}

// MayPause reports whether a service may skip a server for a moment. Any client must be free to get any server anyway, which rules
// out persistence, a hash of the address alone, the schedulers that prefer one server, and a database's writer.
func MayPause(v *spec.VirtualServer, server spec.RealServer) bool {
	spreads := slices.Contains([]string{"rr", "wrr", "lc", "wlc", "sed", "nq", "twos"}, v.Scheduler)
	hashesPort := slices.Contains(v.SchedulerFlags, v.Scheduler+"-port")
	check := v.Resolve(server).HealthCheck
	hasRole := v.Fences(server) || check != nil && check.SelectsRole()

	return v.Recommended && v.Protocol == spec.TCP && v.Persistence == nil && (spreads || hashesPort) && !hasRole
}

// MayReset reports whether the clients of a server whose host is gone are reset. v is the stored service, without derived values.
func MayReset(v *spec.VirtualServer, server spec.RealServer) bool {
	// The server leaves the table for that. sh would then hash differently than on the other directors, which its fallback flag prevents.
	keepsOrder := v.Scheduler == "sh" && v.Fallback()
	keepsClients := v.Resolve(server).OnFailure == spec.Quiesce

	return v.Recommended && v.Protocol == spec.TCP && !keepsOrder && !keepsClients
}
