// Package wait is how the provider waits for a director. Terraform shows only "Still modifying...", so every wait logs its reason.
// The package depends on no other package of the provider.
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
	What      string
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
	return fmt.Sprintf("stopped waiting for %s after %s", e.subject(), e.Waited.Round(100*time.Millisecond))
}

func (e *TimeoutError) Unwrap() error { return e.Cause }

// Until calls done until that returns true or an error. It makes a last call after the limit, and then returns a TimeoutError.
// A wait that is over at the first call logs nothing.
func (w For) Until(ctx context.Context, done func() (bool, error)) error {
	began := time.Now()
	for isFirst := true; ; isFirst = false {
		if isDone, err := done(); isDone || err != nil {
			if !isFirst && err == nil {
				tflog.Info(ctx, fmt.Sprintf("finished waiting for %s after %s", w.subject(), time.Since(began).Round(100*time.Millisecond)))
			}
			return err
		}

		if isFirst {
			w.Log(ctx)
		}
		if isOver := w.Limit > 0 && time.Since(began) >= w.Limit; isOver || !goroutine.Sleep(ctx, w.Poll) {
			timeout := &TimeoutError{For: w, Waited: time.Since(began), Cause: ctx.Err()}
			tflog.Warn(ctx, timeout.Error())
			return timeout
		}
	}
}

// IsTimeout reports whether Until has given up, as opposed to failing with the error of its check.
func IsTimeout(err error) bool {
	_, is := errors.AsType[*TimeoutError](err)
	return is
}

// Sleep waits for the whole limit, and reports whether the context has lasted.
func (w For) Sleep(ctx context.Context) bool {
	w.Log(ctx)
	return goroutine.Sleep(ctx, w.Limit)
}

// Log announces the wait. Until and Sleep call it.
func (w For) Log(ctx context.Context) {
	limit := w.Limit
	if deadline, has := ctx.Deadline(); has && (limit == 0 || time.Until(deadline) < limit) {
		limit = time.Until(deadline).Round(time.Second)
	}

	if limit > 0 {
		tflog.Info(ctx, fmt.Sprintf("waiting up to %s for %s", limit, w.subject()))
	} else {
		tflog.Info(ctx, "waiting for "+w.subject())
	}
}

func (w For) subject() string {
	if len(w.Directors) == 0 {
		return w.What
	}
	return w.What + " on " + strings.Join(w.Directors, ", ")
}
