package sim

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/stranger"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// This file has the probes with which an agent finds other hosts that have a VIP.

var _ stranger.Network = (*host)(nil)

func (h *host) Observe(observer func(neighbor.Reply)) { h.observer.Store(&observer) }

func (h *host) observe(r neighbor.Reply) {
	if observer := h.observer.Load(); observer != nil {
		(*observer)(r)
	}
}

// broadcastClaim delivers an announcement to the other directors.
func (h *host) broadcastClaim(iface string, r neighbor.Reply) {
	for _, d := range h.world.directors {
		if other := d.reach(); other != nil && d != h.director && h.world.carries(h.director.name, d.name, iface) {
			other.observe(r)
		}
	}
}

func (h *host) Probe(_ context.Context, iface string, address netip.Addr) error {
	_, err := h.claims(iface, address)
	return err
}

func (h *host) Survey(ctx context.Context, iface string, addresses []netip.Addr, wait time.Duration) ([]neighbor.Reply, error) {
	all, err := h.claims(iface, addresses...)
	if err != nil {
		return nil, err
	}
	return all, pause(ctx, wait)
}

func (h *host) claims(iface string, addresses ...netip.Addr) (all []neighbor.Reply, _ error) {
	iface = h.links.physical(iface)
	if _, err := h.links.Carrier(iface); err != nil {
		return nil, err
	}

	for _, address := range addresses {
		for _, mac := range h.replies(iface, address) {
			reply := neighbor.Reply{Address: address, MAC: mac}
			h.observe(reply)
			all = append(all, reply)
		}
	}
	return all, nil
}

func (h *host) Identity(iface string) (own []netip.Prefix, macs []net.HardwareAddr, _ error) {
	interfaces, err := h.Interfaces()
	for name := range interfaces {
		macs = append(macs, h.links.mac(name))
	}
	return h.links.own[h.links.physical(iface)], macs, err
}

// HasActivePeer reports whether the adverts of another director arrive for an instance.
func (h *host) HasActivePeer(ctx context.Context, v spec.VRRPInstance) bool {
	return slices.ContainsFunc(h.world.directors, func(d *director) bool {
		filtered := d.has(edit.Mute) || h.director.has(edit.Deaf)
		return d != h.director && !filtered && h.world.carries(d.name, h.director.name, v.Interface) && d.advertises(ctx, v)
	})
}
