package agent

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// controlFile is the socket in the state folder on which a running agent takes commands. Only root and the agent's user
// can open the folder.
const controlFile = "control.sock"

// askToUpgrade is the only request.
const askToUpgrade = "upgrade\n"

// controlTimeout bounds the wait for the request on a connection.
const controlTimeout = 5 * time.Second

// Upgraded is the result of an upgrade.
type Upgraded struct {
	// PID is that of the new agent, or 0 if that is not known.
	PID     int    `json:"pid,omitempty"`
	Version string `json:"version,omitempty"`
	// Final says that the new process stays. Agents of the first release leave it out: the process that takes over from
	// one hands over once more (handOverAgain).
	Final bool `json:"final,omitempty"`
	// Error is why the upgrade failed; the old agent goes on.
	Error string `json:"error,omitempty"`
}

// openControl opens the socket. The agent works without it, too, and can then be upgraded with SIGUSR2.
func (a *Agent) openControl() {
	if a.sys.Config.Dataplane == config.DataplaneMemory {
		return
	}
	l, err := a.sys.Listeners.Sockets.Open("control", "unix://"+filepath.Join(a.sys.Config.StateDir, controlFile))
	if err != nil {
		a.sys.Log.Warn("lvs-agent upgrade will not find this agent; send SIGUSR2 to upgrade it", "error", err)
		return
	}
	a.control = l.(*net.UnixListener)
}

// listenForCommands answers on the socket until the context ends.
func (a *Agent) listenForCommands(ctx context.Context) {
	if a.control == nil {
		return
	}
	stop := context.AfterFunc(ctx, func() { _ = a.control.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	var answering sync.WaitGroup
	defer answering.Wait()
	for {
		conn, err := a.control.Accept()
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			a.sys.Log.Warn("the control socket no longer accepts commands", "error", err)
			return
		}
		answering.Go(func() {
			defer func() { _ = conn.Close() }()
			_ = conn.SetReadDeadline(time.Now().Add(controlTimeout))
			if asked, err := bufio.NewReader(conn).ReadString('\n'); err != nil || asked != askToUpgrade {
				return
			}
			came, err := a.Upgrade(ctx)
			if err != nil {
				came = Upgraded{Error: err.Error()}
			}
			_ = json.NewEncoder(conn).Encode(came) // who asked may be gone
		})
	}
}

// AskToUpgrade has the agent that runs with a configuration upgraded, and returns the result.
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
	var came Upgraded
	_, err = conn.Write([]byte(askToUpgrade))
	if err == nil {
		err = json.NewDecoder(conn).Decode(&came)
	}
	switch {
	case ctx.Err() != nil:
		return came, context.Cause(ctx)
	case err != nil:
		return came, fmt.Errorf("the running agent closed the connection without a response (%w): see its log", err)
	case came.Error != "":
		return came, errors.New(came.Error)
	case !came.Final:
		return came, awaitFinal(ctx, &came)
	}
	return came, nil
}

// finalTimeout is longer than all attempts of handOverAgain take.
const finalTimeout = time.Minute

// awaitFinal returns when the process that took over has handed over once more. The PID of the last one is not known.
func awaitFinal(ctx context.Context, came *Upgraded) error {
	for deadline := time.Now().Add(finalTimeout); !errors.Is(syscall.Kill(came.PID, 0), syscall.ESRCH); {
		if time.Now().After(deadline) {
			return fmt.Errorf("lvs-agent %s has taken over as process %d, but systemctl stop would kill it and leave its addresses behind: run lvs-agent upgrade again", came.Version, came.PID)
		}
		if !goroutine.Sleep(ctx, 50*time.Millisecond) {
			return context.Cause(ctx)
		}
	}
	came.PID = 0
	return nil
}
