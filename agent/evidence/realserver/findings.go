package realserver

import (
	"context"
	"maps"
	"net/netip"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxConcurrent is how many services are probed at the same time.
const maxConcurrent = 16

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

// Findings returns those of the virtual servers that have any. The caller must not modify them.
func (w *Watch) Findings() map[string]Finding {
	w.verdicts.mu.Lock()
	defer w.verdicts.mu.Unlock()
	return w.verdicts.findings
}

// sampleRound compares two samples of the connection table, and probes the real servers whose handshakes do not complete.
func (w *Watch) sampleRound(ctx context.Context) {
	w.track()
	held := w.reportedServices()
	if len(held) == 0 {
		w.previous = sample{}
		w.publishFindings()
		return
	}

	c := w.config.Clients
	directors := c.DirectorAddresses()
	current := readSample(c.Table(), directors, len(w.previous.listed))
	observed, isKnown := current.since(w.previous, held, c.IsSloppy())
	w.previous = current

	w.mu.Lock()
	w.directors = directors
	w.mu.Unlock()

	if isKnown {
		var probes errgroup.Group
		probes.SetLimit(maxConcurrent)
		for name, clients := range w.toReview(observed, directors) {
			probes.Go(func() error { w.review(ctx, name, clients, observed[name]); return nil })
		}
		_ = probes.Wait() // no review fails
	}

	// A probe that a shutdown has cut short shows nothing.
	if ctx.Err() == nil {
		w.publishFindings()
	}
}

// reportedServices returns the virtual servers that can have findings. It forgets the clients of the others.
func (w *Watch) reportedServices() (held map[string]spec.VirtualServer) {
	if w.config.Clients.ReportsClients() {
		held = w.config.Held()
		maps.DeleteFunc(held, func(_ string, v spec.VirtualServer) bool { return v.Protocol != spec.TCP || !v.Address.IsValid() })
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	for name, v := range w.services {
		if !hasKey(held, name) {
			v.clients = nil
		}
	}
	return held
}

// toReview returns the services that have new clients or failures.
func (w *Watch) toReview(observed map[string]observations, directors map[netip.Addr]bool) map[string]*recentClients {
	w.mu.Lock()
	defer w.mu.Unlock()

	all := map[string]*recentClients{}
	for name, v := range w.services {
		if v.clients == nil && len(observed[name]) > 0 {
			v.clients = &recentClients{service: v, inService: map[netip.AddrPort]*serverClients{}}
		}
		if v.clients == nil {
			continue
		}

		// The address of a partner is known only after its first test connection.
		v.clients.stuck = slices.DeleteFunc(v.clients.stuck, func(a netip.Addr) bool { return directors[a] })
		if v.clients.needsReview(observed[name]) {
			all[name] = v.clients
		}
	}
	return all
}

func (w *Watch) review(ctx context.Context, name string, s *recentClients, seen observations) {
	c := w.config.Clients
	inService, rewritesClients := c.ServersInService(name), c.RewritesClients()

	w.mu.Lock()
	suspects := s.observe(seen, inService, rewritesClients)
	sources := s.probeSources()
	w.mu.Unlock()
	if len(suspects) == 0 {
		return
	}

	problems := c.ProbeServers(ctx, name, suspects, sources)

	w.mu.Lock()
	defer w.mu.Unlock()
	s.record(suspects, problems)
}

func (w *Watch) currentFindings() map[string]Finding {
	w.mu.Lock()
	defer w.mu.Unlock()

	all := map[string]Finding{}
	for name, v := range w.services {
		if v.clients == nil {
			continue
		}
		if f := v.clients.finding(); len(f.Servers) > 0 {
			all[name] = f
		}
	}
	return all
}

func (w *Watch) publishFindings() {
	before, after := w.Findings(), w.currentFindings()
	isSame := func(a, b Finding) bool { return a.All == b.All && maps.Equal(a.Servers, b.Servers) }
	if maps.EqualFunc(before, after, isSame) {
		return
	}

	w.verdicts.mu.Lock()
	w.verdicts.findings = after
	w.verdicts.mu.Unlock()
	w.config.StatusChanged()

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
