package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

// MemoryAgent is an agent with its data plane in memory.
type MemoryAgent struct {
	// Socket is the path of the API socket.
	Socket string

	cmd *exec.Cmd
	log *os.File
}

// StartMemoryAgent starts an agent in its own directory, and waits until it responds.
func StartMemoryAgent(ctx context.Context, program, dir string) (*MemoryAgent, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	a := &MemoryAgent{Socket: filepath.Join(dir, "agent")}
	file := filepath.Join(dir, "agent.hcl")
	text := fmt.Sprintf("listen = %q\nname = %q\ndataplane = \"memory\"\n", "unix://"+a.Socket, filepath.Base(dir))
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return nil, err
	}
	var err error
	if a.log, err = os.Create(filepath.Join(dir, "log")); err != nil {
		return nil, err
	}
	a.cmd = exec.CommandContext(ctx, program, "run", "--config", file)
	a.cmd.Stdout, a.cmd.Stderr = a.log, a.log
	a.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := a.cmd.Start(); err != nil {
		return nil, errors.Join(err, a.log.Close())
	}
	return a, a.waitUntilReady(ctx)
}

// waitUntilReady waits until the agent listens.
func (a *MemoryAgent) waitUntilReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, 30*time.Second, errors.New("it does not listen"))
	defer cancel()
	var dialer net.Dialer
	for {
		c, err := dialer.DialContext(ctx, "unix", a.Socket)
		if err == nil {
			return c.Close()
		}
		select {
		case <-ctx.Done():
			output, _ := os.ReadFile(a.log.Name())
			return fmt.Errorf("%w; it said:\n%s", context.Cause(ctx), output)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// Usage returns what the agent has used so far.
func (a *MemoryAgent) Usage() Usage { return UsageOf(a.cmd.Process.Pid) }

// Stop stops the agent.
func (a *MemoryAgent) Stop() error {
	err := a.cmd.Process.Signal(syscall.SIGTERM)
	_ = a.cmd.Wait() // it was signaled, so ignore the exit status
	return errors.Join(err, a.log.Close())
}
