package witness

import (
	"context"
	"net/netip"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// visitor sends the probes of one request. It is not modified once they have begun.
type visitor struct {
	*Prober
	request spec.WitnessRequest
	running spec.Desired
	homes   map[netip.Addr]home
	virtual map[netip.Addr]bool
	// election is read once, after the first probe without a response.
	election func() (spec.Election, error)
}

// vip probes an endpoint of the request.
func (v visitor) vip(ctx context.Context, endpoint netip.AddrPort) spec.Handshakes {
	home := v.homes[endpoint.Addr()]
	visit := vipprobe.Visit{To: endpoint, Handshakes: v.request.Handshakes}
	result := v.send(ctx, home.instance, visit)

	// A former holder has the VIP on lo while it drains, and is the only witness of a pair.
	if result.Outcome == spec.HandshakeUnusable && v.Visit != nil && v.Instance(home.instance).State != spec.InstanceActive {
		visit.Interface = home.iface
		return v.send(ctx, home.instance, visit)
	}
	return result
}

// startControls repeats the failed probes with the active routers, if the request or a doubt about this director's link
// calls for that. wait returns the results in the order of the endpoints.
func (v visitor) startControls(ctx context.Context, results []spec.Handshakes) (wait func() []spec.Handshakes) {
	// Only configured ports get a control, so that a reader cannot scan the active router.
	configured := sync.OnceValue(func() map[socket]bool { return socketsOf(v.running) })

	controls := make([]spec.Handshakes, len(results))
	var probes sync.WaitGroup
	for i, endpoint := range v.request.Endpoints {
		failed := observation{Handshakes: results[i]}.failed()
		wanted := v.request.Control || v.receivesNothing(endpoint, results[i])
		if wanted && failed && configured()[socket{endpoint, v.request.UDP}] {
			probes.Go(func() { controls[i] = v.control(ctx, endpoint) })
		}
	}

	return func() []spec.Handshakes {
		probes.Wait()
		return controls
	}
}

// receivesNothing reports whether neither a response from an endpoint nor the adverts of its holder reach this director.
func (v visitor) receivesNothing(endpoint netip.AddrPort, result spec.Handshakes) bool {
	isSilent := result.Outcome == spec.HandshakeSilent && result.Answered == 0 && !result.WrongSource.IsValid()
	if !isSilent {
		return false
	}

	// AdvertsBlocked would be set only after the alarm.
	election, err := v.election()
	return err == nil && election.Instances[v.homes[endpoint.Addr()].instance].AdvertOverdue
}

func (v visitor) control(ctx context.Context, endpoint netip.AddrPort) spec.Handshakes {
	instance := v.homes[endpoint.Addr()].instance
	state := v.Instance(instance)
	router, err := netip.ParseAddr(state.ActiveRouter)
	if err != nil || state.State == spec.InstanceActive {
		return spec.Unusable("it knows no other active router")
	}

	// The router's address says nothing about a VIP on another network.
	iface := v.running.VRRPInstances[instance].Interface
	if v.homes[endpoint.Addr()].iface != iface || router.Is4() != endpoint.Addr().Is4() {
		return spec.Unusable("the active router's address is on another network")
	}

	visit := vipprobe.Visit{To: netip.AddrPortFrom(router.WithZone(""), endpoint.Port()), Handshakes: 1}
	if router.IsLinkLocalUnicast() {
		visit.Interface = iface
	}
	return v.send(ctx, instance, visit)
}

func (v visitor) send(ctx context.Context, instance string, visit vipprobe.Visit) spec.Handshakes {
	if v.request.UDP {
		// The datagram comes from this director's own configuration, never from the caller.
		query, known := queryFor(v.running, instance, visit.To.Port())
		visit.UDP, visit.Query, visit.Refuses = known, query.payload, query.refuses
		if !visit.UDP || v.Visit == nil {
			return spec.Unusable("it has no query for the UDP port")
		}
	}

	if v.Visit == nil {
		return v.Handshakes(ctx, visit.To, visit.Handshakes, v.virtual)
	}
	visit.Virtual = v.virtual
	return v.Visit(ctx, visit)
}
