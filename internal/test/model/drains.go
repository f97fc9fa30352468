package model

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// This file has the promise of drain_timeout: a planned move breaks no connection to a proxy before the timeout, and resets
// the remaining ones then. No known failure applies to it.

const (
	// A session begins every sessionInterval, so that each holder has some. Every other one is silent until its end.
	sessionInterval = time.Second
	sessionLength   = 25 * time.Second

	// resetBound is how long after the timeout a client may notice its reset.
	resetBound = 2 * time.Second
	// comebackTime is how long a director postpones a reset if the VIP may have left by accident.
	comebackTime = 10 * time.Second
	// cleanupBound is how long a drain may outlast its last connection.
	cleanupBound = 7 * time.Second
)

// drainFaults are the faults beside which the promise holds.
var drainFaults = slices.Concat(edit.HiddenFaults, []edit.FaultKind{edit.Failover, edit.Shutdown, edit.Crash, edit.ProxyDies})

// session is a long connection to a proxy. Its period ends when its last request is sent, or a reset arrives.
type session struct {
	director string
	period
	err error
}

func (s session) String() string {
	return fmt.Sprintf("the connection to %s from %.1fs to %.1fs", s.director, s.from.Seconds(), s.to.Seconds())
}

// watchMoves adds the records and the traffic that the rules about moves need.
func (w *watch) watchMoves(ctx context.Context, before, after edit.Config) {
	r := w.runner
	site, exact := r.site.(MoveSite)
	if !exact || r.topology == edit.Single || r.topology == edit.Anycast {
		return
	}

	endpoint := before.Targets()[edit.EditedService].Endpoint
	for _, d := range r.directors {
		w.running.Go(func() { w.recordTerms(ctx, d, endpoint.Addr()) })
	}

	timeout, applies := edit.DrainTimeout(before, after)
	if !applies || slices.ContainsFunc(r.step.Faults, func(f edit.Fault) bool { return !slices.Contains(drainFaults, f.Kind) }) {
		return
	}

	// A slower pace during the plan would blur the times.
	w.beginChange()
	w.drainTimeout, w.takeoverTime, w.detectionTime = timeout, before.TakeoverTime(), before.DetectionTime()
	w.running.Go(func() {
		for silent, more := true, true; more; silent, more = !silent, w.pause(sessionInterval) {
			w.running.Go(func() { w.runSession(site, endpoint, silent) })
		}
	})
}

func (w *watch) runSession(site MoveSite, endpoint netip.AddrPort, silent bool) {
	c := w.open(edit.EditedService, fresh, w.runner.newPort(), []netip.AddrPort{endpoint})
	if c == nil {
		return
	}
	defer c.Close()

	s := session{period: period{from: w.now()}}
	_, s.director = c.Peers()
	for more := true; more && s.err == nil; {
		more = w.pause(requestInterval) && s.length() < sessionLength
		s.to = w.now()

		if silent && more {
			s.err = site.Listen(c)
		} else {
			s.err = c.Request()
		}
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.sessions = append(w.sessions, s)
}

// longestDrain returns the longest time for which a session was open while its director did not hold the VIP.
func (t traffic) longestDrain(s session) (longest time.Duration) {
	lastHeld := s.from
	for _, held := range t.termsOf(s.director) {
		if held.overlaps(s.period) {
			longest, lastHeld = max(longest, held.from-lastHeld), held.to
		}
	}
	return max(longest, s.to-lastHeld)
}

func drainsKeepConnections(o observation) error {
	for _, s := range o.sessions {
		timedOut := o.longestDrain(s) >= o.drainTimeout-2*termResolution && errors.Is(s.err, syscall.ECONNRESET)
		if s.err != nil && !timedOut && !o.mayBreak(s) {
			return fmt.Errorf("%s broke after a drain of %.1fs: %w", s, o.longestDrain(s).Seconds(), s.err)
		}
	}
	return nil
}

// mayBreak reports whether a session has lost its own proxy, or has sent while a crash of another director was unnoticed.
func (o observation) mayBreak(s session) bool {
	lastRequest := period{s.to, s.to + requestTimeout/2}

	return slices.ContainsFunc(ofKinds(o.episodes, edit.Shutdown, edit.Crash, edit.ProxyDies), func(e episode) bool {
		if e.director() != s.director {
			return e.Kind == edit.Crash && lastRequest.overlaps(period{e.from, e.from + o.takeoverTime})
		}

		// A proxy that has restarted counts as failed until its check passes.
		if e.Kind == edit.ProxyDies {
			e.to += o.detectionTime
		}
		return e.overlaps(period{s.from, lastRequest.to})
	})
}

func drainsEndWithAReset(o observation) error {
	limit := o.drainTimeout
	if len(ofKinds(o.episodes, edit.Shutdown, edit.Crash)) > 0 {
		limit = max(limit, comebackTime)
	}

	for _, s := range o.sessions {
		if drained := o.longestDrain(s); drained > limit+resetBound && !o.mayHang(s) {
			return fmt.Errorf("%s had no reset for %.1fs after the VIP left", s, drained.Seconds())
		}
	}
	return nil
}

// mayHang reports whether the director of a session has crashed, or has stopped without a successor. The agent then cannot
// distinguish a shutdown from its own restart, which the connections survive.
func (o observation) mayHang(s session) bool {
	return slices.ContainsFunc(ofKinds(o.episodes, edit.Shutdown, edit.Crash), func(e episode) bool {
		if e.director() != s.director || !e.overlaps(s.period) {
			return false
		}

		hasSuccessor := slices.ContainsFunc(o.terms, func(t term) bool {
			return t.director != s.director && t.overlaps(period{e.from, e.from + time.Second})
		})
		return e.Kind == edit.Crash || !hasSuccessor
	})
}

// awaitCleanup returns what the drains have left behind. The client must have closed its connections.
func (r *runner) awaitCleanup(ctx context.Context) error {
	site, exact := r.site.(MoveSite)
	if !exact {
		return nil
	}

	return eventually(ctx, cleanupBound, func() error {
		if remains := site.Detours(); len(remains) > 0 {
			return errors.New(strings.Join(remains, ", "))
		}
		return nil
	})
}
