package daemon

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
)

// controlFile is the socket in the state directory on which a running agent accepts commands. Only root and the agent's
// user can open the directory.
const controlFile = "control.sock"

// upgradeCommand is the only request.
const upgradeCommand = "upgrade\n"

// controlTimeout bounds the wait for the request on a connection.
const controlTimeout = 5 * time.Second

// Upgraded is the result of an upgrade.
type Upgraded struct {
	// PID is that of the new agent.
	PID     int    `json:"pid,omitempty"`
	Version string `json:"version,omitempty"`
	// Error is why the upgrade failed; the old agent keeps running.
	Error string `json:"error,omitempty"`
}

// openControl opens the socket. The agent works without it, too, and can then be upgraded with SIGUSR2.
func (u *upgrader) openControl() {
	if u.sys.Config.Dataplane == config.DataplaneMemory {
		return
	}

	l, err := u.sys.Listeners.Sockets.Open("control", "unix://"+filepath.Join(u.sys.Config.StateDir, controlFile))
	if err != nil {
		u.sys.Log.Warn("lvs-agent upgrade will not find this agent; send SIGUSR2 to upgrade it", "error", err)
		return
	}
	u.control = l.(*net.UnixListener)
}

// listenForCommands serves the control socket until the context is done.
func (u *upgrader) listenForCommands(ctx context.Context) {
	if u.control == nil {
		return
	}

	stop := context.AfterFunc(ctx, func() { _ = u.control.SetDeadline(time.Unix(1, 0)) })
	defer stop()

	var handlers sync.WaitGroup
	defer handlers.Wait()
	for {
		conn, err := u.control.Accept()
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			u.sys.Log.Warn("the control socket no longer accepts commands", "error", err)
			return
		}

		handlers.Go(func() { u.serveCommand(ctx, conn) })
	}
}

// serveCommand responds to the one request of a connection, and closes it.
func (u *upgrader) serveCommand(ctx context.Context, conn net.Conn) {
	defer func() { _ = conn.Close() }()

	_ = conn.SetReadDeadline(time.Now().Add(controlTimeout))
	command, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil || command != upgradeCommand {
		return
	}

	result, err := u.upgrade(ctx)
	if err != nil {
		result = Upgraded{Error: err.Error()}
	}
	_ = json.NewEncoder(conn).Encode(result) // the client may have disconnected
}

// AskToUpgrade requests an upgrade of the running agent with this configuration, and returns the result.
func AskToUpgrade(ctx context.Context, c config.Config) (Upgraded, error) {
	if c.Dataplane == config.DataplaneMemory {
		return Upgraded{}, errNothingToHandOver
	}

	path := filepath.Join(c.StateDir, controlFile)
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "unix", path)
	if err != nil {
		return Upgraded{}, fmt.Errorf("connect to the running agent: %w: is one running, and are you root or its user?", err)
	}
	defer func() { _ = conn.Close() }()

	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()

	var result Upgraded
	_, err = conn.Write([]byte(upgradeCommand))
	if err == nil {
		err = json.NewDecoder(conn).Decode(&result)
	}

	switch {
	case ctx.Err() != nil:
		return result, context.Cause(ctx)
	case err != nil:
		return result, fmt.Errorf("the running agent closed the connection without a response (%w): see its log", err)
	case result.Error != "":
		return result, errors.New(result.Error)
	}
	return result, nil
}
