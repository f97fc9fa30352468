package probe

import (
	"context"
	"sync/atomic"
)

// Input is what the probes of a round need from their series. The zero value is that of a round without one.
type Input struct {
	// IsScript is set if the round is that of a check script, and not of a real server.
	IsScript bool
	// HasRole is set if the round is that of a check script that has so far passed as a primary.
	HasRole bool
	// HasOneDatabase is set if the round is that of a check script with one database probe.
	HasOneDatabase bool
	// Cluster and LateErrors last as long as the series. Only a check script that follows Patroni needs a cluster.
	Cluster    *ClusterReader
	LateErrors *LateErrors
	// Replication is nil unless the round reads the replication state of its database.
	Replication *ReplicationQuery
}

// Findings is what the probes of a round have learned, apart from the result. The next round continues from them.
type Findings struct {
	// Patroni is the zero value unless Patroni has responded.
	Patroni Patroni
	// Leader outlasts the Patroni that has named it. Like Replica, it is the zero value for a real server.
	Leader  NamedLeader
	Replica ReplicaReading
	// WriteBlock is why a database that passes as primary cannot commit writes, or nil.
	WriteBlock *string
	Killed     KilledDaemons
	// Expiry is a server certificate that needs a warning, or nil.
	Expiry *Expiry
	// Unauthorized is set if an HTTP server has responded with status 401.
	Unauthorized bool
	// Unexpected is set if an HTTP response has failed the check without being a server error.
	Unexpected bool
	// ErrorResponse is set if an HTTP, gRPC or DNS server has responded, and failed the check with that response.
	ErrorResponse bool
	// UnitMissing is set if systemd has no unit of the check's name.
	UnitMissing bool

	distrusted      bool
	galeraCommitted int64
}

// Notes collects the findings of a round from its concurrent probes. Run hands it to them in their context.
type Notes struct {
	Input
	// killedBefore is from the previous round.
	killedBefore KilledDaemons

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
	leader  *NamedLeader
	replica atomic.Pointer[ReplicaReading]

	// The remaining fields become those of Result.
	weight                                atomic.Pointer[int]
	running                               atomic.Pointer[RunningProcesses]
	patroni                               Patroni
	writeBlock                            atomic.Pointer[string]
	expiry                                expiryTrace
	unauthorized, unexpected, unitMissing atomic.Bool
	errorResponse                         atomic.Bool
}

// NewNotes returns the notes for the round after the one with these findings.
func NewNotes(input Input, last Findings) *Notes {
	n := &Notes{Input: input, killedBefore: last.Killed}
	n.distrusted.Store(last.distrusted)
	n.galeraCommitted.Store(last.galeraCommitted)
	if input.IsScript {
		n.leader = new(last.Leader)
		n.replica.Store(new(last.Replica))
	}
	return n
}

// IsDialing reports whether a probe waits for a connection. It may be called during the round.
func (n *Notes) IsDialing() bool { return n.dials.Load() > 0 }

func (n *Notes) findings() Findings {
	f := Findings{
		Patroni:         n.patroni,
		WriteBlock:      n.writeBlock.Load(),
		Killed:          n.killedBefore.next(n),
		Expiry:          n.expiry.result(),
		Unauthorized:    n.unauthorized.Load(),
		Unexpected:      n.unexpected.Load(),
		ErrorResponse:   n.errorResponse.Load(),
		UnitMissing:     n.unitMissing.Load(),
		distrusted:      n.distrusted.Load(),
		galeraCommitted: n.galeraCommitted.Load(),
	}
	if n.IsScript {
		f.Leader, f.Replica = *n.leader, *n.replica.Load()
	}
	return f
}

type roundNotesKey struct{}

func withNotes(ctx context.Context, notes *Notes) context.Context {
	return context.WithValue(ctx, roundNotesKey{}, notes)
}

// notesOf returns the notes of a round. Outside Run, they are discarded.
func notesOf(ctx context.Context) *Notes {
	if notes, ok := ctx.Value(roundNotesKey{}).(*Notes); ok {
		return notes
	}
	return &Notes{}
}
