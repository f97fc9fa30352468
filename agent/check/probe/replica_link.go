package probe

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The pause after a query that got no response. The server may keep a connection slot for each one that hangs.
const (
	minReplicaPause = 2 * time.Second
	maxReplicaPause = 10 * time.Minute
)

// reconnectGrace covers PostgreSQL's retry after 5 s, and the 10 s in which Patroni points a replica to a new leader.
const reconnectGrace = 15 * time.Second

const fixNoSource = "make it a replica of the database that has the VIP"

// ReplicaFacts is the result of a replicaQuery.
type ReplicaFacts struct {
	Link     spec.ReplicaLink
	Progress spec.Progress
	// mayBeBrief is set for a fault that the server does not distinguish from a reconnect.
	mayBeBrief bool
	// replayed changes while a server works through the log that it already has, before it connects.
	replayed string
}

// ReplicaReading is what the rounds of a check script know about the link of its database. Each round gets the reading of the
// previous one. It never affects a result, because a replica whose source has died must be able to take over.
type ReplicaReading struct {
	ReplicaFacts
	// downSince is when a fault with mayBeBrief began, or zero.
	downSince time.Time
	// pause and notBefore are zero unless the last query got no response.
	pause     time.Duration
	notBefore time.Time
}

// replicaQuery returns an error only if the query should not be repeated soon.
type replicaQuery func(context.Context) (ReplicaFacts, error)

// reportReplicaLink updates the reading of a round, if it has one. read is nil for a database that needs no source.
func reportReplicaLink(ctx context.Context, read replicaQuery) {
	reading := &notesOf(ctx).replica
	if last := reading.Load(); last != nil {
		reading.Store(new(last.next(ctx, read)))
	}
}

func (r ReplicaReading) next(ctx context.Context, read replicaQuery) ReplicaReading {
	deadline, _ := ctx.Deadline() // every round has one
	switch {
	case read == nil:
		return ReplicaReading{}
	case time.Now().Before(r.notBefore):
		return r
	}

	// The query can wait for a lock of the replication threads, which must not make the round time out.
	ctx, cancel := context.WithTimeout(ctx, time.Until(deadline)/2)
	defer cancel()
	if facts, err := read(ctx); err == nil {
		return r.after(facts, time.Now())
	}

	r.Progress = spec.Progress{}
	r.pause = backoff.Doubling{First: minReplicaPause, Max: maxReplicaPause}.After(r.pause)
	r.notBefore = time.Now().Add(r.pause)

	// Silence is no evidence of a repair.
	if !r.Link.IsBroken() {
		r.Link = spec.ReplicaLink{State: spec.ReplicaUnknown, Detail: "it did not report its replication status"}
	}
	return r
}

// after withholds a fault that may be brief until it has lasted.
func (r ReplicaReading) after(facts ReplicaFacts, now time.Time) ReplicaReading {
	next := ReplicaReading{ReplicaFacts: facts}
	if !facts.mayBeBrief {
		// A source that lacks the requested log accepts each attempt for a moment, so one good reading does not renew the grace.
		if r.mayBeBrief {
			next.downSince = r.downSince
		}
		return next
	}

	next.downSince = r.downSince
	isReported := r.Link == facts.Link
	catchesUp := facts.replayed != r.replayed && !isReported
	if next.downSince.IsZero() || catchesUp {
		next.downSince = now
	}

	if now.Sub(next.downSince) < reconnectGrace {
		next.Link = spec.ReplicaLink{}
	}
	return next
}

// reportStandbyLink is reportReplicaLink for PostgreSQL and Redis, in which only a replica has a source.
func (s databaseSession) reportStandbyLink(ctx context.Context, isReplica bool, read replicaQuery) {
	if !notesOf(ctx).HasOneDatabase {
		return
	}

	if !isReplica || !s.SelectsWriter() {
		read = nil
	}
	reportReplicaLink(ctx, read)
}
