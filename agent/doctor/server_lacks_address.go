package doctor

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Parts of the fixes for real servers.
const (
	onServer       = "on the server, now and at every boot, run"
	hideVIPFromARP = spec.HideVIPsFromARP
)

func serverLacksAddress() Cause {
	return Cause{
		Name:    "server_lacks_address",
		Symptom: "With `dr` or `tunnel`, all checks pass but some connections hang: a real server does not accept packets for the VIP",
		Remedy: "On the real server, set `arp_ignore = 1` and `arp_announce = 2`, then run `ip address add 192.0.2.100/32 dev " +
			"lo`. For a tunnel, bring its interface up and set `rp_filter = 0`",
		find: findServerLacksAddress,
	}
}

func findServerLacksAddress(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	serverProbes, err := d.serverProbes()
	if err != nil {
		return nil, err
	}

	type missing struct {
		server netip.Addr
		cause  string
	}
	named := map[missing]bool{}
	var silent []string
	for _, a := range serverProbes {
		if a.method == spec.NAT {
			continue
		}
		if !a.alive {
			silent = append(silent, a.key.String())
			continue
		}

		f, found := d.vipProblem(a)
		if !found {
			continue
		}

		// Report a missing address once, even if several services use it.
		if problem := (missing{a.key.Address.Addr(), f.Message}); !named[problem] {
			named[problem] = true
			all = append(all, f)
		}
	}

	if silent != nil {
		return all, fmt.Errorf("%s: no TCP response on the server's own address, so probing the VIP is inconclusive",
			strings.Join(silent, ", "))
	}
	return all, nil
}

// vipProblem explains why a server that responds on its own address does not serve the VIP, if the probe shows that.
func (d *Director) vipProblem(a serverProbe) (_ spec.Warning, found bool) {
	vip := a.To.Addr()
	f := spec.Warning{Object: spec.KindRealServer.Named(a.key.String()), Reason: spec.ReasonServerLacksVIP}

	switch {
	case a.method != spec.Tunnel && a.Router.IsValid():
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
	case a.method == spec.Tunnel:
		f.Message = fmt.Sprintf("the server responds on its own address, but not on the VIP %s through the tunnel", vip)
		f.Fix = fmt.Sprintf("on the server, check that the tunnel interface is up and has %s/%d, and that rp_filter is 0 for "+
			"that interface and for all", vip, vip.BitLen())
	default:
		f.Message = fmt.Sprintf("the server responds on its own address, but not on the VIP %s: it lacks the address, or its "+
			"firewall drops the packets", vip)
		f.Fix = addVIPFix(vip)
		f.Step = spec.Inspect(fmt.Sprintf("give %s the VIP %s, hidden from ARP and NDP", a.Server, vip), spec.DoctorCommand)
	}
	return f, true
}

func addVIPFix(vip netip.Addr) string {
	if vip.Is6() {
		return spec.FixByRunning(onServer, fmt.Sprintf("ip address add %s/128 dev lo", vip))
	}

	// The sysctls come first, or the server would briefly reply to ARP for the VIP.
	return spec.FixByRunning(onServer, hideVIPFromARP, fmt.Sprintf("ip address add %s/32 dev lo", vip))
}

// isServer reports whether a real server has this address.
func (d *Director) isServer(address netip.Addr) bool {
	_, found := d.firstServer(func(key spec.ServerKey, _ *spec.VirtualServer, _ spec.ForwardingMethod) bool {
		return key.Address.Addr() == address
	})
	return found
}
