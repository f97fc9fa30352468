package sim

import (
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
)

// forwardTime is how long Forward may take, as on a host with thousands of sockets. Partners read each other meanwhile.
const forwardTime = 80 * time.Millisecond

// detours implements detour.Network.
//
// An entry whose lease has expired has no effect, but remains until the agent removes it, as an nftables table does.
type detours struct {
	host *host

	mu         sync.Mutex
	forwarding map[string]*forwarding
	kept       map[string]*lease
}

var _ detour.Network = (*host)(nil)

// lease is the state of one Keep or Forward.
type lease struct {
	vips    []detour.VIP
	expires time.Time
	packets uint64
}

func (l *lease) renew(vips []detour.VIP) {
	l.vips, l.expires = slices.Clone(vips), time.Now().Add(detour.Lease)
}

func (l *lease) covers(a netip.Addr) bool { return time.Now().Before(l.expires) && among(l.vips)(a) }

func among(vips []detour.VIP) func(netip.Addr) bool {
	return func(a netip.Addr) bool {
		return slices.ContainsFunc(vips, func(vip detour.VIP) bool { return vip.Address == a })
	}
}

type forwarding struct {
	lease
	to     *director
	except []detour.Ports
}

func (f *forwarding) matches(to netip.AddrPort) bool {
	return f.covers(to.Addr()) && !slices.ContainsFunc(f.except, func(p detour.Ports) bool {
		return p.Address == to.Addr() && p.First <= to.Port() && to.Port() <= p.Last
	})
}

func newDetours(h *host) *detours {
	return &detours{host: h, forwarding: map[string]*forwarding{}, kept: map[string]*lease{}}
}

func (d *detours) note(what string) { d.host.world.note(d.host.director.name + " " + what) }

func (d *detours) Prepare(string, detour.Forwarding) {}

func (d *detours) Forward(name string, f detour.Forwarding) error {
	i := slices.IndexFunc(f.To, d.host.links.own[lan][0].Contains)
	if i < 0 {
		return detour.ErrNoNeighbor
	}
	to := d.host.world.ownerOf(f.To[i])
	time.Sleep(d.host.world.jitter([]byte(d.host.director.name), forwardTime))

	d.mu.Lock()
	defer d.mu.Unlock()

	entry := d.forwarding[name]
	if entry == nil {
		entry = &forwarding{}
		d.forwarding[name] = entry
	}
	if entry.to != to {
		d.note("passes unknown connections on to " + f.To[i].String())
	}

	entry.to, entry.except = to, slices.Clone(f.Except)
	entry.renew(f.VIPs)
	return nil
}

func (d *detours) StopForwarding(name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	d.note("stops passing connections on")
	delete(d.forwarding, name)
	return nil
}

func (d *detours) Keep(name string, vips []detour.VIP) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.kept[name] == nil {
		d.note("keeps the VIPs of " + name)
		d.kept[name] = &lease{}
	}
	d.kept[name].renew(vips)
	return nil
}

func (d *detours) Release(name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	d.note("stops keeping the VIPs of " + name)
	delete(d.kept, name)
	return nil
}

func (d *detours) Count(name string, _ ...detour.Ports) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.kept[name] == nil {
		return 0, fmt.Errorf("the VIPs of %s are not kept", name)
	}
	return len(d.host.sockets.on(among(d.kept[name].vips))), nil
}

func (d *detours) Reset(vips []detour.VIP, _ ...detour.Ports) (int, error) {
	return d.host.abort(among(vips)), nil
}

// ResetFrom and ResetStranded find nothing, because no simulated client runs on a director.
func (*detours) ResetFrom([]netip.Addr, []detour.VIP, ...detour.Ports) (int, error) { return 0, nil }

func (*detours) ResetStranded([]detour.VIP, ...detour.Ports) (int, []detour.VIP, error) {
	return 0, nil, nil
}

func (*detours) Preload() error { return nil }

func (d *detours) Packets(name string) (forwarded, received uint64, _ error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if f := d.forwarding[name]; f != nil {
		forwarded = f.packets
	}
	if k := d.kept[name]; k != nil {
		received = k.packets
	}
	return forwarded, received, nil
}

// Sweep finds nothing, because a simulated host runs only one agent per boot.
func (*detours) Sweep() error { return nil }

func (d *detours) keeps(a netip.Addr) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	for _, k := range d.kept {
		if k.covers(a) {
			return true
		}
	}
	return false
}

// ingress counts a segment that has arrived, and returns the director to which the host passes it on.
func (d *detours) ingress(c *connection, kind segment) (next *director, passes bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	for _, k := range d.kept {
		if k.covers(c.key.Virtual.Addr()) {
			k.packets++
		}
	}

	for _, f := range d.forwarding {
		isOwn := kind == syn || d.host.sockets.has(c) || c.notedBy == f
		switch {
		case !f.matches(c.key.Virtual):
		case isOwn:
			c.notedBy = f
		default:
			f.packets++
			return f.to, true
		}
	}
	return nil, false
}

// lastHop follows a segment from the director at which it arrives to the one that does not pass it on.
func (c *connection) lastHop(d *director, kind segment) (*director, error) {
	for range c.world.directors {
		h := d.reachOnLAN()
		if h == nil {
			return d, nil
		}

		next, passes := h.ingress(c, kind)
		if !passes {
			return d, nil
		}
		d = next
	}
	return nil, dropped("the directors pass the packet around in a loop")
}

// HandsOver implements model.MoveSite.
func (w *world) HandsOver(director string, vip netip.Addr) bool {
	w.arp.mu.Lock()
	cached := w.arp.entries[vip].director
	w.arp.mu.Unlock()

	h := cached.reachOnLAN()
	return h != nil && cached.name == director && h.keeps(vip)
}

// Detours implements model.MoveSite.
func (w *world) Detours() (all []string) {
	for _, d := range w.directors {
		if h := d.running.Load(); h != nil {
			all = append(all, h.describeDetours()...)
		}
	}
	return all
}

func (d *detours) describeDetours() (all []string) {
	d.mu.Lock()
	defer d.mu.Unlock()

	for name := range d.forwarding {
		all = append(all, d.host.director.name+" forwards for "+name)
	}
	for name := range d.kept {
		all = append(all, d.host.director.name+" keeps "+name)
	}
	return all
}
