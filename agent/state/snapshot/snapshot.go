// Package snapshot builds a director's snapshot and shares it between readers, because its cost grows with the number of objects.
package snapshot

import (
	"context"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// Current reuses a snapshot for costFactor times its cost, within these limits. So any number of readers take at most a
	// ninth of a core.
	minReuse, maxReuse = 20 * time.Millisecond, time.Second
	costFactor         = 8

	// Recent reuses a snapshot for this long per real server, up to maxRecent.
	recentPerServer = 3 * time.Millisecond
	maxRecent       = 30 * time.Second
)

// Cache builds snapshots. It reuses one only while no commit, event or request has changed anything, so its age matters only
// for what the agent has to look for: changes by other programs, and the text of reasons.
type Cache struct {
	Status      func(context.Context) spec.Status
	Desired     func() spec.Desired
	Events      func() spec.EventsStatus
	Partners    func() spec.Partners
	JustWritten func() []spec.Subject

	invalidations atomic.Uint64

	// mu guards last. It is held during a build, so that concurrent readers wait for one snapshot and share it.
	mu   longlock.Mutex
	last Entry
}

// Entry is a snapshot. Equal snapshots in a row have the same Body, which readers must not modify.
type Entry struct {
	Body *spec.Snapshot
	// ETag encodes the whole Body on its first call.
	ETag func() string
	// Events is the revision of the last event that the snapshot reflects.
	Events uint64

	begun   time.Time
	cost    time.Duration
	servers int
	version version
}

// version identifies a state by counters that are cheap to read.
type version struct{ revision, events, invalidations uint64 }

// Invalidate reports a change that causes neither a revision nor an event. It does not block.
func (c *Cache) Invalidate() { c.invalidations.Add(1) }

// New returns a snapshot that was begun during the call.
func (c *Cache) New(ctx context.Context) Entry { return c.get(ctx, time.Now(), nil) }

// Current returns a snapshot that was begun after a time, or up to a second before.
func (c *Cache) Current(ctx context.Context, since time.Time) Entry {
	return c.get(ctx, since, func(e Entry) time.Duration { return min(max(minReuse, costFactor*e.cost), maxReuse) })
}

// Recent is Current for readers that poll. On a large director, its result is up to maxRecent old.
func (c *Cache) Recent(ctx context.Context) Entry {
	return c.get(ctx, time.Now(), func(e Entry) time.Duration {
		return min(max(minReuse, time.Duration(e.servers)*recentPerServer), maxRecent)
	})
}

// ReadStatus returns the current status. It also renews a snapshot that is in use, because most readers need both.
func (c *Cache) ReadStatus(ctx context.Context) spec.Status {
	e := Entry{begun: time.Now(), version: c.version()}
	status := c.Status(ctx)

	// A stalled snapshot must not delay the status.
	if !c.mu.TryLock() {
		return status
	}
	defer c.mu.Unlock()

	if ctx.Err() == nil && c.has(e.version) && e.begun.After(c.last.begun) {
		c.build(e, status)
	}
	return status
}

func (c *Cache) version() version {
	return version{revision: c.Desired().Revision, events: c.Events().Revision, invalidations: c.invalidations.Load()}
}

// has reports whether the last snapshot exists and has a version. It requires c.mu.
func (c *Cache) has(v version) bool { return c.last.Body != nil && c.last.version == v }

// get returns a snapshot that was begun after a time. If nothing has changed, it may be older by the result of reuse.
func (c *Cache) get(ctx context.Context, since time.Time, reuse func(Entry) time.Duration) Entry {
	c.mu.Lock()
	defer c.mu.Unlock()

	e := Entry{begun: time.Now(), version: c.version()}
	reusable := reuse != nil && c.has(e.version) && since.Sub(c.last.begun) <= reuse(c.last)
	if !reusable && !c.last.begun.After(since) {
		// Other readers share the result, so this one must not cancel it.
		c.build(e, c.Status(context.WithoutCancel(ctx)))
	}
	return c.last
}

// build completes an entry, and makes it the last one. It requires c.mu.
func (c *Cache) build(e Entry, status spec.Status) {
	desired := c.Desired()
	body := spec.NextSnapshot(c.last.Body, desired, status)
	body.Unmanaged = desired.Unmanaged(e.begun)
	body.Partners, body.JustWritten = c.Partners(), c.JustWritten()
	e.Body = &body
	e.Events = status.Events.Revision
	e.servers = body.Servers()

	e.ETag = sync.OnceValue(func() string { return spec.ETag(body) })

	// Comparing is cheaper than hashing, because it skips the maps that the two snapshots share.
	if reflect.DeepEqual(e.Body, c.last.Body) {
		e.Body, e.ETag = c.last.Body, c.last.ETag
	}

	e.cost = time.Since(e.begun)
	c.last = e
}
