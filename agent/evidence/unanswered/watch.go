// Package unanswered notices that the clients of a virtual server get no response, although its real servers pass their checks.
// It only reports: it moves no VIP and removes no server. docs/decisions/witness.md has the design.
package unanswered

import (
	"context"
	"iter"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxConcurrent is how many services are probed at the same time.
const maxConcurrent = 16

// Config has the dependencies of a Watch. All are required.
type Config struct {
	// Held returns the virtual servers whose clients come to this director.
	Held func() map[string]spec.VirtualServer
	// InService returns the real servers of a virtual server that are healthy and get connections.
	InService func(service string) map[netip.AddrPort]spec.RealServer
	Table     func() iter.Seq[conntable.Entry]
	// Directors returns the addresses from which the directors connect. They are no clients.
	Directors func() map[netip.Addr]bool
	// RewritesClients reports whether the operator's netfilter rules may replace the source of nat connections.
	RewritesClients func() bool
	// IsSloppy reports whether packets other than a SYN create connections (sloppy_tcp).
	IsSloppy func() bool
	// Probe sends some real servers a SYN as IPVS would, and returns the problems of those that fail. With nat, it comes from clients.
	Probe func(ctx context.Context, service string, servers []netip.AddrPort, clients []netip.Addr) map[netip.AddrPort]spec.Warning
	// Changed is called when a Finding has changed.
	Changed func()
	Log     *slog.Logger
}

// Finding is what the clients of a virtual server suffer. The zero value means that nothing is known against it.
type Finding struct {
	// Servers has the problem of each real server whose clients get no response.
	Servers map[netip.AddrPort]spec.Warning
	// All means that no real server responds.
	All bool
}

// First returns the real server that sorts first. There must be one.
func (f Finding) First() netip.AddrPort {
	return slices.MinFunc(slices.Collect(maps.Keys(f.Servers)), netip.AddrPort.Compare)
}

// Watch compares samples of the connection table, and probes the real servers whose handshakes do not complete.
type Watch struct {
	config Config

	// previous and services belong to Run.
	previous sample
	services map[string]*service

	// mu guards findings, which is replaced and never modified.
	mu       sync.Mutex
	findings map[string]Finding
}

// New returns a Watch that knows nothing yet.
func New(c Config) *Watch {
	return &Watch{config: c, services: map[string]*service{}}
}

// Findings returns those of the virtual servers that have any. The caller must not modify them.
func (w *Watch) Findings() map[string]Finding {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.findings
}

// Run works until the context is done.
func (w *Watch) Run(ctx context.Context) error {
	for {
		w.round(ctx)

		select {
		case <-ctx.Done():
			return nil
		case <-housekeeping.Next(housekeeping.Interval):
		}
	}
}

func (w *Watch) round(ctx context.Context) {
	held := w.config.Held()
	maps.DeleteFunc(held, func(_ string, v spec.VirtualServer) bool { return v.Protocol != spec.TCP || !v.Address.IsValid() })
	maps.DeleteFunc(w.services, func(name string, s *service) bool { return !s.forwardsAs(held[name]) })

	if len(held) == 0 {
		w.previous = sample{}
		w.publish()
		return
	}

	directors := w.config.Directors()
	current := readSample(w.config.Table(), directors, len(w.previous.listed))
	observed, isKnown := current.since(w.previous, held, w.config.IsSloppy())
	w.previous = current
	if !isKnown {
		w.publish()
		return
	}

	for name := range observed {
		if w.services[name] == nil {
			w.services[name] = newService(held[name])
		}
		w.services[name].spec = held[name] // its health check may have changed
	}

	w.reviewAll(ctx, observed, directors)

	// A probe that a shutdown has cut short shows nothing.
	if ctx.Err() == nil {
		w.publish()
	}
}

func (w *Watch) reviewAll(ctx context.Context, observed map[string]observations, directors map[netip.Addr]bool) {
	var probes errgroup.Group
	probes.SetLimit(maxConcurrent)
	for name, s := range w.services {
		// The address of a partner is known only after its first test connection.
		s.stuck = slices.DeleteFunc(s.stuck, func(a netip.Addr) bool { return directors[a] })

		if s.needsReview(observed[name]) {
			probes.Go(func() error { w.review(ctx, name, s, observed[name]); return nil })
		}
	}
	_ = probes.Wait() // no review fails
}

func (w *Watch) review(ctx context.Context, name string, s *service, seen observations) {
	suspects := s.observe(seen, w.config.InService(name), w.config.RewritesClients())
	if len(suspects) > 0 {
		s.record(suspects, w.config.Probe(ctx, name, suspects, s.probeSources()))
	}
}

func (w *Watch) publish() {
	before, after := w.Findings(), map[string]Finding{}
	for name, s := range w.services {
		if f := s.finding(); len(f.Servers) > 0 {
			after[name] = f
		}
	}

	isSame := func(a, b Finding) bool { return a.All == b.All && maps.Equal(a.Servers, b.Servers) }
	if maps.EqualFunc(before, after, isSame) {
		return
	}

	w.mu.Lock()
	w.findings = after
	w.mu.Unlock()
	w.config.Changed()

	for name, f := range after {
		if first := f.First(); len(before[name].Servers) == 0 {
			w.config.Log.Warn("clients get no response", "virtual_server", name, "real_server", first.String(),
				"reason", f.Servers[first].Message, "remedy", f.Servers[first].Fix)
		}
	}
	for name := range before {
		if len(after[name].Servers) == 0 {
			w.config.Log.Info("the warning about unanswered clients has ended", "virtual_server", name)
		}
	}
}
