package check

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file fails a leader that is cut off from both its partners and Patroni's configuration store (DCS). Patroni demotes
// it only after retry_timeout, and all writes until then are lost. Either loss by itself changes nothing.

const (
	// dcsReviewInterval is how often working endpoints are verified. etcd with TLS logs each such connection.
	dcsReviewInterval = time.Minute
	// dcsRetryInterval applies while they do not work.
	dcsRetryInterval = 5 * time.Second
	// maxCutOff is Patroni's default ttl. A Patroni that leads for longer must have renewed its lock by another path.
	maxCutOff = 30 * time.Second
)

var errCutOff = errors.New("neither another director nor a majority of dcs_endpoints responds, so writes here could be lost")

// contact is what a leader knows about its path to the DCS. Only contactVerified leads to contactCutOff, because wrong
// endpoints would otherwise turn the loss of a replica into an outage.
type contact int

const (
	contactUnknown contact = iota
	contactVerified
	// contactFailed means that the endpoints do not work, which may be a mistake in them.
	contactFailed
	contactCutOff
)

// isolation is the state of a series' guard. At most one guard runs.
type isolation struct {
	guarded bool
	contact contact
	// since is when contact was last determined, or when contactCutOff began.
	since time.Time
}

// applyTo fails the round of a leader that is cut off.
func (i *isolation) applyTo(r result) result {
	if r.Patroni.AwaitsLock() {
		i.contact = contactUnknown
	}
	if i.contact != contactCutOff || !r.Patroni.Leads() {
		return r
	}

	failed := newResult(r.at, r.took, errCutOff)
	failed.Patroni, failed.Leader = r.Patroni, r.Leader
	failed.Patroni.Demoted = true
	return failed
}

// needsGuard reports whether the series has a leader that is cut off, or that would lose writes if it were.
func (s *series) needsGuard() bool {
	notes := s.last.Patroni
	if len(s.targets) == 0 || !notes.Leads() || len(notes.DCSEndpoints()) == 0 {
		return false
	}
	return s.isolation.contact == contactCutOff || notes.RisksWrites()
}

// startGuard watches a leader for as long as it needs that. The caller holds the lock.
func (c *Checker) startGuard(ctx context.Context, s *series) {
	if s.isolation.guarded || !s.needsGuard() {
		return
	}

	s.isolation.guarded = true
	pace := max(s.round.interval/5, minPatroniGap)
	c.rounds.Go(func() {
		for needed := true; needed; {
			needed = goroutine.Sleep(ctx, pace) && c.guard(ctx, s)
		}
	})
}

// guard tests the leader once, and reports whether to continue. The caller does not hold the lock.
func (c *Checker) guard(ctx context.Context, s *series) (needed bool) {
	c.mu.Lock()
	s.isolation.guarded = s.needsGuard()
	before := s.isolation
	test := contactTest{patroni: s.last.Patroni, alone: c.alone, limit: s.round.timeout * 3 / 4}
	c.mu.Unlock()

	if !before.guarded {
		return false
	}

	found, determined := test.next(ctx, before.contact, time.Since(before.since))
	if determined && ctx.Err() == nil {
		c.setContact(s, found)
	}
	return true
}

// setContact records a verdict. If that changes the check's result, it starts a round unless one is running.
func (c *Checker) setContact(s *series, found contact) {
	c.mu.Lock()
	defer c.mu.Unlock()

	changesResult := found == contactCutOff || s.isolation.contact == contactCutOff
	s.isolation.contact, s.isolation.since = found, time.Now()
	if changesResult && s.end == nil && len(s.targets) > 0 {
		c.advance(s, 0)
	}
}

// contactTest queries the partners and the DCS, and waits up to limit for each.
type contactTest struct {
	patroni probe.Patroni
	alone   func(context.Context) bool
	limit   time.Duration
}

// next returns the contact that follows one of some age. Unless it is determined, the last one stands.
func (t contactTest) next(ctx context.Context, last contact, age time.Duration) (_ contact, determined bool) {
	switch last {
	case contactCutOff:
		if age >= maxCutOff {
			return contactFailed, true
		}
		return contactVerified, !t.isCutOff(ctx)

	case contactVerified:
		isDue := age >= dcsReviewInterval
		if isDue && t.patroni.ReachesDCS(ctx, t.limit) {
			return contactVerified, true
		}
		if t.isCutOff(ctx) {
			return contactCutOff, true
		}
		return contactUnknown, isDue

	case contactFailed:
		if age < dcsRetryInterval {
			return last, false
		}

	case contactUnknown:
	}

	if t.patroni.ReachesDCS(ctx, t.limit) {
		return contactVerified, true
	}
	return contactFailed, true
}

// isCutOff reports whether neither a partner nor the DCS responds.
func (t contactTest) isCutOff(ctx context.Context) bool {
	suspicion, dismiss := context.WithCancel(ctx)
	defer dismiss()

	var request sync.WaitGroup
	request.Go(func() {
		limited, cancel := probe.WithTimeout(ctx, t.limit)
		defer cancel()
		if !t.alone(limited) {
			dismiss()
		}
	})

	// The partners go first, so that a healthy cluster causes no connection to the DCS.
	headStart := t.limit / 5
	if goroutine.Sleep(suspicion, headStart) && t.patroni.ReachesDCS(suspicion, t.limit-headStart) {
		dismiss()
	}

	request.Wait()
	return suspicion.Err() == nil
}

// dcsWarnings reports a leader that would not notice a partition.
func dcsWarnings(t *target) spec.Warnings {
	s := t.series
	if s == nil || !s.needsGuard() || s.isolation.contact != contactFailed {
		return nil
	}

	endpoints := strings.Join(s.last.Patroni.DCSEndpoints(), ", ")
	return spec.Warnings{{
		Code: spec.WarningDCSUnreachable, Fix: "correct dcs_endpoints, or repair Patroni's configuration store",
		Message: "no majority of dcs_endpoints (" + endpoints + ") accepts a connection, so the check cannot detect a partition",
	}}
}
