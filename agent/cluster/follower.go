package cluster

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// counterInterval is how often a director is asked for its counters. What happens is told by events.
	counterInterval = time.Second
	// shareOfTime has a director with many servers asked less often: it spends at most that share of its time on it.
	shareOfTime = 10
	// eventShare is the same for questions that an event causes.
	eventShare = 3
	// retryInterval is the time between two attempts to reach a director.
	retryInterval = time.Second
	// keptEvents is how many of a director's latest events are kept.
	keptEvents = 100
)

// follower follows one director.
type follower struct {
	name, endpoint string
	open           func() (Director, error)
	// woken gets a value when something has happened there.
	woken chan struct{}
	// seen is what was published last. The cluster's lock guards it.
	seen spec.ClusterDirector

	mu     sync.Mutex
	events []spec.Event
}

// run publishes what the director does until the context ends.
func (f *follower) run(ctx context.Context, publish func(spec.ClusterDirector)) {
	for ctx.Err() == nil {
		f.connect(ctx, publish)
		sleep(ctx, retryInterval)
	}
}

// connect publishes what the director does until it does not answer, and that at last.
func (f *follower) connect(ctx context.Context, publish func(spec.ClusterDirector)) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	director, err := f.open() // anew each time, because a certificate may have been mended
	defer release(director, err)
	var took time.Duration
	for listens := false; ; {
		begun := time.Now()
		answering, cancel := context.WithTimeout(ctx, askTimeout)
		seen := ask(answering, f.name, f.endpoint, director, err)
		cancel()
		if ctx.Err() != nil {
			return
		}
		// A large director is slow every time. One delayed response must not freeze the picture.
		previous := took
		took = time.Since(begun)
		seen.Events = f.latest()
		publish(seen)
		if seen.Status == nil {
			return
		}
		f.name = seen.Name // which it keeps when it cannot be reached
		if !listens {
			listens = true
			go f.listen(ctx, director, seen.Status.Events)
		}
		f.await(ctx, begun, min(took, previous))
	}
}

// await returns when it is time to ask again. A request takes cost.
func (f *follower) await(ctx context.Context, begun time.Time, cost time.Duration) {
	next := time.NewTimer(time.Until(begun.Add(max(counterInterval, shareOfTime*cost))))
	defer next.Stop()
	select {
	case <-ctx.Done():
	case <-next.C:
	case <-f.woken:
		sleep(ctx, time.Until(begun.Add(eventShare*cost)))
	}
}

// listen reads the director's events, the latest ones first.
func (f *follower) listen(ctx context.Context, d Director, kept spec.EventsStatus) {
	after := kept.Compacted
	if kept.Revision > keptEvents {
		after = max(after, kept.Revision-keptEvents)
	}
	f.mu.Lock()
	if n := len(f.events); n > 0 && f.events[n-1].Revision <= kept.Revision {
		after = max(after, f.events[n-1].Revision)
	}
	f.mu.Unlock()
	for ctx.Err() == nil {
		for e, err := range d.Events(ctx, after) {
			if err == nil && e.Revision != 0 {
				after = e.Revision
				f.add(e)
			}
			if client.IsStatus(err, http.StatusGone) {
				if status, asked := d.Status(ctx); asked == nil {
					after = status.Events.Revision
				}
			}
		}
		f.wake() // it may be going down
		sleep(ctx, retryInterval)
	}
}

func (f *follower) add(e spec.Event) {
	f.mu.Lock()
	f.events = append(f.events, e)
	if len(f.events) > 2*keptEvents {
		f.events = append([]spec.Event(nil), f.events[len(f.events)-keptEvents:]...)
	}
	f.mu.Unlock()
	f.wake()
}

func (f *follower) wake() {
	select {
	case f.woken <- struct{}{}:
	default:
	}
}

// latest returns the latest events. They are not written to any more.
func (f *follower) latest() []spec.Event {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.events[max(0, len(f.events)-keptEvents):len(f.events):len(f.events)]
}

// reason says why a director cannot be asked, and how to mend that.
func reason(err error) string {
	if unreachable, is := errors.AsType[*client.UnreachableError](err); is {
		return unreachable.Reason()
	}
	answer, is := errors.AsType[*client.Error](err)
	switch {
	case !is:
		return err.Error()
	case isDenied(err):
		return "it does not accept this director's client certificate: upgrade lvs-agent there, and check that " +
			"tls.client_ca_file in its agent.hcl names the CA that signed the certificate"
	}
	return answer.Reason()
}

func isDenied(err error) bool {
	return client.IsStatus(err, http.StatusUnauthorized) || client.IsStatus(err, http.StatusForbidden)
}

// sleep returns after a time, or when the context ends.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
