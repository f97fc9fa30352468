package probe

import (
	"errors"
	"strings"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// InconclusiveError is the result of a round that does not show whether the service works: systemd does not respond, or
// a database does not let the check in. Counting it as a failure would take the VIP from a working service.
type InconclusiveError struct {
	Reason error
	// FullPort is the port of a server that has no free connection slot, or 0.
	FullPort uint16
	// OnlySlow is set if the server has not reported that it is full, but has kept a query waiting.
	OnlySlow bool
	// HidesRole is set if the check selects servers that accept writes. Another server may be promoted meanwhile.
	HidesRole bool
	// Rejected is set if the database has rejected the login, and TimedOut if it has not responded.
	Rejected, TimedOut bool
	// Serves is set if the database itself has passed, and only its Patroni could not confirm the role.
	Serves bool
	// Unit is set if systemd has not responded.
	Unit spec.UnitEvidence
}

// Error returns the reason.
func (e InconclusiveError) Error() string { return e.Reason.Error() }

// Is makes the error match spec.ErrInconclusive.
func (InconclusiveError) Is(target error) bool { return target == spec.ErrInconclusive }

// asInconclusive returns nil unless the error is inconclusive.
func asInconclusive(err error) *InconclusiveError {
	if e, is := errors.AsType[InconclusiveError](err); is {
		return &e
	}
	return nil
}

// StandbyError is the result of a working database in another role.
type StandbyError struct{ Reason error }

// Error returns the reason.
func (e StandbyError) Error() string { return e.Reason.Error() }

// isStandby reports whether a result is a StandbyError.
func isStandby(err error) bool {
	_, is := errors.AsType[StandbyError](err)
	return is
}

// StoppedError is the result of a database that is known to take no clients, unlike one that does not respond.
type StoppedError struct {
	Reason error
	// NoQuorum is set if a Galera node has given up waiting for the majority of its cluster.
	NoQuorum bool
}

// Error returns the reason.
func (e StoppedError) Error() string { return e.Reason.Error() }

// Unwrap returns the reason.
func (e StoppedError) Unwrap() error { return e.Reason }

// isStopped reports whether a result is a StoppedError.
func isStopped(err error) bool {
	_, is := errors.AsType[StoppedError](err)
	return is
}

// lacksQuorum reports whether a result is that of a Galera node without a quorum.
func lacksQuorum(err error) bool {
	stopped, _ := errors.AsType[StoppedError](err)
	return stopped.NoQuorum
}

// downError is the result of a service that does not run. Unlike a StoppedError, it proves nothing about a database's role.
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

// misleadingError is a failure that a mistake in the check causes as readily as a broken server: a page that has moved, has been
// edited or needs a login, or a rejected certificate.
type misleadingError struct{ error }

// mayMislead reports whether a server that fails in this way has responded, and may well serve its clients.
func mayMislead(err error) bool {
	_, is := errors.AsType[misleadingError](err)
	return is
}

// isTimeout reports whether a round has failed only for lack of a timely response.
func isTimeout(err error) bool {
	_, is := errors.AsType[TimeoutError](err)
	return is
}
