package peers

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/share"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Freshness is how old a snapshot may be. Either way, it reflects every change that its director knows of.
type Freshness int

const (
	// Current is for a decision, or for a caller who checks a change that it has just made.
	Current Freshness = iota
	// Recent is for polling. See snapshot.Cache.Recent.
	Recent
)

// member is one director of the cluster.
type member struct {
	name, endpoint string
	open           func() (Director, error)

	status, statusWithoutTraffic share.Value[spec.ClusterDirector]
	snapshots, reports           [Recent + 1]share.Value[spec.ClusterDirector]

	// last is the latest snapshot, and etag its ETag. They are set together.
	mu   sync.Mutex
	last *spec.Snapshot
	etag string
}

// readAll returns the status and, if that could be read, the snapshot.
func (m *member) readAll(ctx context.Context, f Freshness) spec.ClusterDirector {
	status := m.readStatus(ctx)
	if status.Status == nil {
		return status
	}

	all := m.readSnapshot(ctx, f)
	all.Name, all.Status = status.Name, status.Status
	return all
}

func (m *member) readStatus(ctx context.Context) spec.ClusterDirector {
	omit := client.OmitsTraffic(ctx)
	shared := &m.status
	if omit {
		shared = &m.statusWithoutTraffic
	}

	// A shared read has its own context, which lacks the caller's option.
	return m.read(ctx, shared, func(ctx context.Context, d Director, into *spec.ClusterDirector) error {
		return requestStatus(client.OmitTraffic(ctx, omit), d, into)
	})
}

func (m *member) readSnapshot(ctx context.Context, f Freshness) spec.ClusterDirector {
	return m.read(ctx, &m.snapshots[f], m.snapshotRequest(f))
}

// readForReport is readSnapshot for a verdict that moves no VIP. It also reaches a director whose agent is stopping.
func (m *member) readForReport(ctx context.Context, f Freshness) spec.ClusterDirector {
	return m.read(ctx, &m.reports[f], func(ctx context.Context, d Director, into *spec.ClusterDirector) error {
		return m.snapshotRequest(f)(client.ForReport(ctx), d, into)
	})
}

// A request fills in one part of what is known about a director. The name in the response replaces the configured one.
type request func(ctx context.Context, d Director, into *spec.ClusterDirector) error

func requestStatus(ctx context.Context, d Director, into *spec.ClusterDirector) (err error) {
	into.Status, err = d.Status(ctx)
	if err == nil {
		into.Name = into.Status.Name
	}
	return err
}

func (m *member) snapshotRequest(f Freshness) request {
	return func(ctx context.Context, d Director, into *spec.ClusterDirector) (err error) {
		into.Snapshot, err = m.poll(ctx, d, f)
		if into.Snapshot != nil {
			into.Name = into.Snapshot.Name
		}
		return err
	}
}

func (m *member) poll(ctx context.Context, d Director, f Freshness) (*spec.Snapshot, error) {
	m.mu.Lock()
	last, known := m.last, m.etag
	m.mu.Unlock()

	s, etag, err := d.PollSnapshot(ctx, known, f == Recent)
	switch {
	case err != nil:
		return nil, err
	case s == nil:
		return last, nil
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.last, m.etag = s, etag
	return s, nil
}

// read shares one kind of request between callers.
func (m *member) read(ctx context.Context, shared *share.Value[spec.ClusterDirector], r request) spec.ClusterDirector {
	result, err := shared.Get(ctx, func() spec.ClusterDirector {
		// A caller that gives up must not cancel the read for the others.
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		defer cancel()

		result, err := m.query(ctx, r)
		if err != nil {
			result.Error, result.ErrorCode = reason(err), contactFailure(err)
			result.NoAccess = result.NoAccess || isDenied(err)
		}
		return result
	})
	if err != nil {
		return m.pending()
	}
	return result
}

// query sends requests in order until one fails. It returns what it has read even then.
func (m *member) query(ctx context.Context, requests ...request) (spec.ClusterDirector, error) {
	result := spec.ClusterDirector{Name: m.name, Endpoint: m.endpoint}

	d, err := m.open()
	if err != nil {
		result.NoAccess = true
		return result, err
	}

	for _, send := range requests {
		if err = send(ctx, d, &result); err != nil {
			break
		}
	}
	release(d, err)

	return result, err
}

func (m *member) pending() spec.ClusterDirector {
	return spec.ClusterDirector{Name: m.name, Endpoint: m.endpoint, Error: "it has not responded yet", ErrorCode: spec.ContactOther}
}

// reason explains why a director cannot be queried, and how to fix that.
func reason(err error) string {
	if unreachable, is := errors.AsType[*client.UnreachableError](err); is {
		return unreachable.Reason()
	}

	apiErr, is := errors.AsType[*client.Error](err)
	switch {
	case !is:
		return err.Error()
	case isDenied(err):
		return "it does not accept this director's client certificate: check that " +
			"tls.client_ca_file in its agent.hcl names the CA that signed the certificate"
	}
	return apiErr.Reason()
}

func isDenied(err error) bool {
	return client.IsStatus(err, http.StatusUnauthorized) || client.IsStatus(err, http.StatusForbidden)
}

// release releases a director that Config.Open has returned. After an error, its connection may be dead.
func release(d Director, err error) {
	switch d := d.(type) {
	case cachedClient:
		if err != nil {
			d.discard()
		}
	case interface{ Close() }:
		d.Close()
	}
}
