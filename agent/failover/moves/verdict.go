package moves

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// A move fails after this many failed rounds in a row, over this much time. That outlasts a lost announcement or the
	// reload of a proxy, and leaves time to return the VIPs within 5 s.
	failedRounds = 3
	failureTime  = 3 * time.Second
	// roundInterval is the minimum time between the starts of two rounds.
	roundInterval = spec.HandshakeTimeout
)

// streak is an unbroken series of failed rounds.
type streak struct {
	rounds int
	since  time.Time
}

// extend returns the streak after a round. A round without evidence breaks it.
func (s streak) extend(failed bool, round time.Time) streak {
	if !failed {
		return streak{}
	}
	return streak{rounds: s.rounds + 1, since: cmp.Or(s.since, round)}
}

func (s streak) isConclusive() bool {
	return s.rounds >= failedRounds && time.Since(s.since) >= failureTime
}

// judge probes until every endpoint has worked once, or a failure has lasted. An endpoint that has worked gets no further
// probes, so they cannot run into a rate limit.
func (p *Probation) judge(ctx context.Context, a *arrival, baseline []netip.AddrPort) spec.Move {
	open := slices.Clone(baseline)
	began := time.Now()
	var failures streak

	for !a.ended.Load() {
		round := time.Now()
		answers := p.probes.get(ctx, open)
		open = slices.DeleteFunc(open, func(e netip.AddrPort) bool { return answers[e].Verdict == spec.VerdictYes })

		evidence := cmp.Or(p.failedHook(a.group), failedProbe(open, answers))
		failures = failures.extend(evidence != "", round)
		switch {
		case failures.isConclusive():
			return p.conclude(ctx, a, open, answers)
		case evidence != "":
			// The failure may still pass.
		case len(open) == 0:
			return spec.Move{Phase: spec.MoveConfirmed, Detail: "director " + p.config.Name + " accepts connections to " + list(baseline)}
		case time.Since(began) >= failureTime:
			return unconfirmed(cmp.Or(answers[open[0]].Detail, "no other director can test "+list(open)))
		}

		if !goroutine.Sleep(ctx, time.Until(round.Add(roundInterval))) {
			break
		}
	}

	return unconfirmed("director " + p.config.Name + " is no longer active")
}

// conclude returns the result of a failure that has lasted. New clients outweigh the witness: a filter in the network may
// block only its probes, and a busy program accepts only some connections.
func (p *Probation) conclude(ctx context.Context, a *arrival, open []netip.AddrPort, answers map[netip.AddrPort]spec.Answer) spec.Move {
	clients := p.clients.get(ctx, open)

	// A witness that is wrong about one port of a VIP proves nothing about its idle ports.
	reached := map[netip.Addr]bool{}
	for _, e := range open {
		if hasNew(clients[e], a.formerClients[e]) {
			reached[e.Addr()] = true
		}
	}

	unserved := slices.DeleteFunc(slices.Clone(open), func(e netip.AddrPort) bool {
		// TCP clients do not disprove a wrong UDP response.
		return answers[e].Reason != spec.ReasonWrongSource && reached[e.Addr()]
	})

	if evidence := cmp.Or(p.failedHook(a.group), failedProbe(unserved, answers)); evidence != "" {
		return spec.Move{Phase: spec.MoveFailed, Detail: evidence}
	}
	if failure := failedProbe(open, answers); failure != "" {
		return unconfirmed("other clients connect, but " + failure)
	}
	return unconfirmed("a hook succeeded only after several attempts")
}

// failedHook describes a hook that has to succeed and has not, or returns "". A witness may reach the VIPs without the
// floating address or the route that such a hook moves.
func (p *Probation) failedHook(group []string) string {
	for _, name := range group {
		if local := p.config.LocalService(name); local.Verdict == spec.VerdictNo && local.Reason == spec.ReasonHookFails {
			return local.Detail
		}
	}
	return ""
}

func failedProbe(endpoints []netip.AddrPort, answers map[netip.AddrPort]spec.Answer) string {
	for _, endpoint := range endpoints {
		if answer := answers[endpoint]; answer.Verdict == spec.VerdictNo {
			return answer.Detail
		}
	}
	return ""
}

// probeAll makes one round for the endpoints of all moves.
func (p *Probation) probeAll(ctx context.Context, endpoints []netip.AddrPort) map[netip.AddrPort]spec.Answer {
	all := map[netip.AddrPort]spec.Answer{}
	var mu sync.Mutex

	var requests sync.WaitGroup
	for chunk := range slices.Chunk(endpoints, spec.MaxWitnessEndpoints) {
		requests.Go(func() {
			answers := p.config.Probe(ctx, chunk)

			mu.Lock()
			defer mu.Unlock()
			maps.Copy(all, answers)
		})
	}
	requests.Wait()

	return all
}

func list(endpoints []netip.AddrPort) string {
	names := make([]string, len(endpoints))
	for i, endpoint := range endpoints {
		names[i] = endpoint.String()
	}
	return spec.FirstFew(names)
}
