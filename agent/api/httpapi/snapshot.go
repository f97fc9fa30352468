package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/snapshot"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// maxWait bounds the wait parameter. A proxy may drop a connection that is idle for longer.
	maxWait = time.Minute
	// snapshotPoll is how often a waiting request looks for changes without an event, such as a weight.
	snapshotPoll = time.Second
	// eventBatchDelay is the time for other events to come in after the one that wakes a request.
	eventBatchDelay = 50 * time.Millisecond
)

const snapshotPath = "/v1/snapshot"

// snapshotInput is the input of the snapshot route.
type snapshotInput struct {
	IfNoneMatch  string `header:"If-None-Match" doc:"the ETag of a snapshot: 304 if it is unchanged"`
	Wait         string `query:"wait" example:"30s" doc:"with If-None-Match: how long to wait for the snapshot to change, at most 1m"`
	CacheControl string `header:"Cache-Control" example:"max-stale" doc:"max-stale is for polling: a large director then looks for changes by other programs less often, at least every 30s"`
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
		OperationID: "snapshot", Method: http.MethodGet, Path: snapshotPath, Tags: []string{"director"},
		Summary:   "Read all specs, states and drift, with one ETag; with If-None-Match and wait, block until they change",
		Responses: map[string]*huma.Response{"304": {Description: "the snapshot is unchanged"}},
	}, func(ctx context.Context, in *snapshotInput) (*snapshotOutput, error) {
		wait, err := in.wait()
		if err != nil {
			return nil, err
		}

		var s snapshot.Entry
		if strings.Contains(in.CacheControl, "max-stale") {
			s = a.snapshots.Recent(ctx)
		} else {
			s = a.snapshots.Current(ctx, time.Now())
		}

		known := entityTags(in.IfNoneMatch)
		if wait == 0 || !known.hasWeak(s.ETag()) {
			return snapshotResponse(ctx, s, known), nil
		}

		leave, err := a.waiters.enter(ctx)
		if err != nil {
			return nil, err
		}
		defer leave()
		return snapshotResponse(ctx, a.awaitChange(ctx, known, wait), known), nil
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
func (a *api) awaitChange(ctx context.Context, tags entityTags, wait time.Duration) snapshot.Entry {
	ctx, done := httpserver.UntilShutdown(ctx)
	defer done()
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()

	check := time.NewTicker(snapshotPoll)
	defer check.Stop()

	fresh := time.Now()
	for {
		published := a.nextEvent()
		s := a.snapshots.Current(ctx, fresh)
		if !tags.hasWeak(s.ETag()) {
			return s
		}

		select {
		case <-ctx.Done():
			return s
		case <-check.C:
			fresh = time.Now().Add(-snapshotPoll / 2)
		case <-published:
			fresh = time.Now()
			time.Sleep(eventBatchDelay)
		}
	}
}

// nextEvent returns a channel that is closed with the next event.
func (a *api) nextEvent() <-chan struct{} {
	_, more, _ := a.config.Events.Read(a.config.Events.Status().Revision)
	return more
}

// snapshotResponse returns a snapshot as the caller may see it, or 304.
func snapshotResponse(ctx context.Context, s snapshot.Entry, tags entityTags) *snapshotOutput {
	out := &snapshotOutput{Status: http.StatusNotModified, ETag: s.ETag(), EventRevision: strconv.FormatUint(s.Events, 10)}
	if limit := callerOf(ctx).limit; limit != nil {
		out.TokenLimit = limit.String()
	}

	if !tags.hasWeak(s.ETag()) {
		out.Status = http.StatusOK
		out.Body = new(*s.Body)
		out.Body.Unmanaged = spec.UnmanagedFor(callerOf(ctx).name, s.Body.Unmanaged)
		if !callerOf(ctx).readsSensitive() {
			out.Body = out.Body.WithHashesOfHidden()
		}
	}
	return out
}
