package model

import (
	"context"
	"net/netip"
	"slices"
	"time"
)

// MoveSite is a Site whose timing is exact enough for the rules about drains and confirmed moves.
type MoveSite interface {
	// Detours describes the forwarding rules and the kept addresses of all directors.
	Detours() []string
	// Listen sends nothing, and returns syscall.ECONNRESET if a reset has arrived for a connection.
	Listen(Connection) error
	// HandsOver reports whether clients still send to a former holder, because its successor has not announced the VIP yet.
	HandsOver(director string, vip netip.Addr) bool
}

// termResolution is how often a watch notes who holds the VIP.
const termResolution = 100 * time.Millisecond

// term is a period in which a director holds the VIP of the edited service.
type term struct {
	director string
	period
}

// demotion is a term after which its director reports a failed takeover.
type demotion struct {
	term
	evidence string
}

// recordTerms notes the terms of a director until the watch ends.
func (w *watch) recordTerms(ctx context.Context, d *node, vip netip.Addr) {
	holds := func() bool {
		held, _ := d.Holds(vip) // a read that fails here also fails the next comparison
		return held
	}

	for more := true; more; more = w.pause(termResolution) {
		if !holds() {
			continue
		}

		t := term{d.name, period{from: w.now()}}
		for more && holds() {
			more = w.pause(termResolution)
		}
		t.to = w.now()

		w.mu.Lock()
		w.terms = append(w.terms, t)
		w.mu.Unlock()

		if more && !d.down.Load() {
			w.running.Go(func() { w.recordDemotion(ctx, d, t) })
		}
	}
}

// recordDemotion notes only the first demotion of a director, because its status keeps reporting that one.
func (w *watch) recordDemotion(ctx context.Context, d *node, t term) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	snapshot, _ := d.snapshot(ctx) // a demotion that is missed here keeps the site from settling

	for _, instance := range snapshot.VRRPInstances {
		if evidence := instance.Status.FailedTakeover; evidence != "" && !w.wasDemoted(d) {
			w.mu.Lock()
			w.demotions = append(w.demotions, demotion{t, evidence})
			w.mu.Unlock()
		}
	}
}

func (w *watch) wasDemoted(d *node) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.demotions, func(known demotion) bool { return known.director == d.name })
}

// termsOf returns the terms of a director in their order.
func (t traffic) termsOf(director string) (all periods) {
	for _, held := range t.terms {
		if held.director == director {
			all = append(all, held.period)
		}
	}
	return all
}

func (p period) length() time.Duration { return p.to - p.from }

func (p period) overlaps(other period) bool { return periods{p}.overlap(other) }
