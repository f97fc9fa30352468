package neighbor

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// By default, a switch with ARP inspection disables a port that sends more than 15 ARP packets in a second. Each kind of packet
// waits until the port's count for the last second is within its own limit, so the more important kinds always find room. The
// rest is left for the kernel, and for packets that must not wait.
const (
	surveyLimit = 5
	probeLimit  = 9
	// AnnouncementLimit applies to repeated announcements.
	AnnouncementLimit = 12

	// A port with more than fewVIPs needs a higher limit on the switch anyway, for the announcements of a takeover.
	fewVIPs = 3

	// While the kernel looks for lost neighbors, both together stay within sharedLimit, but the agent keeps minLimit.
	sharedLimit, minLimit = 12, 2
	// forecastLasts covers the pause between two rounds of probes.
	forecastLasts = 3 * time.Second

	// window allows for the time between a packet's turn and its arrival at the switch.
	window = 1050 * time.Millisecond
	// maxWait is how long the first in a line waits at most. Packets that must not wait may fill the budget for good, such as the
	// relay's at a short advert interval, and failures still have to be noticed then.
	maxWait = window
)

// Budget paces the ARP packets of each physical port. Switches have no such default for neighbor discovery, so callers count
// only IPv4. A nil Budget never waits.
type Budget struct {
	portOf func(iface string) string

	// mu guards the map, and the scale, turns and forecasts of each port.
	mu    sync.Mutex
	ports map[string]*port
}

type port struct {
	// scale multiplies all limits but that of surveys, which can wait. It is at least 1.
	scale int
	// turns has the times of the latest packets in order. Those of reserved announcements are in the future.
	turns []time.Time
	// kernel has the requests per second that the kernel is expected to send, by interface.
	kernel map[string]forecast
	// Senders line up on these channels, so that none can starve another of its kind.
	probes, surveys chan struct{}
}

type forecast struct {
	packets int
	expires time.Time
}

// NewBudget returns a Budget that interfaces share if portOf has the same result for them.
func NewBudget(portOf func(iface string) string) *Budget {
	return &Budget{portOf: portOf, ports: map[string]*port{}}
}

// SharesPort reports whether two interfaces are on one physical port.
func (b *Budget) SharesPort(iface, other string) bool {
	return iface == other || b != nil && b.portOf(iface) == b.portOf(other)
}

// Load is what an interface has in IPv4.
type Load struct{ VIPs, Routers int }

// SetLoads takes the load of each interface with IPv4 VIPs. On a port with more than a few VIPs, each network adds the budget of
// a whole port, once for each of its routers. It returns the interfaces that share a single budget with another network instead.
func (b *Budget) SetLoads(loads map[string]Load) (crowded []string) {
	if b == nil {
		return nil
	}

	interfaces := map[*port][]string{}
	for iface, load := range loads {
		p := b.port(iface, load.VIPs)
		interfaces[p] = append(interfaces[p], iface)
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	for _, p := range b.ports {
		var vips, scale int
		for _, iface := range interfaces[p] {
			vips += loads[iface].VIPs
			scale += max(loads[iface].Routers, 1)
		}

		p.scale = 1
		if vips > fewVIPs {
			p.scale = scale
		} else if len(interfaces[p]) > 1 {
			crowded = append(crowded, interfaces[p]...)
		}
	}
	return crowded
}

// Spend counts packets that could not wait.
func (b *Budget) Spend(iface string, packets int) {
	p := b.port(iface, packets)
	if p == nil {
		return
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	p.book(time.Now(), packets)
}

// LeaveToKernel makes room for the kernel's requests for some neighbors, of which it sends one per second for each.
func (b *Budget) LeaveToKernel(iface string, neighbors int) {
	p := b.port(iface, neighbors)
	if p == nil {
		return
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	// After a repair, the requests of the last second still count.
	if last := p.kernel[iface]; neighbors >= last.packets || time.Until(last.expires) < window {
		p.kernel[iface] = forecast{neighbors, time.Now().Add(forecastLasts)}
	}
}

// ReserveAnnouncements returns when repeated announcements may be sent. packets has their number on each interface.
func (b *Budget) ReserveAnnouncements(packets map[string]int) time.Time {
	byPort := map[*port]int{}
	for iface, n := range packets {
		if p := b.port(iface, n); p != nil {
			byPort[p] += n
		}
	}
	if len(byPort) == 0 {
		return time.Now()
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	var wait time.Duration
	for p, n := range byPort {
		wait = max(wait, p.wait(n, p.scale*AnnouncementLimit))
	}

	turn := time.Now().Add(wait)
	for p, n := range byPort {
		p.book(turn, n)
	}
	return turn
}

// AwaitProbe waits for the turn of probes that can move a VIP. It returns false if the context is done first.
func (b *Budget) AwaitProbe(ctx context.Context, iface string, packets int) bool {
	p := b.port(iface, packets)
	return p == nil || b.await(ctx, p, p.probes, packets, func() int { return p.scale * probeLimit })
}

// AwaitSurvey is AwaitProbe for probes that can only raise a warning.
func (b *Budget) AwaitSurvey(ctx context.Context, iface string, packets int) bool {
	p := b.port(iface, packets)
	return p == nil || b.await(ctx, p, p.surveys, packets, func() int { return surveyLimit })
}

// await calls limit while it holds mu.
func (b *Budget) await(ctx context.Context, p *port, line chan struct{}, packets int, limit func() int) bool {
	select {
	case line <- struct{}{}:
		defer func() { <-line }()
	case <-ctx.Done():
		return false
	}

	latest := time.Now().Add(maxWait)
	for {
		b.mu.Lock()
		wait := min(p.wait(packets, limit()), max(0, time.Until(latest)))
		if wait == 0 {
			p.book(time.Now(), packets)
		}
		b.mu.Unlock()

		if wait == 0 {
			return true
		}
		if !goroutine.Sleep(ctx, wait) {
			return false
		}
	}
}

// port returns nil if there is nothing to count.
func (b *Budget) port(iface string, packets int) *port {
	if b == nil || packets == 0 {
		return nil
	}
	name := b.portOf(iface)

	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ports[name] == nil {
		b.ports[name] = &port{scale: 1, kernel: map[string]forecast{}, probes: make(chan struct{}, 1), surveys: make(chan struct{}, 1)}
	}
	return b.ports[name]
}

// wait returns the time until more packets fit within a limit. A burst that exceeds the limit waits for an idle port.
func (p *port) wait(packets, limit int) time.Duration {
	limit = min(limit, p.leftByKernel())
	mustExpire := min(len(p.turns)+packets-limit, len(p.turns))
	if mustExpire <= 0 {
		return 0
	}
	return max(0, time.Until(p.turns[mustExpire-1].Add(window)))
}

func (p *port) leftByKernel() int {
	left := p.scale * sharedLimit
	for _, f := range p.kernel {
		if time.Now().Before(f.expires) {
			left -= f.packets
		}
	}

	// A switch that tolerates so many must have a higher limit, and waiting would only delay a failover.
	if left < 0 {
		return p.scale * sharedLimit
	}
	return max(left, p.scale*minLimit)
}

func (p *port) book(turn time.Time, packets int) {
	p.turns = append(p.turns, slices.Repeat([]time.Time{turn}, packets)...)
	slices.SortFunc(p.turns, time.Time.Compare)
	p.turns = p.turns[max(0, len(p.turns)-p.scale*AnnouncementLimit):]
}

// Cost returns what one request for an address takes from a Budget.
func Cost(address netip.Addr) (packets int) {
	if address.Is4() {
		return 1
	}
	return 0
}
