package sim

import (
	"context"
	"errors"
	"net/netip"
	"syscall"
	"time"

	agenthost "github.com/lvs-director/terraform-provider-lvs/agent/internal/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/sim/memsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Handshakes sends SYNs along the path of a client on the LAN.
func (h *host) Handshakes(ctx context.Context, to netip.AddrPort, count int, _ map[netip.Addr]bool) (result spec.Handshakes) {
	if h.IsLocal(to.Addr()) {
		return spec.Unusable("it has the address itself")
	}
	w := h.world
	result.Client = netip.AddrPortFrom(h.address(), 32768+uint16(time.Now().UnixNano()/int64(time.Millisecond)%28000))
	for ; result.Answered < count; result.Answered++ {
		c := connection{world: w, key: memsync.Key{Protocol: spec.TCP, Client: result.Client, Virtual: to}, via: w.arp.peek(to.Addr(), w.directors)}
		err := error(dropped("no director has the address"))
		if c.via != nil && h.director.exchangesOn(lan) {
			_, err = c.send(syn)
		}
		switch {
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

// The simulated hosts have neither routes nor sockets.

func (*host) NextHop(_, _ netip.Addr) (vipprobe.Hop, bool) { return vipprobe.Hop{}, false }
func (*host) Responds(context.Context, vipprobe.Hop) bool  { return true }
func (*host) Sockets() []agenthost.Socket                  { return nil }
