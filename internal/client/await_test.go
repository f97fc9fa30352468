package client

import (
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestAwaitReportsTheFurthestPhase(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		byMinute := []error{&net.DNSError{IsNotFound: true}, syscall.EHOSTUNREACH, syscall.ECONNREFUSED, syscall.EHOSTUNREACH}
		c := dialed(t, Config{Endpoint: "https://d1.invalid", Dial: func(context.Context, string, string) (net.Conn, error) {
			return nil, &net.OpError{Op: "dial", Err: byMinute[time.Since(began)/time.Minute]}
		}})
		const limit = 200 * time.Second
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		var seen []Phase
		phase, err := c.Await(ctx, func(s Phase) { seen = append(seen, s) })
		if phase != PhaseHostUp || !errors.Is(err, syscall.ECONNREFUSED) || time.Since(began) != limit ||
			!slices.Equal(seen, []Phase{PhaseUnresolved, PhaseSilent, PhaseHostUp}) {
			t.Errorf("after %s: %q, %v; progress: %q", time.Since(began), phase, err, seen)
		}
	})
}

func TestAwaitDoesNotRetryARejectedToken(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err := newClient(t, respondWith(http.StatusUnauthorized, problemJSON, "{}")).Await(ctx, func(Phase) {})
	if !IsStatus(err, http.StatusUnauthorized) || ctx.Err() != nil {
		t.Errorf("%v, %v", err, ctx.Err())
	}
}
