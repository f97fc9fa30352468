package lineage

import (
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file compares a local database with those of the partners.

const (
	// maxLag is how far a replica may trail a busy primary.
	maxLag = 2 * time.Second
	// maxMissing is how many older bytes it may lack. An idle primary writes a few hundred for pings and checkpoints.
	maxMissing = 1 << 10
	// maxMissingAfterTakeover applies if clients may be using the promoted database, so that a return could lose writes too.
	// It is the lag up to which Patroni promotes a replica by default.
	maxMissingAfterTakeover = 1 << 20
)

// report is what a partner has last reported about its databases, by check script.
type report struct {
	requested time.Time
	scripts   map[string]spec.CheckScriptStatus
}

// judge updates the verdict. Once a database is superseded, no failure of its successor or of the API changes that.
func (d *Database) judge(now time.Time, partners spec.Partners, reports map[string]report) {
	d.judgeRestart(partners, reports)
	d.reinstate(now, partners, reports)

	for _, name := range slices.Sorted(maps.Keys(reports)) {
		theirs := reports[name].scripts[d.Script].Lineage
		lastReplica := reports[name].requested.Add(-theirs.SinceReplica.Std())
		if lastReplica.Before(d.Override.Lifted) {
			continue
		}
		if d.isReplacedBy(theirs.Promotion, lastReplica) || d.hasLostClientsTo(theirs, lastReplica) || d.isAncestorOf(theirs.Promotion, reports) {
			d.Term.SupersededBy = name
			return
		}
	}
}

func (d *Database) isReplacedBy(p spec.Promotion, lastReplica time.Time) bool {
	return d.isParentOf(p) && d.wasNear(p, lastReplica)
}

// hasLostClientsTo reports whether a promoted replica has taken the clients of this database. However much that one lacks, it
// has their latest writes.
func (d *Database) hasLostClientsTo(theirs spec.Lineage, lastReplica time.Time) bool {
	if hasStream(d.Last) || hasStream(theirs.Last) {
		return theirs.GotClients && d.isParentOf(theirs.Promotion)
	}

	// Only the order of the promotions relates two MySQL servers. In a master-master pair, neither has one.
	isOlderPrimary := !d.Last.Replica && d.Term.LastReplica.Before(lastReplica)
	return theirs.Promotion.TookOver && isOlderPrimary
}

// isAncestorOf reports whether the partners' former promotions lead from this database to a promoted one. Only the first
// of them must have been near, because a replica of a stream has all that the stream began with.
func (d *Database) isAncestorOf(p spec.Promotion, reports map[string]report) bool {
	origins := d.formerTerms(reports)

	// The bound ends a circle of false reports.
	for range len(origins) {
		origin, known := origins[p.Parent]
		if !known {
			return false
		}
		if d.isReplacedBy(origin.Promotion, origin.LastReplica) {
			return true
		}
		p = origin.Promotion
	}
	return false
}

// formerTerms returns the partners' former promotions, by the stream that each one began.
func (d *Database) formerTerms(reports map[string]report) map[string]Term {
	terms := map[string]Term{}
	for _, r := range reports {
		theirs := r.scripts[d.Script].Lineage
		wasUndone := theirs.Last.Stream == d.Last.Stream
		if p := theirs.FormerPromotion; p.Stream != "" && !wasUndone {
			terms[p.Stream] = Term{Promotion: p, LastReplica: r.requested.Add(-theirs.SinceFormerReplica.Std())}
		}
	}
	return terms
}

// isParentOf reports whether a promoted database has replicated this one's present term.
func (d *Database) isParentOf(p spec.Promotion) bool {
	switch {
	case d.Last.Replica, p.Parent == "":
		return false

	case p.Timeline != 0:
		// Two replicas of one primary may both be promoted. The higher timeline then forks no later than the lower one began.
		isSibling := d.wasPromoted() && p.Fork <= d.Term.Promotion.Fork
		return p.Parent == d.Last.Stream && p.Timeline > d.Last.Timeline && !isSibling

	case p.Parent == d.Last.Stream:
		return true
	}

	// Redis has restarted, and may count from zero again, so its position alone does not justify a move.
	return p.TookOver && slices.Contains(d.Term.Replicated[:], p.Parent)
}

// wasNear reports whether a promoted database had nearly all that this one had written while it was still a replica. Later
// writes do not count, because they are the ones to stop.
func (d *Database) wasNear(p spec.Promotion, lastReplica time.Time) bool {
	tolerance := uint64(maxMissing)
	if p.TookOver {
		tolerance = maxMissingAfterTakeover
	}

	// The next sample may be a whole interval later.
	position, known := d.Trail.atMost(lastReplica.Add(-maxLag - d.Interval.Std()))
	return known && position <= p.Fork+tolerance
}

// reinstate ends the verdict once the reports agree that it no longer holds.
func (d *Database) reinstate(now time.Time, partners spec.Partners, reports map[string]report) {
	if d.Term.SupersededBy == "" || !d.isReinstated(partners, reports) {
		d.reinstatedSince = time.Time{}
		return
	}
	if d.reinstatedSince.IsZero() {
		d.reinstatedSince = now
	}

	// The reports of several partners date from different moments. If the role has passed from one to another, the second
	// needs a run of its check and a read to say so. The wait is bounded, because that partner may be dead.
	mayBeOutdated := len(partners) > 1 && now.Sub(d.reinstatedSince) < d.Interval.Std()+retryInterval+requestTimeout
	if !mayBeOutdated {
		d.Term.SupersededBy, d.reinstatedSince = "", time.Time{}
		d.Override.Restarted = false
	}
}

// isReinstated reports whether the operator has undone the promotion, or has removed the successor's director.
func (d *Database) isReinstated(partners spec.Partners, reports map[string]report) bool {
	// The successor may have passed the role on to a third database.
	for _, r := range reports {
		theirs := r.scripts[d.Script]
		hasRole := theirs.Passing || theirs.Lineage.Promotion != spec.Promotion{}
		if hasRole && theirs.SupersededBy == "" {
			return false
		}
	}

	// A director that has not been read may be the successor under another name.
	if _, isPartner := partners[d.Term.SupersededBy]; !isPartner {
		return len(reports) == len(partners)
	}

	successor := reports[d.Term.SupersededBy].scripts[d.Script]
	if !hasStream(d.Last) {
		return successor.Standby && successor.Replica.State == spec.ReplicaRunning
	}

	follows := successor.Standby && successor.Lineage.Last.Connected && successor.Lineage.Last.Stream == d.Last.Stream
	return follows && d.Connected
}
