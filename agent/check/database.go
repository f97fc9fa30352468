package check

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxDatabaseResponse limits what a server may send in one round, in bytes.
const maxDatabaseResponse = 256 << 10

// databaseProbe passes if a database accepts a login and a query, and has the expected role.
type databaseProbe struct {
	dial  dialFunc
	check spec.DatabaseCheck
	query func(context.Context, databaseSession) (databaseState, error)
}

// databaseSession is an open TCP connection on which nothing has been sent.
type databaseSession struct {
	spec.DatabaseCheck
	conn net.Conn
	// tls is nil for plaintext.
	tls *tls.Config
}

// databaseState is what a server reports about itself.
type databaseState struct{ replica, readOnly bool }

// Probe implements probe.
func (p databaseProbe) Probe(ctx context.Context, server netip.AddrPort) (err error) {
	server = probeAddress(server, p.check.Address, p.check.Port)
	session := databaseSession{DatabaseCheck: p.check}
	if p.check.TLS != nil {
		if session.tls, err = tlsConfig(ctx, *p.check.TLS, "", server.Addr()); err != nil {
			return err
		}
		session.tls = allowLegacyServers(session.tls)
	}
	conn, err := p.dial(ctx, "tcp", server.String())
	if err != nil {
		return networkReason(ctx, err)
	}
	defer func() { _ = conn.Close() }() // a driver may have closed it
	defer endWithContext(ctx, conn)()
	session.conn = &limitedConn{Conn: conn, left: maxDatabaseResponse}
	defer func() {
		if cause := recover(); cause != nil { // drivers trust their server, and a wrong port must not stop the agent
			err = errors.New("the response is malformed: " + oneLine(fmt.Sprint(cause)))
		}
	}()
	state, err := p.query(ctx, session)
	if err != nil {
		return databaseReason(ctx, err)
	}
	return state.require(p.check.Role)
}

// require returns a standbyError unless the server has a role.
func (s databaseState) require(role spec.DatabaseRole) error {
	var is string
	switch {
	case role == spec.RoleReplica && !s.replica:
		is = "a primary"
	case role == spec.RolePrimary && s.replica, role == spec.RoleWritable && s.replica && s.readOnly:
		is = "a replica"
	case role == spec.RoleWritable && s.readOnly:
		is = "read-only"
	default:
		return nil
	}
	return standbyError{errors.New("standby: the server is " + is)}
}

// standbyError is the result of a working database in another role.
type standbyError struct{ error }

func isStandby(err error) bool {
	_, is := errors.AsType[standbyError](err)
	return is
}

// rejectedError is an error message from the server.
type rejectedError string

func (e rejectedError) Error() string { return oneLine(string(e)) }

func databaseReason(ctx context.Context, err error) error {
	if rejected, ok := errors.AsType[rejectedError](err); ok {
		return rejected
	}
	if reason := tlsReason(err); reason != nil {
		return reason
	}
	if errors.Is(err, errTooMuch) {
		return fmt.Errorf("the server sent more than %d KiB", maxDatabaseResponse>>10)
	}
	return networkReason(ctx, err)
}
