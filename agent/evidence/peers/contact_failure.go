package peers

import (
	"context"
	"errors"
	"net"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// readerError is a failure to query another director whose cause is on this one.
type readerError struct{ cause error }

func (e readerError) Error() string { return spec.ReaderAtFault + e.cause.Error() }

func (e readerError) Unwrap() error { return e.cause }

// contactFailure classifies the error of a query.
func contactFailure(err error) spec.ContactFailure {
	_, isLocal := errors.AsType[readerError](err)
	network, isNetwork := errors.AsType[net.Error](err)
	timedOut := errors.Is(err, context.DeadlineExceeded) || isNetwork && network.Timeout()

	switch {
	case isLocal:
		return spec.ContactReader
	case errors.Is(err, syscall.ECONNREFUSED):
		return spec.ContactRefused
	case timedOut, errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return spec.ContactSilent
	}
	return spec.ContactOther
}
