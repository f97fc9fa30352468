package check

import (
	"errors"
	"strings"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// inconclusiveError is the result of a round that does not show whether the service works: systemd does not respond, or
// a database does not let the check in. Counting it as a failure would take the VIP from a working service.
type inconclusiveError struct {
	reason error
	// fullPort is the port of a server that has no free connection slot, or 0.
	fullPort uint16
	// onlySlow is set if the server has not reported that it is full, but has kept a query waiting.
	onlySlow bool
	// hidesRole is set if the check selects servers that accept writes. Another server may be promoted meanwhile.
	hidesRole bool
	// rejected is set if the database has rejected the login, and timedOut if it has not responded.
	rejected, timedOut bool
	// serves is set if the database itself has passed, and only its Patroni could not confirm the role.
	serves bool
	// unit is set if systemd has not responded.
	unit spec.UnitEvidence
}

// Error returns the reason.
func (e inconclusiveError) Error() string { return e.reason.Error() }

// Is makes the error match spec.ErrInconclusive.
func (inconclusiveError) Is(target error) bool { return target == spec.ErrInconclusive }

// asInconclusive returns nil unless the error is inconclusive.
func asInconclusive(err error) *inconclusiveError {
	if e, is := errors.AsType[inconclusiveError](err); is {
		return &e
	}
	return nil
}

// standbyError is the result of a working database in another role.
type standbyError struct{ reason error }

// Error returns the reason.
func (e standbyError) Error() string { return e.reason.Error() }

// isStandby reports whether a result is a standbyError.
func isStandby(err error) bool {
	_, is := errors.AsType[standbyError](err)
	return is
}

// stoppedError is the result of a database that is known to take no clients, unlike one that does not respond.
type stoppedError struct {
	reason error
	// noQuorum is set if a Galera node has given up waiting for the majority of its cluster.
	noQuorum bool
}

// Error returns the reason.
func (e stoppedError) Error() string { return e.reason.Error() }

// Unwrap returns the reason.
func (e stoppedError) Unwrap() error { return e.reason }

// isStopped reports whether a result is a stoppedError.
func isStopped(err error) bool {
	_, is := errors.AsType[stoppedError](err)
	return is
}

// lacksQuorum reports whether a result is that of a Galera node without a quorum.
func lacksQuorum(err error) bool {
	stopped, _ := errors.AsType[stoppedError](err)
	return stopped.noQuorum
}

// downError is the result of a service that does not run. Unlike a stoppedError, it proves nothing about a database's role.
type downError struct{ error }

// isDown reports whether a failure is one that no overload explains.
func isDown(err error) bool {
	// Only its output shows why a program has failed.
	if exit, exited := errors.AsType[*sandbox.ExitError](err); exited {
		return strings.Contains(strings.ToLower(exit.Line), syscall.ECONNREFUSED.Error())
	}

	_, down := errors.AsType[downError](err)
	return down || isStopped(err) || errors.Is(err, syscall.ECONNREFUSED)
}
