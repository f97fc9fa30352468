package check

import (
	"context"
	"sync/atomic"
)

// roundInput is what the probes of a round need from their series. The zero value is that of a round without one.
type roundInput struct {
	// isScript is set if the round is that of a check script, and not of a real server.
	isScript bool
	// hasRole is set if the round is that of a check script that has so far passed as a primary.
	hasRole bool
	// hasOneDatabase is set if the round is that of a check script with one database probe.
	hasOneDatabase bool
	// cluster and lateErrors last as long as the series. Only a check script that follows Patroni needs a cluster.
	cluster    *clusterReader
	lateErrors *lateErrors
	// replication is nil unless the round reads the replication state of its database.
	replication *replicationQuery
}

// findings is what the probes of a round have learned, apart from the result. The next round continues from them.
type findings struct {
	// patroni is the zero value unless Patroni has responded.
	patroni patroniNotes
	// leader outlasts the Patroni that has named it. Like replica, it is the zero value for a real server.
	leader  namedLeader
	replica replicaReading
	// writeBlock is why a database that passes as primary cannot commit writes, or nil.
	writeBlock *string
	killed     killedDaemons
	// expiry is a server certificate that needs a warning, or nil.
	expiry *expiry
	// unauthorized is set if an HTTP server has responded with status 401.
	unauthorized bool
	// unexpected is set if an HTTP response has failed the check without being a server error.
	unexpected bool
	// unitMissing is set if systemd has no unit of the check's name.
	unitMissing bool

	distrusted      bool
	galeraCommitted int64
}

// roundNotes collects the findings of a round from its concurrent probes. It travels in the round's context.
type roundNotes struct {
	roundInput
	// killedBefore is from the previous round.
	killedBefore killedDaemons

	// dials is the number of connections that are being opened.
	dials atomic.Int32
	// distrusted is set while a MySQL server's TLS is rejected. It carries over to the next round.
	distrusted atomic.Bool
	// galeraCommitted is the position of a Galera node, or 0. It carries over to the next round.
	galeraCommitted atomic.Int64
	// killed names the daemons that a script has left running, or is nil.
	killed atomic.Pointer[[]string]
	// postgreSQLSystem is the database's system identifier, if it could be read. Only a probe with Patroni sets it, and patroni.
	postgreSQLSystem string
	// leader and replica are nil unless the round is that of a check script. They carry over to the next round.
	leader  *namedLeader
	replica atomic.Pointer[replicaReading]

	// The remaining fields become those of findings.
	patroni                               patroniNotes
	writeBlock                            atomic.Pointer[string]
	expiry                                expiryTrace
	unauthorized, unexpected, unitMissing atomic.Bool
}

// newNotes returns the notes for the round after the one with these findings.
func newNotes(input roundInput, last findings) *roundNotes {
	n := &roundNotes{roundInput: input, killedBefore: last.killed}
	n.distrusted.Store(last.distrusted)
	n.galeraCommitted.Store(last.galeraCommitted)
	if input.isScript {
		n.leader = new(last.leader)
		n.replica.Store(new(last.replica))
	}
	return n
}

// isDialing reports whether a probe waits for a connection. It may be called during the round.
func (n *roundNotes) isDialing() bool { return n.dials.Load() > 0 }

// findings returns those of a round that has ended.
func (n *roundNotes) findings() findings {
	f := findings{
		patroni:         n.patroni,
		writeBlock:      n.writeBlock.Load(),
		killed:          n.killedBefore.next(n),
		expiry:          n.expiry.result(),
		unauthorized:    n.unauthorized.Load(),
		unexpected:      n.unexpected.Load(),
		unitMissing:     n.unitMissing.Load(),
		distrusted:      n.distrusted.Load(),
		galeraCommitted: n.galeraCommitted.Load(),
	}
	if n.isScript {
		f.leader, f.replica = *n.leader, *n.replica.Load()
	}
	return f
}

type roundNotesKey struct{}

// withNotes returns the context for the probes of a round.
func withNotes(ctx context.Context, notes *roundNotes) context.Context {
	return context.WithValue(ctx, roundNotesKey{}, notes)
}

// notesOf returns the notes of a round. Those of a trial start empty and are discarded.
func notesOf(ctx context.Context) *roundNotes {
	if notes, ok := ctx.Value(roundNotesKey{}).(*roundNotes); ok {
		return notes
	}
	return &roundNotes{}
}
