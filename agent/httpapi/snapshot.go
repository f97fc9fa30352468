package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/lvs-director/terraform-provider-lvs/internal/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// maxWait bounds the parameter wait. A proxy may take a connection that is silent for longer for dead.
	maxWait = time.Minute
	// snapshotPoll is how often a waiting request looks for changes without an event, such as a weight.
	snapshotPoll = time.Second
	// eventBatchDelay is the time for other events to come in after the one that wakes a request.
	eventBatchDelay = 50 * time.Millisecond
)

// snapshotInput is the input of the snapshot route.
type snapshotInput struct {
	IfNoneMatch string `header:"If-None-Match" doc:"the ETag of a snapshot: 304 if it is unchanged"`
	Wait        string `query:"wait" example:"30s" doc:"with If-None-Match: how long to wait for the snapshot to change, at most 1m"`
}

// Resolve extends the write deadline of a request that waits.
func (in *snapshotInput) Resolve(c huma.Context) []error {
	if in.Wait != "" {
		_, w := humago.Unwrap(c)
		// This fails for a writer without deadlines, which needs no extension.
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(maxWait + sendTimeout))
	}
	return nil
}

type snapshotOutput struct {
	Status        int
	ETag          string `header:"ETag"`
	EventRevision string `header:"Event-Revision" doc:"pass it to /v1/events?since= to get the events after the snapshot"`
	TokenLimit    string `header:"Token-Limit" doc:"scope of the caller's token, if that is limited to some real servers"`
	Body          *spec.Snapshot
}

func registerSnapshot(h huma.API, a *api) {
	huma.Register(h, huma.Operation{
		OperationID: "snapshot", Method: http.MethodGet, Path: "/v1/snapshot", Tags: []string{"director"},
		Summary:   "Read all specs, states and drift, with one ETag; with If-None-Match and wait, block until they change",
		Responses: map[string]*huma.Response{"304": {Description: "the snapshot is unchanged"}},
	}, func(ctx context.Context, in *snapshotInput) (*snapshotOutput, error) {
		wait, err := in.wait()
		if err != nil {
			return nil, err
		}
		s, known := a.snapshots.get(ctx, a, time.Now()), entityTags(in.IfNoneMatch)
		if wait == 0 || !known.hasWeak(s.etag) {
			return s.answer(ctx, known), nil
		}
		leave, err := a.waiters.enter()
		if err != nil {
			return nil, err
		}
		defer leave()
		return a.awaitChange(ctx, known, wait).answer(ctx, known), nil
	})
}

func (in *snapshotInput) wait() (time.Duration, error) {
	if in.Wait == "" {
		return 0, nil
	}
	wait, err := time.ParseDuration(in.Wait)
	if err != nil || wait < 0 || wait > maxWait {
		return 0, newProblem(http.StatusBadRequest,
			fmt.Sprintf("wait is not a duration of at most %s: write a number and a unit, such as 30s", maxWait), nil)
	}
	return wait, nil
}

// awaitChange returns the first snapshot with another ETag, or the last one when the time is over.
func (a *api) awaitChange(ctx context.Context, tags entityTags, wait time.Duration) snapshot {
	ctx, done := UntilShutdown(ctx)
	defer done()
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	look := time.NewTicker(snapshotPoll)
	defer look.Stop()
	fresh := time.Now()
	for {
		happened := a.nextEvent()
		s := a.snapshots.get(context.WithoutCancel(ctx), a, fresh)
		if !tags.hasWeak(s.etag) {
			return s
		}
		select {
		case <-ctx.Done():
			return s
		case <-look.C:
			fresh = time.Now().Add(-snapshotPoll / 2)
		case <-happened:
			fresh = time.Now()
			time.Sleep(eventBatchDelay)
		}
	}
}

// nextEvent returns a channel that is closed with the next event; nil if there are no events.
func (a *api) nextEvent() <-chan struct{} {
	if a.events == nil {
		return nil
	}
	_, more, _ := a.events.Read(a.events.Status().Revision)
	return more
}

// snapshot is a snapshot with its ETag.
type snapshot struct {
	// begun is when the agent began to take it, and cost how long that took.
	begun   time.Time
	cost    time.Duration
	version stateVersion
	body    spec.Snapshot
	etag    string
	events  uint64
}

// stateVersion identifies a state by counters. They are cheap to read, and tell whether anything is known to have
// changed.
type stateVersion struct{ revision, events, applied uint64 }

func (s snapshot) answer(ctx context.Context, tags entityTags) *snapshotOutput {
	s.body.Unmanaged = spec.UnmanagedFor(callerOf(ctx).name, s.body.Unmanaged)
	out := &snapshotOutput{Status: http.StatusOK, ETag: s.etag, EventRevision: strconv.FormatUint(s.events, 10),
		Body: &s.body}
	if limit := callerOf(ctx).limit; limit != nil {
		out.TokenLimit = limit.String()
	}
	if tags.hasWeak(s.etag) {
		out.Status, out.Body = http.StatusNotModified, nil
	}
	return out
}

const (
	// minShareTime is how long a snapshot serves later requests while nothing is known to have changed.
	minShareTime = 20 * time.Millisecond
	// shareTimeFactor extends that time to a multiple of the snapshot's cost, up to snapshotPoll. So readers take at
	// most a ninth of a core, however many they are.
	shareTimeFactor = 8
)

// snapshotCache shares a snapshot between requests, because its cost grows with the number of objects.
type snapshotCache struct {
	// applied counts applied requests, so that the next snapshot shows what a client has just changed.
	applied atomic.Uint64

	mu   longlock.Mutex
	last snapshot
}

// get returns a snapshot that was begun after fresh. An older one will do for a short time if nothing is known to have
// changed since.
func (t *snapshotCache) get(ctx context.Context, a *api, fresh time.Time) snapshot {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := stateVersion{revision: a.store.Desired().Revision, applied: t.applied.Load()}
	if a.events != nil {
		now.events = a.events.Status().Revision
	}
	if now == t.last.version {
		fresh = fresh.Add(-min(max(minShareTime, shareTimeFactor*t.last.cost), snapshotPoll))
	}
	if t.last.begun.Before(fresh) {
		at := time.Now()
		status := a.director.Status(ctx)
		desired := a.store.Desired()
		body := Snapshot(desired, status)
		body.Unmanaged = desired.Unmanaged(at)
		if a.partners != nil {
			body.Partners = a.partners.Told()
		}
		t.last = snapshot{begun: at, version: now, body: body, etag: spec.ETag(body), events: status.Events.Revision}
		t.last.cost = time.Since(at)
	}
	return t.last
}
