package realserver

import (
	"cmp"
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// maxPerRound limits a large director to 250 servers a second.
	maxPerRound = 500
	// maxSockets bounds the concurrent probes of a round.
	maxSockets = 256
)

// probeRound probes the servers that are due.
func (w *Watch) probeRound(ctx context.Context) {
	w.track()
	plans := w.duePlans()
	rounds := make([]round, len(plans))

	var probes errgroup.Group
	probes.SetLimit(maxSockets)
	for i, p := range plans {
		probes.Go(func() error { rounds[i] = w.probe(ctx, p); return nil })
	}
	_ = probes.Wait() // no probe returns an error

	// A probe that a shutdown has cut short shows nothing.
	if ctx.Err() == nil {
		w.recordRounds(ctx, plans, rounds)
		w.publishAll()
	}
}

// duePlans returns those of failing servers first, and then those that have waited longest.
func (w *Watch) duePlans() (plans []*plan) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, service := range w.services {
		for _, s := range service.servers {
			if !s.target.isProbed() {
				continue
			}

			check, judges := w.checkOf(s)
			if judges {
				s.recover()
				continue
			}

			s.lapse()
			if p, isDue := s.plan(check, w.isStuck(s)); isDue {
				plans = append(plans, p)
			}
		}
	}

	slices.SortFunc(plans, func(a, b *plan) int {
		return cmp.Or(a.server.waitingSince().Compare(b.server.waitingSince()), a.server.key().Compare(b.server.key()))
	})
	return plans[:min(len(plans), maxPerRound)]
}

func (s *server) waitingSince() time.Time {
	if s.isSuspect() {
		return time.Time{}
	}
	return s.history.probed
}

// checkOf returns the results of a server's health check. judges means that the probes have nothing to add: the check has removed the
// server, or has passed since a refusal that no SYN may follow up on.
func (w *Watch) checkOf(s *server) (check spec.CheckFacts, judges bool) {
	check, hasCheck := w.config.Checks.Facts(s.key())
	if !hasCheck {
		return check, false
	}

	health, _ := w.config.Checks.Server(s.key())
	hasPassedSince := s.isSuspect() && !s.maySendSYN() && check.Passed && check.At.After(s.history.knocked)
	return check, health == spec.Unhealthy || hasPassedSince && !w.isStuck(s)
}

func (w *Watch) isStuck(s *server) bool {
	_, isStuck := w.Findings()[s.service.name].Servers[s.target.address]
	return isStuck
}

// recordRounds passes each server its round. The connection table is read only while a server is about to be taken out.
func (w *Watch) recordRounds(ctx context.Context, plans []*plan, rounds []round) {
	hasSuspects := func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return slices.ContainsFunc(plans, func(p *plan) bool { return p.server.isSuspect() })
	}
	sample := func() func(spec.ServerKey) bool {
		return w.handshakes.next(w.config.Clients, w.config.Running().VirtualServers)
	}

	hasServed := func(spec.ServerKey) bool { return false }
	wasWatching := hasSuspects()
	if wasWatching {
		hasServed = sample()
	}

	for i, p := range plans {
		w.recordRound(ctx, p.server, rounds[i], hasServed)
	}

	switch {
	case !hasSuspects():
		w.handshakes = handshakes{}
	case !wasWatching:
		sample()
	}
}

func (w *Watch) recordRound(ctx context.Context, s *server, r round, hasServed func(spec.ServerKey) bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	// An examination during this round has a newer result.
	if s.hints.passedAt.After(r.began) || s.failingSince.After(r.began) {
		return
	}

	// Before its first failed round, the server may have been working.
	check, _ := w.config.Checks.Facts(s.key())
	wasSuspect, pingPassed := s.isSuspect(), s.history.pingPassed
	s.record(r, witnesses{served: s.failures > 0 && hasServed(s.key()), stuck: w.isStuck(s), check: check})

	s.hints.hasAppeared = s.history.pingPassed && !pingPassed && !r.knocked()
	k, _, _ := s.target.handshake()
	switch {
	case !s.isSuspect():
	case !wasSuspect && s.target.mayPause:
		w.hint(ctx, s, failedRound)
	case wasSuspect && r.outcomes[k] == refused && check.Reason == "":
		s.lapseUnlessClientsFail(w.handshakes.previous)
	}
}
