package check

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

// timeoutError is the cause of a context whose timeout has passed.
type timeoutError struct{ after time.Duration }

// Error names the timeout.
func (e timeoutError) Error() string { return spec.ReasonNoResponse + e.after.String() }

// withTimeout returns the context for a round.
func withTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, d, timeoutError{after: d})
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
	case expired(err):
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

// expired reports whether an error is that of a deadline.
func expired(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
}

// oneLine turns untrusted text into one line of limited length.
func oneLine(text string) string { return spec.OneLine(text) }

// joinErrors returns all errors in one line, or nil if there are none. The result is local or inconclusive only if all
// errors are: one probe that really failed is conclusive. It is a standbyError, a stoppedError or a downError if any is.
func joinErrors(results []error) error {
	var failed []string
	var inconclusive inconclusiveError
	allLocal, anyConclusive := true, false
	for _, err := range results {
		if err == nil {
			continue
		}

		failed = append(failed, err.Error())
		allLocal = allLocal && isLocal(err)
		anyConclusive = anyConclusive || isConclusive(err)
		if e := asInconclusive(err); e != nil {
			inconclusive.fullPort = cmp.Or(inconclusive.fullPort, e.fullPort)
			inconclusive.onlySlow = inconclusive.onlySlow || e.onlySlow
			inconclusive.rejected = inconclusive.rejected || e.rejected
			inconclusive.timedOut = inconclusive.timedOut || e.timedOut
			inconclusive.hidesRole = inconclusive.hidesRole || e.hidesRole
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
		inconclusive.reason = joined
		return inconclusive
	case slices.ContainsFunc(results, isStandby):
		return standbyError{reason: joined}
	case slices.ContainsFunc(results, isStopped):
		return stoppedError{reason: joined}
	case slices.ContainsFunc(results, isDown):
		return downError{joined}
	}
	return joined
}

// isConclusive reports whether a failure is known to be that of the server.
func isConclusive(failure error) bool { return !isLocal(failure) && asInconclusive(failure) == nil }
