package peers

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// pollInterval is how often a director is polled for a changed snapshot. Events wake the watcher earlier.
	pollInterval = time.Second
	// shareOfTime backs off from a slow director, so that it spends at most 1/shareOfTime of its time on polls.
	shareOfTime = 10
	// eventShare is the same for the reads that events cause.
	eventShare = 3
	// Counters are read after this long for each real server: with traffic, and while they stand still.
	busyPerServer, idlePerServer = 500 * time.Microsecond, 6 * time.Millisecond
	// retryInterval is the time between two attempts to reach a director.
	retryInterval = time.Second
	// keptEvents is how many of a director's latest events are kept.
	keptEvents = 100
)

// watcher keeps the status and the latest events of one director current, for the status page.
type watcher struct {
	member func() *member
	// woken gets a value when something has happened there.
	woken chan struct{}

	// seen is what was published last. The reader's lock guards it.
	seen spec.ClusterDirector

	mu     sync.Mutex
	events []spec.Event
}

// run publishes what the director does until the context is done.
func (w *watcher) run(ctx context.Context, publish func(spec.ClusterDirector)) {
	for name := ""; ctx.Err() == nil; goroutine.Sleep(ctx, retryInterval) {
		w.watch(ctx, func(seen spec.ClusterDirector) {
			if seen.Status != nil || name == "" {
				name = seen.Name
			}
			seen.Name, seen.Events = name, w.latest() // it keeps its own name while it is unreachable
			publish(seen)
		})
	}
}

// watch publishes each change. When the director stops responding, it publishes that and returns.
func (w *watcher) watch(ctx context.Context, publish func(spec.ClusterDirector)) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var seen spec.ClusterDirector
	var countersDue time.Time
	var took time.Duration

	for woken := true; ; {
		m := w.member()
		begun := time.Now()

		// A status is expensive, and an unchanged snapshot is cheap. So the snapshot shows whether there is news.
		due := woken || !begun.Before(countersDue)
		if due || m.readSnapshot(ctx, Recent).Snapshot != seen.Snapshot {
			before := seen
			seen = m.readAll(ctx, Recent)
			if ctx.Err() != nil {
				return
			}

			publish(seen)
			if seen.Status == nil {
				return
			}

			if before.Status == nil {
				go w.listen(ctx, seen.Status.Events)
			}
			countersDue = housekeeping.Floor(begun.Add(counterInterval(before, seen)), pollInterval)
		}

		// One delayed response must not freeze the picture.
		previous := took
		took = time.Since(begun)
		woken = w.await(ctx, begun, min(took, previous))
	}
}

// counterInterval returns the time until the traffic counters are read again. Their cost grows with the number of servers.
func counterInterval(before, now spec.ClusterDirector) time.Duration {
	perServer := idlePerServer
	if carriesTraffic(before.Status, now.Status) {
		perServer = busyPerServer
	}
	return time.Duration(now.Snapshot.Servers()) * perServer
}

// carriesTraffic reports whether any service has a rate, or other counters than before. before may be nil.
func carriesTraffic(before, now *spec.Status) bool {
	for name, service := range now.VirtualServers {
		hasRate := service.Traffic.PerSecond != (spec.TrafficCounts{})
		countersChanged := before != nil && before.VirtualServers[name].Traffic != service.Traffic
		if hasRate || countersChanged {
			return true
		}
	}
	return false
}

// await waits until the next poll is due. cost is the duration of a request.
func (w *watcher) await(ctx context.Context, begun time.Time, cost time.Duration) (woken bool) {
	next := housekeeping.Floor(begun.Add(pollInterval), pollInterval) // watchers that poll together cause one redraw
	select {
	case <-ctx.Done():
	case <-time.After(max(time.Until(next), time.Until(begun.Add(shareOfTime*cost)))):
		return false
	case <-w.woken:
		goroutine.Sleep(ctx, time.Until(begun.Add(eventShare*cost)))
	}
	return true
}

// resumeAfter returns the revision after which the director has events that this watcher lacks and would keep.
func (w *watcher) resumeAfter(log spec.EventsStatus) uint64 {
	after := log.Compacted
	if log.Revision > keptEvents {
		after = max(after, log.Revision-keptEvents)
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	// A revision beyond the director's own is from a log that it no longer has.
	if n := len(w.events); n > 0 && w.events[n-1].Revision <= log.Revision {
		after = max(after, w.events[n-1].Revision)
	}
	return after
}

// listen collects the director's recent events, and then each new one.
func (w *watcher) listen(ctx context.Context, log spec.EventsStatus) {
	after := w.resumeAfter(log)

	for ; ctx.Err() == nil; goroutine.Sleep(ctx, retryInterval) {
		m := w.member()
		d, err := m.open()
		if err != nil {
			continue
		}

		for e, err := range d.Events(ctx, after) {
			if err == nil && e.Revision != 0 {
				after = e.Revision
				w.add(e)
			}
			if client.IsStatus(err, http.StatusGone) {
				if status := m.readStatus(ctx).Status; status != nil {
					after = status.Events.Revision
				}
			}
		}

		release(d, nil)
		goroutine.Wake(w.woken) // it may be going down
	}
}

func (w *watcher) add(e spec.Event) {
	w.mu.Lock()
	w.events = append(w.events, e)
	if len(w.events) > 2*keptEvents {
		w.events = append([]spec.Event(nil), w.events[len(w.events)-keptEvents:]...)
	}
	w.mu.Unlock()
	goroutine.Wake(w.woken)
}

// latest returns the latest events. The result is never modified.
func (w *watcher) latest() []spec.Event {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.events[max(0, len(w.events)-keptEvents):len(w.events):len(w.events)]
}
