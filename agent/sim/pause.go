package sim

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/sim/memsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
)

// pause stops a director's VRRP threads, its API traffic and its forwarding, as the pause of a VM does. Its other timers keep running.
// When it wakes, its kernel forwards the SYNs that were queued for it, wherever the VIP is by then.
func (d *director) pause(length time.Duration) {
	h := d.running.Load()
	d.world.note(d.name + " is paused")
	d.paused.Store(true)
	h.adverts.Stall(length + lanDelay)
	time.Sleep(length)

	d.world.forwarding.Lock()
	defer d.world.forwarding.Unlock()
	d.world.note(d.name + " wakes")
	d.paused.Store(false)

	for _, c := range d.queuedSYNs {
		h.forwardLate(c)
	}
	d.queuedSYNs = nil
}

// enqueue handles a packet for a paused director. The caller holds world.forwarding.
func (d *director) enqueue(c *connection, kind segment) error {
	if kind == syn {
		d.queuedSYNs = append(d.queuedSYNs, &connection{world: c.world, key: c.key, accepted: c.accepted})
	}
	return dropped(d.name + " is paused")
}

// forwardLate forwards a queued SYN. The server's response counts if the client still waits for one.
func (h *host) forwardLate(c *connection) {
	p, err := h.kernel.balance(c.key, syn)
	if err != nil || !p.Server.IsValid() || h.deliver(p) != nil {
		return
	}

	if _, known := h.kernel.connections.Lookup(c.key); !known {
		p.State = memsync.Handshake
		h.kernel.connections.Forward(p.Conn)
	}

	c.server = model.ServerName(p.Server.Addr())
	select {
	case c.accepted <- c:
	default:
	}
}
