package forwarding

import (
	"fmt"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// VIPProblems returns the problems of the dr and tunnel servers that respond on their own address, but do not serve the VIP.
func (d Director) VIPProblems(probes []Probe) (all spec.Warnings) {
	type missing struct {
		server netip.Addr
		cause  string
	}

	named := map[missing]bool{}
	for _, a := range probes {
		if a.Method == spec.NAT || !a.Alive {
			continue
		}

		w, found := d.vipProblem(a)
		if !found {
			continue
		}

		// Report a missing address once, even if several services use it.
		if problem := (missing{a.Key.Address.Addr(), w.Message}); !named[problem] {
			named[problem] = true
			all = append(all, w)
		}
	}
	return all
}

// RouteProblems returns the problems of the nat servers whose responses do not return through this director.
func RouteProblems(probes []Probe) (all spec.Warnings) {
	for _, a := range probes {
		if w, found := routeProblem(a); found {
			all = append(all, w)
		}
	}
	return all
}

// forwardingProblem also covers what doctor leaves to the health checks: a closed port, and a server that is down.
func (d Director) forwardingProblem(a Probe) (_ spec.Warning, found bool) {
	w := spec.Warning{Object: spec.KindRealServer.Named(a.Key.String())}
	hasOnePort := d.Desired.VirtualServers[a.Key.VirtualServer].Port != 0

	// Behind a masquerade, the refusal of a probe from a client's address does not return.
	refusesDirector := a.Method == spec.NAT && a.Alive && hasOnePort
	isClosed := (a.Refused || refusesDirector) && !a.listens

	switch {
	case a.unreachable:
		w.Reason, w.Message = spec.ReasonServerSilent, "the server, or the router to it, does not respond to ARP or NDP"
		w.Fix = "start the server or correct its address, and give the virtual server a health check"
	case !a.sent, a.Answered && !a.Refused, a.Refused && !hasOnePort:
		return spec.Warning{}, false
	case isClosed:
		w.Reason, w.Message = spec.ReasonServerRefuses, fmt.Sprintf("the server refuses connections to port %d", a.To.Port())
		w.Fix = "start the service or correct the port, and have a health check test that port"
	case a.Method == spec.NAT:
		return routeProblem(a)
	case !a.Alive && !a.Router.IsValid():
		w.Reason = spec.ReasonServerSilent
		w.Message = fmt.Sprintf("the server responds neither on the VIP %s nor on its own address", a.To.Addr())
		w.Fix = fmt.Sprintf("check that it has the VIP, and that its firewall allows port %d", a.To.Port())
	default:
		return d.vipProblem(a)
	}
	return w, true
}

// vipProblem explains why a server that responds on its own address does not serve the VIP, if the probe shows that.
func (d Director) vipProblem(a Probe) (_ spec.Warning, found bool) {
	vip := a.To.Addr()
	f := spec.Warning{Object: spec.KindRealServer.Named(a.Key.String()), Reason: spec.ReasonServerLacksVIP}

	switch {
	case a.Method != spec.Tunnel && a.Router.IsValid():
		f.Reason = spec.ReasonServerBehindRouter
		f.Message = fmt.Sprintf("the server is behind the router %s, and direct routing cannot cross a router: packets to %s are routed back", a.Router, vip)
		f.Fix = "move the server to a network that the director is attached to, or use forwarding_method tunnel"
	case a.Refused && a.listens:
		f.Reason = spec.ReasonServerRefuses
		f.Message = fmt.Sprintf("the server has %s, but nothing listens there on port %d: connections are refused", vip, a.To.Port())
		f.Fix = "make the application listen on all addresses, or also on the VIP"
	case a.Answered || !a.sent:
		return spec.Warning{}, false
	case d.isServer(vip):
		f.Message = fmt.Sprintf("the server does not respond on the VIP %s, which is another real server's own address", vip)
		f.Fix = "choose an unused address for the VIP"
	case a.Method == spec.Tunnel:
		f.Message = fmt.Sprintf("the server responds on its own address, but not on the VIP %s through the tunnel", vip)
		f.Fix = fmt.Sprintf("on the server, check that the tunnel interface is up and has %s/%d, and that rp_filter is 0 for "+
			"that interface and for all", vip, vip.BitLen())
	default:
		f.Message = fmt.Sprintf("the server responds on its own address, but not on the VIP %s: it lacks the address, or its "+
			"firewall drops the packets", vip)
		f.Fix = addVIPFix(vip)
		f.Step = spec.FaultLacksVIP.Step(a.Server, vip)
	}
	return f, true
}

// routeProblem explains why the responses of a nat server do not arrive, if the probe shows that.
func routeProblem(a Probe) (_ spec.Warning, found bool) {
	w := spec.Warning{Object: spec.KindRealServer.Named(a.Key.String()), Reason: spec.ReasonNoReturnRoute}

	switch {
	case a.Method != spec.NAT || !a.sent || a.Answered:
		return spec.Warning{}, false
	case a.translated:
		w.Message = fmt.Sprintf("its responses to the source NAT address %s do not reach this director", a.clients[0])
		w.Fix = "route that address to the directors, or set source_nat.address to a VIP that the server can reach"
	default:
		w.Message = fmt.Sprintf("its responses to clients such as %s do not return through this director, which nat requires", a.clients[0])
		w.Fix = "on the server, route client traffic through a VIP of the directors, and make the route persistent; or set source_nat"
	}
	return w, true
}

func addVIPFix(vip netip.Addr) string {
	if vip.Is6() {
		return FixOnServer(fmt.Sprintf("ip address add %s/128 dev lo", vip))
	}

	// The sysctls come first, or the server would briefly reply to ARP for the VIP.
	return FixOnServer(spec.HideVIPsFromARP, fmt.Sprintf("ip address add %s/32 dev lo", vip))
}

// FixOnServer returns the fix that consists of commands for a real server.
func FixOnServer(commands ...string) string {
	return spec.FixByRunning("on the server, now and at every boot, run", commands...)
}
