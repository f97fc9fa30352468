package client

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"syscall"
	"time"
)

// Phase is a director's startup progress, as seen by a client.
type Phase int

// The phases, in the order in which a new host passes them.
const (
	PhaseUnresolved Phase = iota
	PhaseSilent
	PhaseHostUp
	PhaseListening
	PhaseReady
)

func (s Phase) String() string {
	return [...]string{
		PhaseUnresolved: "its host name does not resolve",
		PhaseSilent:     "its host does not respond",
		PhaseHostUp:     "its host is up, but lvs-agent is not listening",
		PhaseListening:  "its API port is open, but requests fail",
		PhaseReady:      "lvs-agent responds",
	}[s]
}

func phaseOf(err error) Phase {
	switch {
	case err == nil:
		return PhaseReady
	case errors.As(err, new(*net.DNSError)):
		return PhaseUnresolved
	case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, fs.ErrNotExist):
		return PhaseHostUp
	case isConnectError(err), errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return PhaseSilent
	}
	return PhaseListening
}

// isConnectError reports whether no connection to the director or its proxy could be opened.
func isConnectError(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	if !ok {
		return false
	}
	return op.Op == "dial" || op.Op == "proxyconnect"
}

// MayBeStarting reports whether an error can go away once the director has booted. Rejected credentials cannot.
func MayBeStarting(err error) bool {
	if IsUnreachable(err) && !isTLS(err) {
		return true
	}
	return IsStatus(err, http.StatusBadGateway) ||
		IsStatus(err, http.StatusServiceUnavailable) ||
		IsStatus(err, http.StatusGatewayTimeout)
}

const awaitInterval = 500 * time.Millisecond

// Await polls until the agent responds, fails permanently, or the context is done. It calls progress for each new phase, and
// returns the furthest phase with its error.
func (c *Client) Await(ctx context.Context, progress func(Phase)) (furthest Phase, failure error) {
	for {
		_, err := c.Snapshot(ctx)

		// An interrupted attempt shows nothing about the director, so an earlier failure is the better report.
		interrupted := err != nil && ctx.Err() != nil
		if interrupted && failure != nil {
			return furthest, failure
		}

		phase := phaseOf(err)
		if failure == nil || phase > furthest {
			progress(phase)
		}
		if phase >= furthest {
			furthest, failure = phase, err
		}
		if !MayBeStarting(err) {
			return phase, err
		}

		select {
		case <-time.After(awaitInterval):
		case <-ctx.Done():
			return furthest, failure
		}
	}
}
