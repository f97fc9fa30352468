package probe

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/redact"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxDatabaseResponse limits what a server may send on one connection, in bytes.
const maxDatabaseResponse = 256 << 10

// databaseProbe passes if a database accepts a login and a query, and has the expected role.
type databaseProbe struct {
	dial  dialFunc
	check spec.DatabaseCheck
	query databaseQuery
}

// databaseQuery logs in to one kind of database, and reads its state.
type databaseQuery func(context.Context, databaseSession) (databaseState, error)

// databaseSession is an open TCP connection on which nothing has been sent.
type databaseSession struct {
	spec.DatabaseCheck
	conn net.Conn
	// tls is nil for plaintext.
	tls *tls.Config
}

// databaseState is what a server reports about itself.
type databaseState struct {
	replica, readOnly bool
	// writeBlock is why writes fail or hang although the server is not configured as read-only, or "".
	writeBlock string
}

// errReconnect is returned by a query that has used up its connection without a result, and needs a second one.
var errReconnect = errors.New("the check needs another connection")

// Probe implements kind.
func (p databaseProbe) Probe(ctx context.Context, server netip.AddrPort) error {
	server = probeAddress(server, p.check.Address, p.check.Port)
	session := databaseSession{DatabaseCheck: p.check}
	if p.check.TLS != nil {
		config, err := tlsConfig(ctx, *p.check.TLS, "", server.Addr())
		if err != nil {
			return err
		}
		session.tls = allowLegacyServers(config)
	}

	state, err := p.connectAndQuery(ctx, server, session)
	if errors.Is(err, errReconnect) {
		state, err = p.connectAndQuery(ctx, server, session)
	}
	if err != nil {
		return p.failure(ctx, server, err)
	}

	// A primary that cannot write still serves reads, and no other server would take its clients. So it only warns.
	if p.check.Role == spec.RolePrimary && !state.replica && state.writeBlock != "" {
		notesOf(ctx).writeBlock.Store(new(redact.Hide(state.writeBlock, p.check.Password)))
	}
	return state.require(p.check.Role)
}

func (p databaseProbe) connectAndQuery(ctx context.Context, server netip.AddrPort, session databaseSession) (_ databaseState, err error) {
	conn, err := p.dial(ctx, "tcp", server.String())
	if err != nil {
		return databaseState{}, err
	}
	defer func() { _ = conn.Close() }() // a driver may have closed it
	defer endWithContext(ctx, conn)()

	// Drivers trust their server and may panic on a malformed response. A wrong port must not stop the agent.
	defer func() {
		if cause := recover(); cause != nil {
			err = rejection{message: "the response is malformed: " + fmt.Sprint(cause)}
		}
	}()

	session.conn = &limitedConn{Conn: conn, left: maxDatabaseResponse}
	return p.query(ctx, session)
}

// failure turns the error of a connection or a query into the result of the probe.
func (p databaseProbe) failure(ctx context.Context, server netip.AddrPort, err error) error {
	rejected, responded := errors.AsType[rejection](err)
	if !responded {
		reason := connectionReason(ctx, err)
		if errors.Is(reason, syscall.ECONNREFUSED) {
			return StoppedError{Reason: reason}
		}

		// Slow logins leave the open sessions working, and no other server can take the clients before a promotion.
		_, timedOut := errors.AsType[TimeoutError](reason)
		if timedOut && p.check.Role == spec.RolePrimary && notesOf(ctx).HasRole {
			return InconclusiveError{Reason: reason, TimedOut: true, HidesRole: true}
		}
		return withAdvice(reason, err)
	}

	switch selectsWriter := p.check.SelectsWriter(); rejected.cause {
	case serverFull:
		return InconclusiveError{Reason: rejected, FullPort: server.Port(), HidesRole: selectsWriter}
	case queryWaits:
		return InconclusiveError{Reason: rejected, FullPort: server.Port(), OnlySlow: true, HidesRole: selectsWriter}
	case loginRejected:
		return InconclusiveError{Reason: withAdvice(rejected, err), Rejected: true, HidesRole: selectsWriter}
	case serverStopped, quorumLost:
		return StoppedError{Reason: rejected, NoQuorum: rejected.cause == quorumLost}
	case closedReplica:
		if selectsWriter {
			return databaseState{replica: true, readOnly: true}.require(p.check.Role)
		}
	}
	return withAdvice(rejected, err)
}

func connectionReason(ctx context.Context, err error) error {
	if reason := tlsReason(err); reason != nil {
		return reason
	}
	if errors.Is(err, errTooMuch) {
		return fmt.Errorf("the server sent more than %d KiB", maxDatabaseResponse>>10)
	}
	return networkReason(ctx, err)
}

// require returns a StandbyError if the server has another role, and another error if it cannot perform its role.
func (s databaseState) require(role spec.DatabaseRole) error {
	standby := func(is string) error { return StandbyError{Reason: errors.New("standby: the server is " + is)} }

	switch role {
	case spec.RoleReplica:
		if !s.replica {
			return standby("a primary")
		}
	case spec.RolePrimary:
		if s.replica {
			return standby("a replica")
		}
	case spec.RoleWritable:
		switch {
		case s.readOnly && s.replica:
			return standby("a replica")
		case s.readOnly:
			return standby("read-only")
		case s.writeBlock != "":
			return errors.New("the server cannot commit writes: " + oneLine(s.writeBlock))
		}
	}
	return nil
}

// rejection is an error that the server has reported.
type rejection struct {
	message string
	cause   rejectionCause
}

func (e rejection) Error() string { return oneLine(e.message) }

func isClosedReplica(err error) bool {
	rejected, responded := errors.AsType[rejection](err)
	return responded && rejected.cause == closedReplica
}

// rejectionCause is what a rejection shows about the server.
type rejectionCause int

const (
	// serverFails covers all other errors. Clients get them too.
	serverFails rejectionCause = iota
	// serverFull means that it has no free connection slot. Open sessions work.
	serverFull
	// queryWaits means that it is a full pooler, or merely slow.
	queryWaits
	// loginRejected concerns only the check's user or address.
	loginRejected
	// serverStopped means that it starts, shuts down or has left its cluster.
	serverStopped
	// quorumLost means that a Galera node has given up waiting for the majority of its cluster.
	quorumLost
	// closedReplica is a replica that takes no queries. It can still be promoted.
	closedReplica
)
