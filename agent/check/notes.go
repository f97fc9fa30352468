package check

import (
	"context"
	"sync/atomic"
)

// roundNotes is what the probes of a round and their series tell each other, apart from the result.
type roundNotes struct {
	// hasRole is set if the round is that of a check script that has so far passed as a primary.
	hasRole bool
	// hasOneDatabase is set if the round is that of a check script with one database probe.
	hasOneDatabase bool
	// leader is nil unless the round is that of a check script. It carries over to the next round.
	leader *namedLeader
	// cluster and lateErrors are those of the series.
	cluster    *clusterReader
	lateErrors *lateErrors
	// dials is the number of connections that are being opened.
	dials atomic.Int32
	// distrusted is set while a MySQL server's TLS is rejected. It carries over to the next round.
	distrusted atomic.Bool
	// galeraCommitted is the position of a Galera node, or 0. It carries over to the next round.
	galeraCommitted atomic.Int64
	// writeBlock is why a database that passes as primary cannot commit writes, or nil.
	writeBlock atomic.Pointer[string]
	// killed names the daemons that a script has left running, or is nil.
	killed atomic.Pointer[[]string]
	// unauthorized is set if an HTTP server responds with status 401.
	unauthorized atomic.Bool
	// unexpected is set if an HTTP response fails the check without being a server error.
	unexpected atomic.Bool
	// unitMissing is set if systemd has no unit of the check's name.
	unitMissing atomic.Bool
	// replication is nil unless the round reads the replication state of its database.
	replication *replicationQuery
	// postgreSQLSystem is the database's system identifier, if it could be read. Only a probe with Patroni sets these two.
	postgreSQLSystem string
	patroni          patroniNotes
	// replica is nil unless the round is that of a check script. It carries over to the next round.
	replica atomic.Pointer[replicaReading]
}

type roundNotesKey struct{}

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
