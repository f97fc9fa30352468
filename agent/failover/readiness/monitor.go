package readiness

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The monitor repeats a survey after a tenth of the time that a question has been open, within these limits.
const minSurvey, maxSurvey = 3 * time.Second, time.Minute

// holdLasts is long enough that a hold does not expire before the next survey has finished.
const holdLasts = minSurvey + queryTimeout + time.Second

// Monitor detects what only a comparison with the other directors can show: that this one has missed changes, does not
// get their connection sync, or has a service that the holder lacks. It queries them only while it has an open question.
//
// Each survey renews the holds that are still needed, and the others expire. Only a conclusive survey replaces missed
// and fenced, so a director does not become current merely because its partners are unreachable.
type Monitor struct {
	Sources
	// Partners returns the other directors.
	Partners func() spec.Partners
	// Remembers reports whether this director keeps changes that others have missed. Forget drops some of them.
	Remembers func() bool
	Forget    func([]spec.MissedChange)
	// Hold keeps a VRRP instance from becoming active.
	Hold func(instance string, atMost time.Duration)
	// Withhold keeps fenced real servers out of service, by their keys. Recheck is Yielder.Recheck.
	Withhold func(servers []string)
	Recheck  func()
	// Exclusive returns the result of the function Exclusive, and RequestReview calls another director's Yielder.Recheck.
	Exclusive     func() bool
	RequestReview func(ctx context.Context, director string)
	// Unauthenticated returns the backup instances that receive only adverts that fail authentication.
	Unauthenticated func() []string
	// Wake receives when Unauthenticated may have a new result.
	Wake <-chan struct{}
	// Received returns how many adverts an instance has accepted.
	Received func(instance string) uint64

	// held, fenced and unqueried belong to Run. held has the instances that the last survey held back.
	held []string
	// fenced has the real servers that are withheld.
	fenced []string
	// unqueried has the partners that have not responded since the agent started.
	unqueried spec.Partners

	// forgetting is set while a call of Forget is in progress.
	forgetting atomic.Bool
	// background has the goroutines that end with Run.
	background sync.WaitGroup
	requested  requestedHolds

	// mu guards the remaining fields.
	mu     sync.Mutex
	missed []spec.MissedChange
	// silent is a director that sends no hellos on the sync group, and confirmed means that two surveys have found that.
	silent    string
	confirmed bool
	// unheard has the instances that wait for an advert, with the number that they had received before.
	unheard map[string]uint64
	alert   chan struct{}
}

// Missed returns the changes that this director lacked at the last survey.
func (m *Monitor) Missed() []spec.MissedChange {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.missed
}

// Silent returns a director whose API responds and whose connection sync does not arrive, or "".
func (m *Monitor) Silent() string {
	alone := m.Connections().Alone

	m.mu.Lock()
	defer m.mu.Unlock()
	if !alone || !m.confirmed {
		return ""
	}
	return m.silent
}

// Run works until the context is done.
func (m *Monitor) Run(ctx context.Context) error {
	defer m.background.Wait()
	m.background.Go(func() { m.watchHolds(ctx) })

	m.unqueried = maps.Clone(m.Partners())
	var (
		previous   questions
		openSince  = time.Now()
		lastSurvey time.Time
	)
	for {
		// Surveys slow down while the questions stay the same, unless an instance or a real server is being kept out.
		open := m.openQuestions()
		if open != previous || len(m.held) > 0 || len(m.fenced) > 0 {
			previous = open
			openSince = time.Now()
		}

		hasQuestion := open != questions{} || len(m.held) > 0
		needsSurvey := hasQuestion && len(m.Partners()) > 0
		if needsSurvey && time.Since(lastSurvey) >= min(time.Since(openSince)/10, maxSurvey) {
			lastSurvey = time.Now()
			m.survey(ctx)
		}

		next := housekeeping.Next(housekeeping.Interval)
		if needsSurvey {
			next = time.After(minSurvey)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-m.Wake:
		case <-m.alerts():
			m.survey(ctx)
		case <-next:
		}
	}
}

// questions are the reasons to survey the other directors.
type questions struct {
	unqueriedPartner       bool
	missedChanges          bool
	stalePartner           bool
	noSyncPeer             bool
	unauthenticatedAdverts bool
	exclusiveService       bool
}

func (m *Monitor) openQuestions() questions {
	return questions{
		unqueriedPartner:       len(m.unqueried) > 0,
		missedChanges:          len(m.Missed()) > 0,
		stalePartner:           m.Remembers(),
		noSyncPeer:             m.lacksSyncPeer(),
		unauthenticatedAdverts: len(m.Unauthenticated()) > 0,
		exclusiveService:       m.Exclusive(),
	}
}

// lacksSyncPeer is false for derived sync, whose streams show why they fail.
func (m *Monitor) lacksSyncPeer() bool {
	state := m.Connections()
	return state.Alone && !state.Derived
}

// requestReviews does not block, because holds expire unless the next survey is on time.
func (m *Monitor) requestReviews(ctx context.Context, f facts) {
	if !m.Exclusive() {
		return
	}

	for _, holder := range f.excludedHolders() {
		go func() {
			ctx, cancel := context.WithTimeout(ctx, queryTimeout)
			defer cancel()
			m.RequestReview(ctx, holder)
		}()
	}
}

// forgetSettled drops the records of changes that the partners no longer lack. Like requestReviews, it does not block. If
// the disk is still busy with an earlier call, a later survey finds the same changes.
func (m *Monitor) forgetSettled(f facts) {
	settled := slices.DeleteFunc(slices.Clone(f.own.MissedChanges), func(c spec.MissedChange) bool {
		return c.Outstanding(f.own, f.others[c.Director])
	})
	if len(settled) == 0 {
		return
	}

	if m.forgetting.CompareAndSwap(false, true) {
		m.background.Go(func() {
			defer m.forgetting.Store(false)
			m.Forget(settled)
		})
	}
}

// survey reads the other directors once, and acts on the comparison.
func (m *Monitor) survey(ctx context.Context) {
	f := m.facts(ctx)
	metPartner := m.markQueried(f)
	m.forgetSettled(f)

	missed := f.cluster().Missed(self)
	if metPartner {
		m.held = append(m.held, f.formerMemberships()...)
	}
	m.holdIsolatedInstances(f, missed)
	m.requestReviews(ctx, f)

	// An unreachable director may remember a missed change that the others do not.
	conclusive := missed != nil || len(f.others.Unreachable()) == 0
	if conclusive {
		m.fenced = f.cluster().Fenced(self)
	} else {
		// An apply may bring this director up to date while the others are away.
		m.fenced = slices.DeleteFunc(m.fenced, func(key string) bool { return !stillMissed(f.own, m.Missed(), key) })
	}
	m.Withhold(slices.Clone(m.fenced))

	mayBeDemoted := missed != nil || metPartner
	if mayBeDemoted {
		m.Recheck()
	}

	silent := f.silentPartner()

	m.mu.Lock()
	defer m.mu.Unlock()
	if conclusive {
		m.missed = missed
	}
	m.confirmed = silent != "" && silent == m.silent
	m.silent = silent
}

// markQueried removes the directors that have responded, or are no longer partners, from unqueried. It reports whether
// there were any.
func (m *Monitor) markQueried(f facts) bool {
	before := len(m.unqueried)
	maps.DeleteFunc(m.unqueried, func(name, _ string) bool {
		s, isPartner := f.others[name]
		return s != nil || !isPartner
	})

	return len(m.unqueried) < before
}

// stillMissed reports whether a director lacks a remembered change to a real server, its group or its virtual server.
func stillMissed(own *spec.Snapshot, remembered []spec.MissedChange, server string) bool {
	return slices.ContainsFunc(own.Missed(remembered), func(c spec.MissedChange) bool {
		return c.Key == server || strings.HasPrefix(server, c.Key+"/")
	})
}
