package spec

import (
	"fmt"
	"net/netip"
)

// VIPPath is how a health check with RequireVIP reaches the VIP on one real server. The zero value means no such probe.
type VIPPath struct {
	VIP netip.Addr
	// Port is the TCP port that must accept a handshake. If it is 0, the probe is an echo request.
	Port uint16
	// Tunnel is the zero value for direct routing.
	Tunnel TunnelOptions
}

// Target returns the VIP, with the port if there is one.
func (p VIPPath) Target() string {
	if p.Port == 0 {
		return p.VIP.String()
	}
	return netip.AddrPortFrom(p.VIP, p.Port).String()
}

// VIPPath returns how the health check of a real server probes the VIP.
func (v *VirtualServer) VIPPath(server RealServer) VIPPath {
	if !v.Resolve(server).HealthCheck.RequiresVIP() {
		return VIPPath{}
	}
	return v.PathToVIP(server)
}

// PathToVIP returns how a probe can reach the VIP on a real server, whether or not its health check does.
func (v *VirtualServer) PathToVIP(server RealServer) VIPPath {
	// A nat server does not have the VIP, and a service by firewall mark has none.
	method := server.Method(v)
	if method == NAT || !v.Address.IsValid() {
		return VIPPath{}
	}

	path := VIPPath{VIP: v.Address}
	// With follow, the server may be the active director, which would balance a handshake instead of accepting it.
	if v.Protocol == TCP && v.Follow == "" {
		path.Port = uint16(v.Port)
	}
	if method == Tunnel {
		path.Tunnel = server.TunnelOptions(v)
	}
	return path
}

// VIPError is the failure of a real server that passes its other probes, but does not serve the VIP.
type VIPError struct {
	Path VIPPath
	// Refused is set if the server has the VIP, and rejects connections to the port.
	Refused bool
}

func (e VIPError) Error() string {
	switch {
	case e.Refused:
		return fmt.Sprintf("connection refused on the VIP %s", e.Path.Target())
	case e.Path.Tunnel != TunnelOptions{}:
		return fmt.Sprintf("no response on the VIP %s through the %s tunnel", e.Path.Target(), e.Path.Tunnel.Type)
	}
	return fmt.Sprintf("no response on the VIP %s", e.Path.Target())
}

const requireVIPPointer = "/health_check/require_vip"

// admitRequireVIP reports why a check that is declared for servers with this method cannot probe the VIP.
func (v *VirtualServer) admitRequireVIP(check *HealthCheck, method ForwardingMethod) (errs FieldErrors) {
	switch {
	case !check.RequiresVIP():
	case v.FirewallMark != 0:
		errs.add(requireVIPPointer, "a service by firewall mark has no VIP to probe: remove require_vip")
	case method == NAT:
		errs.add(requireVIPPointer, `with forwarding_method "nat", real servers do not have the VIP: remove require_vip, or use dr or tunnel`)
	}
	return errs
}

// admitVIPProbe reports why a real server cannot be probed on the VIP.
func (v *VirtualServer) admitVIPProbe(address netip.Addr, server RealServer) FieldErrors {
	errs := v.admitRequireVIP(server.HealthCheck, server.Method(v))
	if path := v.VIPPath(server); path.Tunnel != (TunnelOptions{}) && FamilyOf(address) != FamilyOf(path.VIP) {
		errs.add("/address", "require_vip cannot probe the %s VIP through a tunnel to %s: use an %[1]s address, or a "+
			"health check without require_vip for this server", FamilyOf(path.VIP), address)
	}
	return errs
}
