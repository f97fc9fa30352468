package sim

import (
	"context"
	"errors"
	"net/netip"
	"syscall"
	"time"

	agenthost "github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/agent/sim/memsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// Handshakes sends SYNs along the path of a client on the LAN, also to a VIP that the host keeps for a drain.
func (h *host) Handshakes(ctx context.Context, to netip.AddrPort, count int, _ map[netip.Addr]bool) (result spec.Handshakes) {
	if h.hasAddress(to.Addr()) {
		return spec.Unusable("it has the address itself")
	}
	result.Client = netip.AddrPortFrom(h.address(), 32768+uint16(time.Now().UnixNano()/int64(time.Millisecond)%28000))
	for ; result.Answered < count; result.Answered++ {
		switch err := h.handshake(result.Client, to); {
		case isDropped(err):
			_ = pause(ctx, spec.HandshakeTimeout)
			result.Outcome = spec.HandshakeSilent
			return result
		case errors.Is(err, syscall.ECONNREFUSED):
			result.Outcome = spec.HandshakeRefused
			return result
		}
	}
	result.Outcome = spec.HandshakeAnswered
	return result
}

func (h *host) handshake(from, to netip.AddrPort) error {
	w := h.world
	if !h.director.exchangesOn(lan) {
		return dropped("the witness is not on the LAN")
	}
	if to.Port() == apiPort {
		return h.reachAPI(to)
	}
	if owner := w.ownerOf(to.Addr()); owner != nil {
		return owner.acceptOnOwnAddress()
	}

	c := connection{world: w, key: memsync.Key{Protocol: spec.TCP, Client: from, Virtual: to}, via: w.arp.peek(to.Addr(), w.directors)}
	if c.via == nil {
		return dropped("no director has the address")
	}
	_, err := c.send(syn)
	return err
}

// reachAPI is a probe of another director's API. It bypasses only the firewall of this host.
func (h *host) reachAPI(api netip.AddrPort) error {
	for _, d := range h.world.directors {
		isFiltered := d.has(edit.APIDown) || d.has(edit.Unreadable)
		if d.api() == api && d.online() && d.exchangesOn(lan) && !isFiltered {
			return nil
		}
	}
	return dropped(api.String() + " does not respond")
}

// acceptOnOwnAddress responds to a witness's control probe.
func (d *director) acceptOnOwnAddress() error {
	switch {
	case !d.exchangesOn(lan):
		return dropped(d.name + " is not on the LAN")
	case d.world.layout.Topology.ServesLocally():
		return d.requestProxy("/")
	}
	return syscall.ECONNREFUSED
}

// The simulated hosts report neither routes nor sockets.

func (*host) NextHop(_, _ netip.Addr) (vipprobe.Hop, bool) { return vipprobe.Hop{}, false }
func (*host) Responds(context.Context, vipprobe.Hop) bool  { return true }
func (*host) Sockets() []agenthost.Socket                  { return nil }
