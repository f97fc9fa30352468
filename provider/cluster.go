package provider

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// unreachablePolicy says what a plan or an apply does when a director does not answer.
type unreachablePolicy string

const (
	unreachableIsError   unreachablePolicy = "error"
	unreachableIsWarning unreachablePolicy = "warn"
)

// cluster is the directors of one provider block.
type cluster struct {
	directors     map[string]*director
	onUnreachable unreachablePolicy
	adoptExisting bool
	origin        client.Origin
	// announcePatience is how long a director may take to announce an address again.
	announcePatience time.Duration
	// drainLock is held while an action decides on a drain.
	drainLock sync.Mutex
	// failoverLock is held while directors leave an anycast address, since each counts on the others.
	failoverLock sync.Mutex

	warned struct {
		mu    sync.Mutex
		texts map[string]bool
	}
}

// director is one director of a cluster. It keeps one snapshot, which serves all reads of this provider instance.
type director struct {
	name   string
	client *client.Client // nil while nobody knows how to reach it; see undetermined_director.go
	// partners are the others of the cluster; nil where Terraform knows no cluster. told is done once it knows them.
	partners spec.Partners
	told     sync.Once

	mu      sync.Mutex
	hasRead bool
	read    *spec.Snapshot
	readErr error
	// etag and readAt are the ETag and the time of the last snapshot.
	etag   string
	readAt time.Time
	// written holds what this provider instance has written since the snapshot: a spec, or nil for a deleted object.
	written map[objectID]any
	// names has the keys of objects that are to get another one, by that.
	names map[objectID]string
}

type objectID struct {
	kind spec.Kind
	key  string
}

func newDirector(c *client.Client) *director {
	d := &director{client: c, written: map[objectID]any{}, names: map[objectID]string{}}
	if c != nil {
		d.name = c.Name()
	}
	return d
}

// directorNames returns the names of all directors, sorted.
func (c *cluster) directorNames() []string { return slices.Sorted(maps.Keys(c.directors)) }

// find returns the directors with these names, and the names that the cluster does not have.
func (c *cluster) find(names []string) (directors []*director, unknown []string) {
	for _, name := range names {
		if d, ok := c.directors[name]; ok {
			directors = append(directors, d)
		} else {
			unknown = append(unknown, name)
		}
	}
	return directors, unknown
}

// snapshot returns the director's snapshot, which it reads once. Callers that come meanwhile wait for that answer and
// share it, failures included: five hundred resources must not wait five hundred times for a dead director.
func (d *director) snapshot(ctx context.Context) (*spec.Snapshot, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.determined() {
		return nil, undeterminedError{d.name}
	}
	if !d.hasRead {
		d.read, d.etag, d.readErr = d.client.SnapshotIfChanged(ctx, "")
		d.readAt = time.Now()
		// A canceled read says nothing about the director, so the next caller reads again.
		d.hasRead = !errors.Is(d.readErr, context.Canceled)
	}
	return d.read, d.readErr
}

// maxSnapshotAge is how old a snapshot may be for freshSnapshot after a write.
const maxSnapshotAge = time.Second

// freshSnapshot returns a snapshot for decisions about what changes during an apply, such as which director is active.
// Before the first write it is the shared snapshot. After that, an old one is read again if the director has a newer
// one.
func (d *director) freshSnapshot(ctx context.Context) (*spec.Snapshot, error) {
	if s, err := d.snapshot(ctx); err != nil {
		return s, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.written) == 0 || time.Since(d.readAt) < maxSnapshotAge {
		return d.read, nil
	}
	s, etag, err := d.client.SnapshotIfChanged(ctx, d.etag)
	if err != nil {
		return nil, err
	}
	if s != nil {
		d.read, d.etag = s, etag
	}
	d.readAt = time.Now()
	return d.read, nil
}

// recordWrite remembers a written value, so that a later read does not return the snapshot's older one.
func (d *director) recordWrite(id objectID, value any) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.written[id] = value
}

// hasWritten reports whether this provider instance has written anything. If so, Terraform is applying: a plan has an
// instance of its own, which writes nothing.
func (c *cluster) hasWritten() bool {
	for _, d := range c.directors {
		d.mu.Lock()
		wrote := len(d.written) > 0
		d.mu.Unlock()
		if wrote {
			return true
		}
	}
	return false
}

func (d *director) findWrite(id objectID) (value any, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	value, ok = d.written[id]
	return value, ok
}

// outcomes holds the result of one call to each of several directors, by name.
type outcomes[T any] map[string]outcome[T]

type outcome[T any] struct {
	value T
	err   error
}

// inParallel calls all directors at the same time and waits for all. The client's timeout bounds each call.
func inParallel[T any](ctx context.Context, directors []*director,
	ask func(context.Context, *director) (T, error),
) outcomes[T] {
	var wg sync.WaitGroup
	var mu sync.Mutex
	result := outcomes[T]{}
	for _, d := range directors {
		wg.Go(func() {
			var value T
			var err error = undeterminedError{d.name}
			if d.determined() {
				value, err = ask(ctx, d)
			}
			mu.Lock()
			defer mu.Unlock()
			result[d.name] = outcome[T]{value, err}
		})
	}
	wg.Wait()
	return result
}

// errs returns the failures, by director.
func (o outcomes[T]) errs() map[string]error {
	failed := map[string]error{}
	for name, one := range o {
		if one.err != nil {
			failed[name] = one.err
		}
	}
	return failed
}

// has reports whether the director was called.
func (o outcomes[T]) has(director string) bool { _, ok := o[director]; return ok }

// values returns the successes, by director.
func (o outcomes[T]) values() map[string]T {
	values := map[string]T{}
	for name, one := range o {
		if one.err == nil {
			values[name] = one.value
		}
	}
	return values
}
