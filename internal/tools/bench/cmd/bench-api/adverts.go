package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// quiet is how long all virtual routers must be stable before an election counts as finished.
const quiet = 3 * time.Second

// adverts are the adverts that pass the interface of the active director. The kernel timestamps each, also those that
// leave.
type adverts struct {
	fd int

	mu   sync.Mutex
	last map[byte]advert
	// deviations are how far the time between two adverts of a virtual router was from the interval, since reset.
	deviations []time.Duration
	// changes is how often an advert came from another director than the one before, since reset.
	changes int
	changed time.Time
}

type advert struct {
	at     time.Time
	source netip.Addr
}

// receiveAdverts captures adverts on a host until the process exits.
func receiveAdverts(h *lab.Host) (*adverts, error) {
	const vrrp = 112
	a := &adverts{last: map[byte]advert{}, changed: time.Now()}
	err := h.Do(func() (err error) {
		a.fd, err = bench.TimedTap("eth0", vrrp)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("receive adverts: %w", err)
	}
	go bench.ReceiveTimed(a.fd, a.add) // runs until exit, because the read cannot be interrupted
	return a, nil
}

func (a *adverts) add(at time.Time, datagram []byte) {
	message := datagram[int(datagram[0]&0x0f)*4:]
	if len(message) < 8 {
		return
	}
	vrid, source := message[1], netip.AddrFrom4([4]byte(datagram[12:]))
	a.mu.Lock()
	defer a.mu.Unlock()
	last, known := a.last[vrid]
	a.last[vrid] = advert{at, source}
	switch {
	case !known:
		a.changed = at
	case last.source != source:
		a.changes++
		a.changed = at
	default:
		a.deviations = append(a.deviations, (at.Sub(last.at) - interval).Abs())
	}
}

// waitForActive waits until one director has been active for all of n virtual routers for a while.
func (a *adverts) waitForActive(ctx context.Context, n int, by netip.Addr) error {
	ctx, cancel := context.WithTimeoutCause(ctx, time.Minute, errors.New("it took too long"))
	defer cancel()
	for {
		a.mu.Lock()
		own, still := 0, time.Since(a.changed)
		for _, last := range a.last {
			if last.source == by {
				own++
			}
		}
		a.mu.Unlock()
		if own == n && still >= quiet {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s has %d of %d virtual routers: %w", by, own, n, context.Cause(ctx))
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func (a *adverts) reset() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.deviations, a.changes = nil, 0
}

// report prints what was seen since begin.
func (a *adverts) report(r *bench.Report, routers int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	slices.Sort(a.deviations)
	if len(a.deviations) > 0 {
		what := fmt.Sprintf("  meanwhile 99 %% of the adverts of %d routers at %s are off their time by at most", routers, interval)
		r.Add(what, bench.Seconds, bench.Bound{Below: 0.01}, bench.Ours(a.deviations[len(a.deviations)*99/100].Seconds()))
	}
	r.Add("  changes of the active director", bench.Number, bench.Bound{Below: 1}, bench.Ours(float64(a.changes)))
}
