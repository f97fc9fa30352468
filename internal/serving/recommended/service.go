package recommended

import (
	"maps"
	"net/netip"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Scheduler is the default of a recommended virtual server, which the provider plans. Unlike wlc, it follows the weights even if
// connections are short.
const Scheduler = "wrr"

func serviceValues(d spec.Desired, facts Facts) map[string]*spec.DerivedService {
	anycast := map[netip.Addr]bool{}
	for _, v := range d.AnycastAddresses {
		for _, address := range v.Addresses {
			anycast[address] = true
		}
	}

	// A director that fails open only drops its priority, which moves a VIP less surely than the fault that a tracker asks for.
	causesFault := map[string]bool{}
	for _, v := range d.VRRPInstances {
		for name, tracker := range v.TrackVirtualServers {
			causesFault[name] = causesFault[name] || tracker.Weight == 0
		}
	}

	udp, instanceOf := udpHashesOf(d), sync.OnceValue(func() map[netip.Addr]string { return instancesByVIP(d) })
	all := map[string]*spec.DerivedService{}
	for name, v := range d.VirtualServers {
		if !v.Recommended {
			continue
		}

		// The other values depend on follow.
		var follow string
		if MayDeriveFollow(&v, len(anycast) > 0, facts.SharesIPVS) && d.ForwardsTo(name, facts.Addresses) {
			follow = instanceOf()[v.Address]
			v.Follow = follow
		}

		mayBeAnycast := anycast[v.Address] || v.FirewallMark != 0 && len(anycast) > 0
		derived := deriveService(&v, mayBeAnycast || causesFault[name])
		if follow != "" {
			derived.Follow = follow
			derived.Reasons["/follow"] = "this director is also a real server, and as a backup it would balance connections a second time"
		}
		if reason := reasonToQuiesce(&v, udp, facts); reason != "" && !resetsWithoutDefaults(d, &v, facts) {
			derived.OnFailure, derived.Reasons["/on_failure"] = spec.Quiesce, reason
		}

		if len(derived.Reasons) > 0 {
			all[name] = &derived
		}
	}
	return all
}

// MayDeriveFollow reports whether a director that is a server of a service lets it follow the instance with its VIP. That turns on a
// sysctl for the whole host, which anycast and other programs may not survive.
func MayDeriveFollow(v *spec.VirtualServer, hasAnycast, sharesIPVS bool) bool {
	return v.Recommended && v.Follow == "" && v.Address.IsValid() && !hasAnycast && !sharesIPVS
}

// instancesByVIP picks either instance while a VIP moves between two. A service stays in the table as long as one of them holds its VIP.
func instancesByVIP(d spec.Desired) map[netip.Addr]string {
	all := map[netip.Addr]string{}
	for _, name := range slices.Sorted(maps.Keys(d.VRRPInstances)) {
		for _, vip := range d.VRRPInstances[name].VIPs() {
			all[vip] = name
		}
	}
	return all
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
	return v.NeedsFallback() && v.FirewallMark == 0 && !udp[hashOf(v)]
}

// hash identifies the services that send a client to the same server.
type hash struct {
	vip       netip.Addr
	scheduler string
}

type hashes map[hash]bool

func hashOf(v *spec.VirtualServer) hash { return hash{v.Address, v.Scheduler} }

func udpHashesOf(d spec.Desired) hashes {
	all := hashes{}
	for _, v := range d.VirtualServers {
		if v.Protocol == spec.UDP {
			all[hashOf(&v)] = true
		}
	}
	return all
}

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
