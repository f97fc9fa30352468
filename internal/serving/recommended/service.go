package recommended

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Scheduler is the default of a recommended virtual server, which the provider plans. Unlike wlc, it follows the weights even if
// connections are short.
const Scheduler = "wrr"

// placement is what the VRRP instances and the anycast addresses mean for the virtual servers.
type placement struct {
	anycast map[netip.Addr]bool
	// instanceOf has either instance while a VIP moves between two. A service stays in the table as long as one of them holds its VIP.
	instanceOf map[netip.Addr]string
	// causesFault has the services whose tracker asks for a fault. A director that fails open only drops its priority, which moves
	// a VIP less surely.
	causesFault map[string]bool
}

func placementOf(d spec.Desired) placement {
	p := placement{anycast: map[netip.Addr]bool{}, instanceOf: map[netip.Addr]string{}, causesFault: map[string]bool{}}
	for _, v := range d.AnycastAddresses {
		for _, address := range v.Addresses {
			p.anycast[address] = true
		}
	}

	for instance, v := range d.VRRPInstances {
		for _, vip := range v.VIPs() {
			p.instanceOf[vip] = max(p.instanceOf[vip], instance)
		}
		for name, tracker := range v.TrackVirtualServers {
			p.causesFault[name] = p.causesFault[name] || tracker.Weight == 0
		}
	}
	return p
}

// differsFor reports whether a change of the instances concerns a virtual server.
func (p placement) differsFor(service string, address netip.Addr, former placement) bool {
	return p.instanceOf[address] != former.instanceOf[address] || p.causesFault[service] != former.causesFault[service]
}

// serviceValues returns nil if nothing is derived.
func (x *Deriver) serviceValues(d spec.Desired, name string, v spec.VirtualServer, facts Facts) *spec.DerivedService {
	if !v.Recommended {
		return nil
	}
	hasAnycast := len(x.placement.anycast) > 0

	// The other values depend on follow.
	var follow string
	if MayDeriveFollow(&v, hasAnycast, facts.SharesIPVS) && d.ForwardsTo(name, facts.Addresses) {
		follow = x.placement.instanceOf[v.Address]
		v.Follow = follow
	}

	mayBeAnycast := x.placement.anycast[v.Address] || v.FirewallMark != 0 && hasAnycast
	derived := deriveService(&v, mayBeAnycast || x.placement.causesFault[name])
	if follow != "" {
		derived.Follow = follow
		derived.Reasons["/follow"] = "this director is also a real server, and as a backup it would balance connections a second time"
	}
	if reason := reasonToQuiesce(&v, x.census.udp, facts); reason != "" && !resetsWithoutDefaults(d, &v, facts) {
		derived.OnFailure, derived.Reasons["/on_failure"] = spec.Quiesce, reason
	}

	if len(derived.Reasons) == 0 {
		return nil
	}
	return &derived
}

// MayDeriveFollow reports whether a director that is a server of a service lets it follow the instance with its VIP. That turns on a
// sysctl for the whole host, which anycast and other programs may not survive.
func MayDeriveFollow(v *spec.VirtualServer, hasAnycast, sharesIPVS bool) bool {
	return v.Recommended && v.Follow == "" && v.Address.IsValid() && !hasAnycast && !sharesIPVS
}

// resetsWithoutDefaults reports whether a service would have expire_nodest_conn without any derived value. Removing a failed server
// then makes its clients reconnect, whereas weight 0 would leave them on it.
func resetsWithoutDefaults(d spec.Desired, v *spec.VirtualServer, facts Facts) bool {
	if explicit := sysctlsOf(d).ExpireNodestConn; explicit != nil {
		return *explicit
	}
	return facts.HostExpiresConnections || turnsExpiryOn(d, v)
}

// turnsExpiryOn reports whether a service needs expire_nodest_conn for follow, as it does without multicast sync.
func turnsExpiryOn(d spec.Desired, v *spec.VirtualServer) bool {
	hasSync := d.IPVSSettings != nil && d.IPVSSettings.ConnectionSync != nil
	return v.Follow != "" && !hasSync
}

// reasonToQuiesce returns why a service that would remove a failed server gives it weight 0 instead, or "".
func reasonToQuiesce(v *spec.VirtualServer, udp hashes, facts Facts) string {
	action, _ := v.FailureAction(spec.RealServer{})
	keepsPersistentClients := v.Persistence != nil && !facts.ExpiresTemplates

	switch {
	case action == spec.Quiesce, v.OnFailure != "", !v.CanQuiesce(), keepsPersistentClients:
		return ""
	case !v.NeedsFallback():
		return "expire_quiescent_template moves persistent clients, so open connections can finish"

	// Without that sysctl, a removal keeps the connections too, and weight 0 would keep a client with a fixed port for good.
	case facts.ExpiresConnections && mayBorrowFallback(v, udp):
		return "with expire_nodest_conn, a removal would end the open connections in a short failure"
	}
	return ""
}

// mayBorrowFallback is false for a hash that may also place UDP flows. Those stay on a server with weight 0, so a firewall mark has to
// remove it. So does a UDP service, and the TCP service beside it has to do the same to give each client the same server.
func mayBorrowFallback(v *spec.VirtualServer, udp hashes) bool {
	return v.NeedsFallback() && v.FirewallMark == 0 && !udp.has(hashOf(v))
}

// hash identifies the services that send a client to the same server.
type hash struct {
	vip       netip.Addr
	scheduler string
}

type hashes = tally[hash]

func hashOf(v *spec.VirtualServer) hash { return hash{v.Address, v.Scheduler} }

// deriveService takes withdrawsVIP for a service whose failure is meant to take its VIP off the director.
func deriveService(v *spec.VirtualServer, withdrawsVIP bool) spec.DerivedService {
	derived := spec.DerivedService{Reasons: spec.Reasons{}}

	probes := ProbesOf(v, netip.AddrPort{}, spec.RealServer{})
	if probes.Unchecked {
		derived.Probe = true
		derived.Reasons["/health_check"] = "a server without a check would keep its share of the clients after it has failed"
	}
	if probes.VIP != (spec.VIPPath{}) && !probes.OnDemand && !v.HealthCheck.RequiresVIP() {
		derived.ProbeVIP = true
		derived.Reasons["/health_check/require_vip"] = "a server that has lost the VIP would drop its share of the clients"
	}

	// With these, the operator has decided what happens when the servers fail.
	hasPlan := v.FailOpen != nil || v.SorryServer != nil || runsProgramIn(v.Notify, spec.ServiceDown) || v.Quorum != spec.DefaultQuorum() || withdrawsVIP
	if !hasPlan && (v.HealthCheck == nil || MayFailOpen(v, spec.RealServer{})) && !v.Fences(spec.RealServer{}) {
		derived.FailOpen = true
		derived.Reasons["/fail_open"] = "a health page that moves or is slow on all servers would stop the service"
	}

	if v.TranslatesToLoopback() {
		derived.SorryMethod = spec.DirectRouting
		derived.Reasons["/sorry_server/forwarding_method"] = "clients cannot reach a loopback address through nat"
	}
	return derived
}

// MayFailOpen reports whether the narrow fail-open may keep a server. A script's failure has an unknown meaning, and a role or a
// fence must keep clients away.
func MayFailOpen(v *spec.VirtualServer, server spec.RealServer) bool {
	check := v.Resolve(server).HealthCheck
	return check != nil && check.Script == nil && !check.SelectsRole() && !v.Fences(server)
}
