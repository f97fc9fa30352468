package traffic

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// Probe measures outages. It sends HTTP requests at a steady rate, each on a new connection and without waiting for earlier
// responses, and records which server responds.
type Probe struct {
	// MaxInterval, if set before Run, lets the probe slow down to this interval while responses are slow. On a host that is
	// short of CPU, a fixed rate leaves guests no time for anything but forwarding. Failed requests do not slow it down,
	// so outages are still measured at the full rate.
	MaxInterval time.Duration
	// Patience, if set before Run, is the timeout of a request that has lost no packet. In a guest, the client, the
	// servers and the agents share one CPU, and a late response may only mean that a process had to wait for it.
	Patience time.Duration
	// FollowsLosses, if set with Patience, keeps waiting for a request that has failed by losing a packet.
	FollowsLosses bool

	host   *lab.Host
	target netip.AddrPort
	every  time.Duration

	recovered atomic.Int64

	mu        sync.Mutex
	last      time.Time // of the last response
	gap       time.Duration
	responses map[string]int
	failures  failureLog
	latency   time.Duration // moving average over successful requests
	changed   chan struct{} // closed at the next response
}

// probeTimeout is shorter than the first SYN retransmission (1 s, RFC 6298 §2), so a response proves that the service was up
// when the request was sent.
const probeTimeout = 900 * time.Millisecond

// NewProbe returns a probe that sends requests from h. The interval is also the resolution of measured gaps. A guest can
// sustain at most 50 requests per second.
func NewProbe(h *lab.Host, target netip.AddrPort, every time.Duration) *Probe {
	return &Probe{host: h, target: target, every: every, responses: map[string]int{}, changed: make(chan struct{})}
}

// Run sends requests until ctx is canceled. It returns only local errors: failed requests are recorded as results.
func (p *Probe) Run(ctx context.Context) error {
	var requests sync.WaitGroup
	defer requests.Wait()
	// A socket belongs to the namespace of the thread that opens it, and any thread can then use it.
	return p.host.Do(func() error {
		interval := p.every
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			socket, err := startConnecting(p.target)
			if err != nil && !isUnreachable(err) {
				return fmt.Errorf("probe %s from %s: %w", p.target, p.host.Name(), err)
			}
			if err != nil {
				p.failed(time.Now(), err)
			} else {
				requests.Go(func() { p.request(socket) })
			}
			select {
			case <-tick.C:
				if next := p.interval(); next != interval {
					interval = next
					tick.Reset(interval)
				}
			case <-ctx.Done():
				return nil
			}
		}
	})
}

// interval returns the time between requests at which one is in flight for at most a third of the time.
func (p *Probe) interval() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(p.every, min(3*p.latency, p.MaxInterval))
}

func (p *Probe) recordLatency(latency time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.latency += (latency - p.latency) / 8
}

// Gap returns the longest time between consecutive responses. It excludes an ongoing outage.
func (p *Probe) Gap() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.gap
}

// Answers returns the number of responses from each server.
func (p *Probe) Answers() map[string]int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.responses)
}

// Failures returns the number of failed requests, excluding those in flight.
func (p *Probe) Failures() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failures.total()
}

// LastFailure returns when the latest failed request was sent, or the zero time.
func (p *Probe) LastFailure() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failures.latest()
}

// Causes describes when and how requests failed.
func (p *Probe) Causes() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failures.describe()
}

// Reset clears the statistics. It keeps the time of the last response, where the next gap begins.
func (p *Probe) Reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.gap, p.failures = 0, nil
	p.recovered.Store(0)
	clear(p.responses)
}

// WaitForAnswers waits for n more responses.
func (p *Probe) WaitForAnswers(ctx context.Context, n int) error {
	for range n {
		p.mu.Lock()
		changed := p.changed
		p.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("wait for an answer of %s: %w", p.target, context.Cause(ctx))
		}
	}
	return nil
}

func (p *Probe) responded(by string, at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	// Responses can be recorded out of order.
	if !p.last.IsZero() {
		p.gap = max(p.gap, at.Sub(p.last))
	}
	if at.After(p.last) {
		p.last = at
	}
	p.responses[by]++
	close(p.changed)
	p.changed = make(chan struct{})
}

func (p *Probe) failed(sent time.Time, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failures.add(sent, err)
}

func (p *Probe) request(socket int) {
	start := time.Now()
	var hasFailed atomic.Bool
	by, err := fetchName(socket, p.target, p.Patience, func() bool {
		if p.FollowsLosses && !hasFailed.Swap(true) {
			p.failed(start, os.ErrDeadlineExceeded)
		}
		return !p.FollowsLosses
	})

	switch {
	case !hasFailed.Swap(true):
		p.Record(start, by, err)
	case err == nil:
		p.recovered.Add(1)
	}
}

// Recovered returns how many of the Failures got their response after a retransmission. It needs FollowsLosses.
func (p *Probe) Recovered() int { return int(p.recovered.Load()) }

// Record adds the outcome of a request that has just ended. A client on a simulated network calls it instead of Run.
func (p *Probe) Record(start time.Time, by string, err error) {
	if err != nil {
		p.failed(start, err)
		return
	}
	p.recordLatency(time.Since(start))
	p.responded(by, time.Now())
}
