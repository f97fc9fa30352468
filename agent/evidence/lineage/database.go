package lineage

import (
	"cmp"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file follows one local database from one run of its check to the next.

const (
	// takeoverWindow is how soon after a promotion its director must become active, for that to count as the same failover.
	takeoverWindow = 30 * time.Second
	// maxBlindRuns is how many check intervals may pass between a replica's last run and its first one as a primary. After
	// a longer gap, it may have lost its connection long before the promotion.
	maxBlindRuns = 5
)

// Record is what a director stores about a database. Writes to the database do not change it.
type Record struct {
	Script string `json:"script"`
	// Last omits Position, Connected and LacksLock.
	Last spec.Replication `json:"last"`
	// Followed is the process that was last seen as a connected replica.
	Followed string `json:"followed,omitempty"`
	Term     Term   `json:"term,omitzero"`
	// Former has the latest promotion of Redis that is no longer in effect, and its LastReplica. A stream names only its
	// parent, so nothing else links a later primary to the one that this database replaced.
	Former Term `json:"former,omitzero"`
}

// Term describes one period of a database as a primary. It outlasts restarts, and is the zero value for a replica.
type Term struct {
	// Promotion is set if this director saw the term begin, and LastReplica is when it last saw the replica.
	Promotion   spec.Promotion `json:"promotion,omitzero"`
	LastReplica time.Time      `json:"last_replica,omitzero"`
	// Replicated has the latest streams that had a replica, the newest first. Redis begins a stream at every restart.
	Replicated   [4]string `json:"replicated,omitzero"`
	SupersededBy string    `json:"superseded_by,omitempty"`
}

// Database adds what only an in-place upgrade preserves. Trail belongs to the term and the stream of Last.
type Database struct {
	Record
	Seen      time.Time     `json:"seen"`
	Connected bool          `json:"connected,omitzero"`
	Interval  spec.Duration `json:"interval"`
	Trail     trail         `json:"trail,omitempty"`

	Override Override `json:"override,omitzero"`
	// RestartedAt is when a replica was first seen writable after a restart, until the partners have shown what that means.
	RestartedAt time.Time `json:"restarted_at,omitzero"`

	// reinstatedSince is when the reports began to contradict Term.SupersededBy. Like them, it belongs to one process.
	reinstatedSince time.Time
	// unelected has a promotion that does not count until its database gets Patroni's lock, which hadLock describes for
	// the previous run. A restart forgets it, which only turns a verdict into doubt.
	unelected Term
	hadLock   bool
	// takeover describes the window after this term's promotion. A restart forgets it too.
	takeover takeover
}

// takeover is whether a promoted database has got the clients. An isolated director also becomes active, but gets none.
type takeover struct{ wasActive, wasCutOff bool }

func (t takeover) gotClients() bool { return t.wasActive && !t.wasCutOff }

// observe takes the state from one run of the check.
func (d *Database) observe(now time.Time, state spec.Replication) {
	before := d.Term

	// A server that is shutting down may report only its role. Its next process must still be recognized as a new one.
	state.Process = cmp.Or(state.Process, d.Last.Process)

	switch {
	case state.Replica:
		d.Term, d.unelected, d.Trail = Term{}, Term{}, nil
		d.Override, d.RestartedAt, d.takeover = Override{}, time.Time{}, takeover{}
	case d.beginsTerm(state):
		d.Term, d.unelected, d.Trail = Term{}, d.newTerm(now, state), nil
		d.Override, d.RestartedAt, d.takeover = Override{}, time.Time{}, takeover{}
		if d.Last.Replica && d.Last.Process != "" && state.Process != d.Last.Process {
			d.RestartedAt = now
		}
	case state.Stream != d.Last.Stream:
		d.Trail = nil

		// A Redis server that restarts without its stream may have lost its data too.
		if state.Process != d.Last.Process && state.Parent != d.Last.Stream {
			d.Term.Promotion = spec.Promotion{}
		}
	}

	d.observeLock(state)

	if before.Promotion.Stream != "" && d.Term.Promotion != before.Promotion {
		d.Former = Term{Promotion: before.Promotion, LastReplica: before.LastReplica}
	}

	if !state.Replica {
		d.observePrimary(now, state)
	} else if state.Connected {
		d.Followed = state.Process
	}

	d.Seen, d.Connected = now, state.Connected
	d.Last = state
	d.Last.Position, d.Last.Connected, d.Last.LacksLock = 0, false, false
}

// observeLock lets a promotion count, unless it has bypassed Patroni. Such a database gets no clients, so the leader has all
// writes.
func (d *Database) observeLock(state spec.Replication) {
	// Patroni takes the lock before it promotes, and may fail right afterward.
	elected := !state.LacksLock || d.hadLock
	d.hadLock = !state.LacksLock

	if elected && d.unelected != (Term{}) {
		d.Term.Promotion, d.Term.LastReplica = d.unelected.Promotion, d.unelected.LastReplica
		d.unelected = Term{}
	}
}

func (d *Database) observePrimary(now time.Time, state spec.Replication) {
	d.Followed = ""
	d.Trail = d.Trail.with(sample{At: now, Position: state.Position})

	if streams := &d.Term.Replicated; state.Connected && streams[0] != state.Stream {
		copy(streams[1:], streams[:])
		streams[0] = state.Stream
	}
}

// beginsTerm reports whether a primary has been a replica, or has been replaced, since the previous run.
func (d *Database) beginsTerm(state spec.Replication) bool {
	switch {
	case d.Last.Replica, state.Timeline != d.Last.Timeline:
		return true
	case state.Stream == d.Last.Stream:
		return false
	case state.Timeline != 0:
		// PostgreSQL changes its system identifier only with a new cluster.
		return true
	}

	// A running Redis server gains a parent only by a promotion.
	return state.Process == d.Last.Process && state.Parent != ""
}

func (d *Database) newTerm(now time.Time, state spec.Replication) Term {
	term := Term{LastReplica: d.Seen}
	if now.Sub(d.Seen) > maxBlindRuns*d.Interval.Std() {
		term.LastReplica = now
	}

	// MySQL leaves no fork, so its promotion counts only once it has the clients: see noteActive.
	if !hasStream(state) {
		return term
	}

	// A restored backup and a Redis replica that restarts empty name a parent too. But their process has never followed it.
	if state.Process != d.Followed || state.Parent == "" {
		return Term{}
	}

	term.Promotion = spec.Promotion{Parent: state.Parent, Fork: state.Fork, Timeline: state.Timeline}
	if state.Stream != state.Parent {
		term.Promotion.Stream = state.Stream
	}
	return term
}

// hasStream is false for MySQL and MariaDB.
func hasStream(primary spec.Replication) bool { return primary.Stream != "" }

// noteActive records that a VIP of the database is on this director, and whether that may have lost its network.
func (d *Database) noteActive(now time.Time, cutOff bool) {
	// The promotion and the takeover are each seen up to an interval late.
	followsPromotion := now.Sub(d.Term.LastReplica) <= takeoverWindow+2*d.Interval.Std()
	if !followsPromotion {
		return
	}

	d.takeover = takeover{wasActive: true, wasCutOff: d.takeover.wasCutOff || cutOff}
	if hasStream(d.Last) {
		d.Term.Promotion.TookOver = d.wasPromoted() // a Redis server that restarts empty has lost its promotion
	} else {
		d.Term.Promotion.TookOver = d.takeover.gotClients() && d.Term.SupersededBy == ""
	}
}

func (d *Database) wasPromoted() bool { return d.Term.Promotion != spec.Promotion{} }

// lineage returns what the partners need to judge their own databases.
func (d *Database) lineage(now time.Time) spec.Lineage {
	l := spec.Lineage{Last: d.Last, Promotion: d.Term.Promotion, GotClients: d.takeover.gotClients()}
	l.Last.Connected = d.Connected
	l.Last.Position, _ = d.Trail.atMost(d.Seen)
	if d.wasPromoted() {
		l.SinceReplica = spec.Duration(max(0, now.Sub(d.Term.LastReplica)))
	}
	if d.Former != (Term{}) {
		l.FormerPromotion = d.Former.Promotion
		l.SinceFormerReplica = spec.Duration(max(0, now.Sub(d.Former.LastReplica)))
	}
	return l
}

func (d *Database) clone() Database {
	copied := *d
	copied.Trail = slices.Clone(d.Trail)
	return copied
}
