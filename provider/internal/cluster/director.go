package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/version"
)

// Director is one director of a cluster. It keeps one snapshot, which serves all reads of this provider instance.
//
// The first uncanceled call of Snapshot fixes the result, even a failure. Only FreshSnapshot replaces a snapshot, and only Await
// clears a failure. The snapshot is shared, so writes and renames are recorded next to it instead of in it.
type Director struct {
	Name   string
	Client *client.Client // nil while its endpoint or credentials are unknown
	// HasHostID is set if Terraform manages the director's host.
	HasHostID bool
	// Replaced is set if the plan creates or replaces that host. It reaches the present one, if any.
	Replaced *Director
	// PartnerEndpoint is the value of partner_endpoint, or "".
	PartnerEndpoint string
	// Partners are the other directors, or nil if the provider defines no cluster. partnersSent ensures that they are sent once.
	Partners     map[string]*Director
	partnersSent longlock.Once
	// knownPartners is nil until SetPartners has succeeded.
	knownPartners atomic.Pointer[knownPartners]
	// partnersCompared is set by the first call of PartnerDrift.
	partnersCompared atomic.Bool
	// introduced is set once IntroduceOthers has tried this director.
	introduced atomic.Bool
	// partnersErr is a failure to send Partners that has not been reported yet.
	partnersErr atomic.Pointer[error]
	// tunneled is a result of findTunnels that has not been reported yet.
	tunneled atomic.Pointer[[]string]

	// mu guards the remaining fields. It is held while a snapshot is read, so that concurrent callers share one request.
	mu      longlock.Mutex
	hasRead bool
	read    *spec.Snapshot
	readErr error
	// etag and readAt are the ETag and the time of the last snapshot.
	etag   string
	readAt time.Time
	// awaitedSince is when Await began, and notReady why it gave up.
	awaitedSince time.Time
	notReady     *NotReadyError
	// written holds what this provider instance has written since the snapshot: a spec, or nil for a deleted object.
	written map[ObjectID]any
	// names maps the new key of each object with a pending rename to its current key, and to "" once it is renamed.
	names map[ObjectID]string
}

// NewDirector returns the director that a client connects to.
func NewDirector(c *client.Client) *Director {
	d := &Director{Client: c, written: map[ObjectID]any{}, names: map[ObjectID]string{}}
	if c != nil {
		d.Name = c.Name()
	}
	return d
}

// Snapshot returns the director's snapshot, which it reads once. Concurrent callers share the result, failures included:
// five hundred resources must not wait five hundred times for a dead director.
func (d *Director) Snapshot(ctx context.Context) (*spec.Snapshot, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.Determined() {
		return nil, UndeterminedError{d.Name}
	}

	if !d.hasRead {
		d.read, d.etag, d.readErr = d.Client.SnapshotIfChanged(ctx, "")
		if d.readErr == nil && version.IsUnsupported(d.read.Version) {
			d.readErr = fmt.Errorf("director %s runs lvs-agent %s, but this provider requires %s or later: upgrade that agent first",
				d.Name, d.read.Version, version.Oldest)
			d.read = nil
		}
		d.readAt = time.Now()
		// A canceled read implies nothing about the director, so the next caller reads again.
		d.hasRead = !errors.Is(d.readErr, context.Canceled)
	}
	return d.read, d.readErr
}

// Snapshots returns the shared snapshots of several directors.
func Snapshots(ctx context.Context, directors []*Director) Outcomes[*spec.Snapshot] {
	return InParallel(ctx, directors, func(ctx context.Context, d *Director) (*spec.Snapshot, error) { return d.Snapshot(ctx) })
}

// maxSnapshotAge is how old a snapshot may be for FreshSnapshot after a write.
const maxSnapshotAge = time.Second

// FreshSnapshot returns a snapshot for decisions about what changes during an apply, such as which director is active.
// Before the first write it is the shared snapshot. After that, an old one is read again if the director has a newer
// one.
func (d *Director) FreshSnapshot(ctx context.Context) (*spec.Snapshot, error) {
	if s, err := d.Snapshot(ctx); err != nil {
		return s, err
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.written) == 0 || time.Since(d.readAt) < maxSnapshotAge {
		return d.read, nil
	}

	s, etag, err := d.Client.SnapshotIfChanged(ctx, d.etag)
	if err != nil {
		return nil, err
	}

	if s != nil {
		d.read, d.etag = s, etag
	}
	d.readAt = time.Now()
	return d.read, nil
}

// RecordWrite remembers a written value, so that a later read does not return the snapshot's older one.
func (d *Director) RecordWrite(id ObjectID, value any) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.written[id] = value
}

// FindWrite returns the value that RecordWrite stored for an object.
func (d *Director) FindWrite(id ObjectID) (value any, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	value, ok = d.written[id]
	return value, ok
}
