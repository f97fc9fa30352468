// Package reloadsocket requests a reload from a running process and returns the result, which a signal cannot do.
// It does not know what a reload does.
package reloadsocket

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/control/pidsocket"
)

const (
	socket pidsocket.Name = "reload"

	// timeout bounds the wait for a result, and its delivery.
	timeout = 30 * time.Second
)

// ErrNotListening means that the process has not received the request.
var ErrNotListening = errors.New("it does not accept reload requests")

// Result is the outcome of a reload.
type Result struct {
	// Pending are the changed settings that a reload cannot apply.
	Pending []string `json:"pending,omitempty"`
	Error   string   `json:"error,omitempty"`
}

// Serve calls reload for each connection from root or this process's user, until stop is called.
func Serve(reload func() Result) (stop func(), err error) {
	return socket.Serve(func(conn *net.UnixConn) {
		var result Result
		if err := pidsocket.Authorize(conn); err != nil {
			result.Error = err.Error()
		} else {
			result = reload()
		}

		_ = conn.SetDeadline(time.Now().Add(timeout))
		_ = json.MarshalWrite(conn, result) // the client reports a missing result
	})
}

// Request has a process reload, and waits for the result.
func Request(ctx context.Context, pid int) (result Result, err error) {
	conn, err := socket.Dial(pid)
	if err != nil {
		return result, fmt.Errorf("process %d: %w: %w", pid, ErrNotListening, err)
	}
	defer func() { _ = conn.Close() }()

	_ = conn.SetDeadline(time.Now().Add(timeout))
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()

	if err := json.UnmarshalRead(conn, &result); err != nil {
		return result, fmt.Errorf("process %d returned no result: %w: see its log", pid, err)
	}
	return result, nil
}
