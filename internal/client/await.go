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

// Stage is a director's startup progress, as seen by a client.
type Stage int

// The stages, in the order in which a new host passes them.
const (
	StageUnresolved Stage = iota
	StageSilent
	StageHostUp
	StageListening
	StageReady
)

func (s Stage) String() string {
	return [...]string{
		StageUnresolved: "its host name does not resolve",
		StageSilent:     "its host does not respond",
		StageHostUp:     "its host is up, but lvs-agent is not listening",
		StageListening:  "its API port is open, but requests fail",
		StageReady:      "lvs-agent responds",
	}[s]
}

func stageOf(err error) Stage {
	op, isNetwork := errors.AsType[*net.OpError](err)
	switch {
	case err == nil:
		return StageReady
	case errors.As(err, new(*net.DNSError)):
		return StageUnresolved
	case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, fs.ErrNotExist):
		return StageHostUp
	case isNetwork && (op.Op == "dial" || op.Op == "proxyconnect"), errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return StageSilent
	}
	return StageListening
}

// MayBeStarting reports whether an error can go away once the director has booted. Rejected credentials cannot.
func MayBeStarting(err error) bool {
	return IsUnreachable(err) && !isTLS(err) ||
		IsStatus(err, http.StatusBadGateway) || IsStatus(err, http.StatusServiceUnavailable) || IsStatus(err, http.StatusGatewayTimeout)
}

const awaitInterval = 500 * time.Millisecond

// Await polls until the agent responds, fails permanently, or the context is done. It calls progress for each new stage, and
// returns the furthest stage with its error.
func (c *Client) Await(ctx context.Context, progress func(Stage)) (furthest Stage, failure error) {
	for {
		_, err := c.Snapshot(ctx)
		if err != nil && failure != nil && ctx.Err() != nil {
			return furthest, failure // an interrupted attempt is no evidence
		}
		stage := stageOf(err)
		if failure == nil || stage > furthest {
			progress(stage)
		}
		if stage >= furthest {
			furthest, failure = stage, err
		}
		if !MayBeStarting(err) {
			return stage, err
		}
		select {
		case <-time.After(awaitInterval):
		case <-ctx.Done():
			return furthest, failure
		}
	}
}
