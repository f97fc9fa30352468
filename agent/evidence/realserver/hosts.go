package realserver

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The clients of a host without power would wait for their own timeout. A reset cannot be undone, so it needs the most proof.

const (
	// goneAfter outlasts the pause of a VM, and the convergence of a network.
	goneAfter = 25 * time.Second
	// resetTime is how long a gone server stays out of the table, for the kernel to expire its connections.
	resetTime = 3 * time.Second

	solicitTimeout = 300 * time.Millisecond
	// A round solicits up to maxFailing hosts of failing servers, and maxTrials others for the first time.
	maxFailing, maxTrials = 4, 2
)

// hosts has what ARP and NDP have shown. It belongs to one goroutine.
type hosts struct {
	*Watch
	all map[netip.Addr]*host
}

type host struct {
	address netip.Addr
	// iface is "" until the host has replied.
	iface     string
	solicited time.Time
	// silentSince is when it began to ignore the requests while another host replied, or zero.
	silentSince time.Time

	// works means that one of its servers does. stranded has the failing ones with open connections here.
	works    bool
	stranded []*server
}

func (h *hosts) round(ctx context.Context) {
	h.survey()

	var failing, untried []*host
	for _, one := range h.all {
		switch {
		case len(one.stranded) == 0:
			one.silentSince = time.Time{}
			if one.iface == "" && one.works && hasElapsed(retryAfter, one.solicited) {
				untried = append(untried, one)
			}
		case one.iface != "":
			failing = append(failing, one)
		}
	}

	for _, one := range longestWaiting(failing, maxFailing) {
		h.review(ctx, one)
	}
	for _, one := range longestWaiting(untried, maxTrials) {
		if iface := h.config.Network.LinkOf(one.address); h.replies(ctx, iface, one) {
			one.iface = iface
		}
	}
}

func longestWaiting(all []*host, n int) []*host {
	slices.SortFunc(all, func(a, b *host) int {
		if a.solicited.Equal(b.solicited) {
			return a.address.Compare(b.address)
		}
		return a.solicited.Compare(b.solicited)
	})
	return all[:min(len(all), n)]
}

// survey follows the servers whose clients may be reset.
func (h *hosts) survey() {
	stored := h.config.Stored()

	h.mu.Lock()
	defer h.mu.Unlock()

	if h.all == nil {
		h.all = map[netip.Addr]*host{}
	}
	isUsed := make(map[netip.Addr]bool, len(h.all))

	for name, v := range h.services {
		config := stored.VirtualServers[name]
		for address, s := range v.servers {
			if !recommended.MayReset(&config, stored.RealServers[name][address]) {
				continue
			}

			one := h.all[address.Addr()]
			if one == nil {
				one = &host{address: address.Addr()}
				h.all[one.address] = one
			}
			if !isUsed[one.address] {
				isUsed[one.address], one.works, one.stranded = true, false, one.stranded[:0]
			}

			check, _ := h.config.Checks.Facts(s.key())
			fails := s.isOut() || s.isSuspect() || check.Reason != ""
			one.works = one.works || !fails && (check.Passed || s.isConfirmed())
			if fails && s.pile.counts.Active > 0 {
				one.stranded = append(one.stranded, s)
			}
		}
	}

	maps.DeleteFunc(h.all, func(address netip.Addr, _ *host) bool { return !isUsed[address] })
}

func (h *hosts) replies(ctx context.Context, iface string, one *host) bool {
	one.solicited = time.Now()
	if iface == "" {
		return false
	}
	replies, _ := h.config.Network.Solicit(ctx, iface, one.address, solicitTimeout) // the control then fails too
	return replies
}

// review solicits the host of failing servers, and resets their clients once it is gone.
func (h *hosts) review(ctx context.Context, one *host) {
	began := time.Now()
	if h.replies(ctx, one.iface, one) || !h.neighborReplies(ctx, one) {
		one.silentSince = time.Time{}
		return
	}

	if one.silentSince.IsZero() {
		one.silentSince = began
	}
	if time.Since(one.silentSince) < goneAfter {
		return
	}

	one.silentSince = time.Time{}
	for _, s := range one.stranded {
		h.reset(ctx, s)
	}
}

// neighborReplies is the control: without it, the director may have lost the network itself.
func (h *hosts) neighborReplies(ctx context.Context, of *host) bool {
	for _, other := range h.all {
		if other != of && other.works && other.iface == of.iface {
			return h.replies(ctx, other.iface, other)
		}
	}
	return false
}

// reset marks a server as gone, unless the VIP could move to a director on which its connections still work.
func (h *hosts) reset(ctx context.Context, s *server) {
	h.mu.Lock()
	key := s.key()
	health, _ := h.config.Checks.Server(key)
	isRemoved := s.isOut() || health == spec.Unhealthy
	h.mu.Unlock()

	if !isRemoved || h.config.PartnerReaches(ctx, key) || ctx.Err() != nil {
		return
	}

	h.mu.Lock()
	s.goneUntil = time.Now().Add(resetTime)
	h.mu.Unlock()
	h.publish(s.service)
}
