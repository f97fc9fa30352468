// Package evacuation has a running process prepare for a shutdown of its host, and relays the progress. It does not know
// what an evacuation does.
//
// The request is one JSON object, and closing the connection cancels it. The response is a stream of JSON messages.
package evacuation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/control/pidsocket"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

const (
	socket pidsocket.Name = "evacuate"

	// heartbeatInterval lets a client distinguish a long evacuation from a frozen process.
	heartbeatInterval = 250 * time.Millisecond
	// requestTimeout keeps a silent client from delaying the evacuation.
	requestTimeout = time.Second
)

// Shutdown describes the shutdown of the host.
type Shutdown struct {
	Reboot bool `json:"reboot"`
}

// message is a heartbeat if it is empty. The two ends may be of different versions.
type message struct {
	Progress string `json:"progress,omitempty"`
	Error    string `json:"error,omitempty"`
	Done     bool   `json:"done,omitempty"`
}

// Agent carries out an evacuation.
type Agent interface {
	// Evacuate may call report concurrently.
	Evacuate(ctx context.Context, report func(line string)) error
	// EvacuateForReboot is Evacuate for a host that will return.
	EvacuateForReboot(ctx context.Context, report func(line string)) error
	// Alive returns unless the agent hangs.
	Alive()
}

// Serve accepts requests from root or this process's user, until stop is called.
func Serve(ctx context.Context, a Agent) (stop func(), err error) {
	return socket.Serve(func(conn *net.UnixConn) {
		result := message{Done: true}
		if err := evacuate(ctx, a, conn); err != nil {
			result = message{Error: err.Error()}
		}
		_ = send(conn, result) // the client may have given up
	})
}

func evacuate(ctx context.Context, a Agent, conn *net.UnixConn) error {
	if err := pidsocket.Authorize(conn); err != nil {
		return err
	}
	// A process that was frozen finds requests whose clients have given up.
	if err := send(conn, message{}); err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	report := func(line string) {
		if send(conn, message{Progress: line}) != nil {
			cancel()
		}
	}

	go func() {
		for goroutine.Sleep(ctx, heartbeatInterval) {
			a.Alive()
			report("")
		}
	}()

	if readRequest(conn).Reboot {
		return a.EvacuateForReboot(ctx, report)
	}
	return a.Evacuate(ctx, report)
}

// readRequest assumes a poweroff if the client sends nothing.
func readRequest(conn net.Conn) (s Shutdown) {
	_ = conn.SetReadDeadline(time.Now().Add(requestTimeout))
	_ = json.NewDecoder(conn).Decode(&s)
	return s
}

// send writes only once, so concurrent messages do not interleave.
func send(conn net.Conn, m message) error { return json.NewEncoder(conn).Encode(m) }

// Request has a process evacuate. It returns when that is done, or when the process has sent nothing for maxSilence.
func Request(ctx context.Context, pid int, s Shutdown, maxSilence time.Duration, report func(line string)) error {
	conn, err := socket.Dial(pid)
	if err != nil {
		return fmt.Errorf("process %d does not accept the request: %w", pid, err)
	}
	defer func() { _ = conn.Close() }()

	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()

	_ = json.NewEncoder(conn).Encode(s) // the process may have responded and closed already

	for messages := json.NewDecoder(conn); ; {
		var m message
		_ = conn.SetReadDeadline(time.Now().Add(maxSilence))
		err := messages.Decode(&m)

		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, os.ErrDeadlineExceeded):
			return fmt.Errorf("process %d has not responded for %s", pid, maxSilence)
		case err != nil:
			return fmt.Errorf("process %d returned no result: %w: see its log", pid, err)
		case m.Error != "":
			return errors.New(m.Error)
		case m.Done:
			return nil
		case m.Progress != "":
			report(m.Progress)
		}
	}
}
