// Package wait is how the provider waits. Terraform shows only "Still modifying...", so every wait logs what it waits for, on
// which directors and for how long at most. The package depends on no other package of the provider.
package wait

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-log/tflog"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// For describes a wait.
type For struct {
	// What completes "waiting for", such as "the connections of web to close".
	What string
	// Directors is empty if the wait is for Terraform.
	Directors []string
	// Limit ends the wait, unless the context does so first. Without one, only the context's deadline applies.
	Limit time.Duration
	// Poll is the pause between two checks.
	Poll time.Duration
}

// TimeoutError is a wait that has reached its limit, or whose context has ended.
type TimeoutError struct {
	For
	Waited time.Duration
	// Cause is the context's error, or nil.
	Cause error
}

func (e *TimeoutError) Error() string {
	if errors.Is(e.Cause, context.Canceled) {
		return fmt.Sprintf("interrupted after %s of waiting for %s", round(e.Waited), e.subject())
	}
	return fmt.Sprintf("timed out after %s of waiting for %s", round(e.Waited), e.subject())
}

func (e *TimeoutError) Unwrap() error { return e.Cause }

// IsTimeout reports whether a wait has given up, as opposed to failing with the error of its check.
func IsTimeout(err error) bool {
	_, is := errors.AsType[*TimeoutError](err)
	return is
}

// Until calls done until that returns true or an error. It makes a last call at the limit, and then returns a TimeoutError.
// A wait that is over at the first call logs nothing.
func (w For) Until(ctx context.Context, done func() (bool, error)) error {
	began := time.Now()
	err := w.UntilWith(ctx, done, func() bool {
		if w.Limit == 0 {
			return goroutine.Sleep(ctx, w.Poll)
		}

		left := w.Limit - time.Since(began)
		return left > 0 && goroutine.Sleep(ctx, min(w.Poll, left))
	})

	// Terraform merges equal diagnostics, so the error has the limit without the duration of the last call.
	if timeout, is := errors.AsType[*TimeoutError](err); is && w.Limit > 0 {
		timeout.Waited = min(timeout.Waited, w.Limit)
	}
	return err
}

// UntilWith is Until for a wait without a fixed rhythm. pause blocks until the next call of done is due, and returns false to
// give up. It replaces Poll, and has to enforce the limit.
func (w For) UntilWith(ctx context.Context, done func() (bool, error), pause func() bool) (err error) {
	began := time.Now()
	isDone, err := done()
	if isDone || err != nil {
		return err
	}

	end := w.begin(ctx, began)
	defer func() { end(err) }()

	for !isDone && err == nil {
		if !pause() {
			return &TimeoutError{For: w, Waited: time.Since(began), Cause: ctx.Err()}
		}
		isDone, err = done()
	}
	return err
}

// Sleep waits for the whole limit, and reports whether the context has lasted.
func (w For) Sleep(ctx context.Context) bool {
	if w.Limit > 0 {
		end := w.Begin(ctx)
		goroutine.Sleep(ctx, w.Limit)
		end(ctx.Err())
	}
	return ctx.Err() == nil
}

// Begin logs a wait that another package performs. end logs its result.
func (w For) Begin(ctx context.Context) (end func(error)) { return w.begin(ctx, time.Now()) }

// begin logs at the level info even if the wait gives up. That is the usual end of some waits, and the others report it.
func (w For) begin(ctx context.Context, began time.Time) (end func(error)) {
	limit := w.Limit
	if deadline, has := ctx.Deadline(); has && (limit == 0 || deadline.Sub(began) < limit) {
		limit = deadline.Sub(began)
	}

	if limit > 0 {
		tflog.Info(ctx, fmt.Sprintf("waiting up to %s for %s", round(limit), w.subject()))
	} else {
		tflog.Info(ctx, "waiting for "+w.subject())
	}

	return func(err error) {
		result := "finished"
		if err != nil {
			result = "stopped"
		}
		tflog.Info(ctx, fmt.Sprintf("%s waiting for %s after %s", result, w.subject(), round(time.Since(began))))
	}
}

func (w For) subject() string {
	if len(w.Directors) == 0 {
		return w.What
	}
	return w.What + " on " + strings.Join(w.Directors, ", ")
}

// round keeps about as many digits as a reader needs.
func round(d time.Duration) time.Duration {
	switch {
	case d < time.Second:
		return d.Round(10 * time.Millisecond)
	case d < 10*time.Second:
		return d.Round(100 * time.Millisecond)
	}
	return d.Round(time.Second)
}
