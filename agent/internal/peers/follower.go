package peers

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/daemon/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// pollInterval is how often a director is polled for a changed snapshot. Events wake the follower earlier.
	pollInterval = time.Second
	// shareOfTime backs off from a slow director, so that it spends at most 1/shareOfTime of its time on polls.
	shareOfTime = 10
	// eventShare is the same for questions that an event causes.
	eventShare = 3
	// Counters are read after this long for each real server: with traffic, and while they stand still.
	busyPerServer, idlePerServer = 500 * time.Microsecond, 6 * time.Millisecond
	// retryInterval is the time between two attempts to reach a director.
	retryInterval = time.Second
	// keptEvents is how many of a director's latest events are kept.
	keptEvents = 100
)

// follower follows one director.
type follower struct {
	member func() *member
	// woken gets a value when something has happened there.
	woken chan struct{}

	// seen is what was published last. The reader's lock guards it.
	seen spec.ClusterDirector

	mu     sync.Mutex
	events []spec.Event
}

// run publishes what the director does until the context is done.
func (f *follower) run(ctx context.Context, publish func(spec.ClusterDirector)) {
	for name := ""; ctx.Err() == nil; goroutine.Sleep(ctx, retryInterval) {
		f.watch(ctx, func(seen spec.ClusterDirector) {
			if seen.Status != nil || name == "" {
				name = seen.Name
			}
			seen.Name, seen.Events = name, f.latest() // it keeps its own name while it is unreachable
			publish(seen)
		})
	}
}

// watch publishes each change until the director does not respond, and that too.
func (f *follower) watch(ctx context.Context, publish func(spec.ClusterDirector)) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	var seen spec.ClusterDirector
	var countersDue time.Time
	var took time.Duration
	for woken := true; ; {
		m, begun := f.member(), time.Now()
		if woken || !begun.Before(countersDue) || m.readSnapshot(ctx, Recent).Snapshot != seen.Snapshot {
			before := seen
			if seen = m.readAll(ctx, Recent); ctx.Err() != nil {
				return
			}
			if publish(seen); seen.Status == nil {
				return
			}
			if before.Status == nil {
				go f.listen(ctx, seen.Status.Events)
			}
			perServer := idlePerServer
			if carriesTraffic(before.Status, seen.Status) {
				perServer = busyPerServer
			}
			countersDue = housekeeping.Floor(begun.Add(time.Duration(seen.Snapshot.Servers())*perServer), pollInterval)
		}
		// One delayed response must not freeze the picture.
		previous := took
		took = time.Since(begun)
		woken = f.await(ctx, begun, min(took, previous))
	}
}

// carriesTraffic reports whether any service has a rate, or other counters than before. before may be nil.
func carriesTraffic(before, now *spec.Status) bool {
	for name, service := range now.VirtualServers {
		if service.Traffic.PerSecond != (spec.TrafficCounts{}) || before != nil && before.VirtualServers[name].Traffic != service.Traffic {
			return true
		}
	}
	return false
}

// await waits until the next poll is due. cost is the duration of a request.
func (f *follower) await(ctx context.Context, begun time.Time, cost time.Duration) (woken bool) {
	next := housekeeping.Floor(begun.Add(pollInterval), pollInterval) // followers that poll together cause one redraw
	select {
	case <-ctx.Done():
	case <-time.After(max(time.Until(next), time.Until(begun.Add(shareOfTime*cost)))):
		return false
	case <-f.woken:
		goroutine.Sleep(ctx, time.Until(begun.Add(eventShare*cost)))
	}
	return true
}

// listen reads the director's events, the latest ones first.
func (f *follower) listen(ctx context.Context, kept spec.EventsStatus) {
	after := kept.Compacted
	if kept.Revision > keptEvents {
		after = max(after, kept.Revision-keptEvents)
	}
	f.mu.Lock()
	if n := len(f.events); n > 0 && f.events[n-1].Revision <= kept.Revision {
		after = max(after, f.events[n-1].Revision)
	}
	f.mu.Unlock()
	for ; ctx.Err() == nil; goroutine.Sleep(ctx, retryInterval) {
		m := f.member()
		d, err := m.open()
		if err != nil {
			continue
		}
		for e, err := range d.Events(ctx, after) {
			if err == nil && e.Revision != 0 {
				after = e.Revision
				f.add(e)
			}
			if client.IsStatus(err, http.StatusGone) {
				if status := m.readStatus(ctx).Status; status != nil {
					after = status.Events.Revision
				}
			}
		}
		release(d, nil)
		goroutine.Wake(f.woken) // it may be going down
	}
}

func (f *follower) add(e spec.Event) {
	f.mu.Lock()
	f.events = append(f.events, e)
	if len(f.events) > 2*keptEvents {
		f.events = append([]spec.Event(nil), f.events[len(f.events)-keptEvents:]...)
	}
	f.mu.Unlock()
	goroutine.Wake(f.woken)
}

// latest returns the latest events. The result is never modified.
func (f *follower) latest() []spec.Event {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.events[max(0, len(f.events)-keptEvents):len(f.events):len(f.events)]
}
