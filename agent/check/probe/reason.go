package probe

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// TimeoutError is the cause of a context whose timeout has passed.
type TimeoutError struct{ After time.Duration }

// Error names the timeout.
func (e TimeoutError) Error() string { return spec.ReasonNoResponse + e.After.String() }

// WithTimeout returns the context for a round.
func WithTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, d, TimeoutError{After: d})
}

// networkReason turns an error of a connection into a reason for the user. Go's errors also contain addresses, which
// the user knows.
func networkReason(ctx context.Context, err error) error {
	if setup, ok := errors.AsType[setupError](err); ok {
		return setup
	}
	if local, ok := errors.AsType[localError](err); ok {
		return local
	}

	var errno syscall.Errno
	switch {
	case errors.As(err, &errno):
		return errno // "connection refused"
	case IsExpired(err):
		// The connection's deadline is the context's, but may be noticed before it.
		if _, ok := ctx.Deadline(); ok {
			<-ctx.Done()
			return context.Cause(ctx)
		}
		return err
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, io.EOF):
		return errors.New("the connection was closed without a response")
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("the connection was closed in the middle of the response")
	}
	return errors.New(oneLine(err.Error()))
}

// IsExpired reports whether an error is that of a deadline.
func IsExpired(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
}

// oneLine turns untrusted text into one line of limited length.
func oneLine(text string) string { return spec.OneLine(text) }

// joinErrors returns all errors in one line, or nil if there are none. The result is local or inconclusive only if all
// errors are: one probe that really failed is conclusive. It is a StandbyError, a StoppedError or a downError if any is.
func joinErrors(results []error) error {
	var failed []string
	var inconclusive InconclusiveError
	allLocal, allMayMislead, anyConclusive := true, true, false
	for _, err := range results {
		if err == nil {
			continue
		}

		failed = append(failed, err.Error())
		allLocal = allLocal && IsLocal(err)
		allMayMislead = allMayMislead && (mayMislead(err) || isTimeout(err))
		anyConclusive = anyConclusive || isConclusive(err)
		if e := asInconclusive(err); e != nil {
			inconclusive.FullPort = cmp.Or(inconclusive.FullPort, e.FullPort)
			inconclusive.OnlySlow = inconclusive.OnlySlow || e.OnlySlow
			inconclusive.Rejected = inconclusive.Rejected || e.Rejected
			inconclusive.TimedOut = inconclusive.TimedOut || e.TimedOut
			inconclusive.HidesRole = inconclusive.HidesRole || e.HidesRole
		}
	}
	if failed == nil {
		return nil
	}

	joined := errors.New(strings.Join(failed, "; "))
	switch {
	case allLocal:
		return localError{joined}
	case !anyConclusive:
		inconclusive.Reason = joined
		return inconclusive
	case slices.ContainsFunc(results, isStandby):
		return StandbyError{Reason: joined}
	case slices.ContainsFunc(results, isStopped):
		return StoppedError{Reason: joined}
	case slices.ContainsFunc(results, isDown):
		return downError{joined}
	case allMayMislead:
		return misleadingError{joined}
	}
	return joined
}

// isConclusive reports whether a failure is known to be that of the server.
func isConclusive(failure error) bool { return !IsLocal(failure) && asInconclusive(failure) == nil }
