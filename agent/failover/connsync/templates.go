package connsync

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// A record never changes the server of a persistence template: the kernel only renews the one that it has (ip_vs_proc_conn). So
// when the active director gives a client another server, a backup lets its template expire, and feeds the record again.

const (
	// templateDelay lets the record that has reported the change reach the kernel first.
	templateDelay = 100 * time.Millisecond
	// shortestTimeout is the least that a record can specify, and templateExpiry how long the kernel may take to act on it.
	shortestTimeout, templateExpiry = time.Second, 1500 * time.Millisecond
	// templateReview is when the result is checked. A template outlives its timeout if another record renews it meanwhile, or
	// while it controls connections from this director's last term.
	templateReview = 30 * time.Second
	// invalidatedPort is the server port of a template that the kernel no longer uses.
	invalidatedPort = 0xffff
)

// templates has the keys of those whose server has changed. session.mu guards it.
type templates struct {
	reassigned map[key]struct{}
	wake       chan struct{}
}

func (t templates) add(r record) {
	t.reassigned[r.key()] = struct{}{}
	goroutine.Wake(t.wake)
}

// reassigns reports whether a record gives a cached template another server.
func (c *cache) reassigns(r record, now time.Duration) bool {
	if !r.isTemplate() {
		return false
	}
	i, known := c.index[r.key()]
	return known && c.slots[i].expires > now && c.slots[i].record.endpoint(serverEndpoint) != r.endpoint(serverEndpoint)
}

// replaceTemplates keeps the kernel's templates on the servers that the cache has, until the context is done.
func (s *session) replaceTemplates(ctx context.Context) {
	unreviewed := map[key]struct{}{}
	var review <-chan time.Time

	for {
		var keys map[key]struct{}
		select {
		case <-ctx.Done():
			return
		case <-s.templates.wake:
			sleep(ctx, templateDelay)
			keys = s.takeReassigned()
		case <-review:
			keys = s.staleTemplates(unreviewed)
			unreviewed, review = map[key]struct{}{}, nil
		}

		if s.replace(ctx, keys) {
			maps.Copy(unreviewed, keys)
		}
		if review == nil && len(unreviewed) > 0 {
			review = time.After(templateReview)
		}
	}
}

func (s *session) takeReassigned() map[key]struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()

	keys := s.templates.reassigned
	s.templates.reassigned = map[key]struct{}{}
	return keys
}

// replace leaves the templates of an active director alone, because its kernel is the one that chooses the servers. It reports
// whether any others were among the keys.
func (s *session) replace(ctx context.Context, keys map[key]struct{}) (attempted bool) {
	var expiring []record
	standsBy := s.services.standbyTest()
	for k, r := range s.cached(keys) {
		if standsBy(r) {
			expiring = append(expiring, r.appendTo(nil, shortestTimeout))
		} else {
			delete(keys, k)
		}
	}
	if len(expiring) == 0 {
		return false
	}

	err := s.feed(ctx, expiring)
	sleep(ctx, templateExpiry)

	var current []record
	for _, r := range s.cached(keys) {
		current = append(current, r)
	}
	if err = errors.Join(err, s.feed(ctx, current)); err != nil && ctx.Err() == nil {
		s.Log.Warn("could not give persistent clients their new servers; retrying", "error", err)
	}
	return true
}

// cached returns the records of some keys, each with the time that it has left.
func (s *session) cached(keys map[key]struct{}) map[key]record {
	s.mu.Lock()
	defer s.mu.Unlock()

	all, now := map[key]record{}, s.now()
	for k := range keys {
		if i, known := s.cache.index[k]; known && s.cache.slots[i].expires > now {
			all[k] = s.cache.slots[i].record.appendTo(nil, s.cache.slots[i].expires-now)
		}
	}
	return all
}

// staleTemplates returns those among some keys for which the kernel still has another server than the cache.
func (s *session) staleTemplates(keys map[key]struct{}) map[key]struct{} {
	wanted, stale := s.cached(keys), map[key]struct{}{}

	began := time.Now()
	for e := range s.Table {
		if time.Since(began) > seedTimeout {
			break
		}
		if !e.IsTemplate() || e.Server.Port() == invalidatedPort {
			continue
		}

		k := recordOf(e, Destination{Server: e.Server}).key()
		if r, isWanted := wanted[k]; isWanted && r.endpoint(serverEndpoint) != e.Server {
			stale[k] = struct{}{}
		}
	}
	return stale
}
