package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Keepalived is a keepalived on a host, as a peer or for comparison.
type Keepalived struct {
	cmd   *exec.Cmd
	dir   string
	log   LogBuffer
	ended chan struct{}
	err   error // how it ended; read after ended
}

// StartKeepalived starts Debian's keepalived on the host with that configuration. Further arguments
// are keepalived's own, such as --vrrp (its VRRP alone, which a kernel without IPVS wants). It runs
// until Stop, Kill or the end of the context.
func (h *Host) StartKeepalived(ctx context.Context, config string, args ...string) (*Keepalived, error) {
	return h.StartKeepalivedWith(ctx, nil, config, args...)
}

// StartKeepalivedWith is StartKeepalived through a wrapper command, such as nsenter.
func (h *Host) StartKeepalivedWith(ctx context.Context, wrapper []string, config string, args ...string) (*Keepalived, error) {
	dir, err := os.MkdirTemp(h.network.Dir(), h.name+"-keepalived-")
	if err != nil {
		return nil, fmt.Errorf("start keepalived on %s: %w", h.name, err)
	}
	k := &Keepalived{dir: dir, ended: make(chan struct{})}
	if err := k.start(ctx, h, wrapper, config, args); err != nil {
		return nil, errors.Join(fmt.Errorf("start keepalived on %s: %w", h.name, err), os.RemoveAll(dir))
	}
	return k, nil
}

func (k *Keepalived) start(ctx context.Context, h *Host, wrapper []string, config string, args []string) error {
	file := filepath.Join(k.dir, "keepalived.conf")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		return err
	}
	// In the foreground, with its log on standard error and pid files of its own: with the default ones only one could
	// run on this machine, whatever its namespace.
	argv := []string{"keepalived", "--dont-fork", "--log-console", "--log-detail",
		"--use-file", file,
		"--pid", filepath.Join(k.dir, "keepalived.pid"),
		"--vrrp_pid", filepath.Join(k.dir, "vrrp.pid"),
		"--checkers_pid", filepath.Join(k.dir, "checkers.pid")}
	k.cmd = h.Command(ctx, slices.Concat(wrapper, argv, args)...)
	k.cmd.Stdout, k.cmd.Stderr = &k.log, &k.log
	if err := k.cmd.Start(); err != nil {
		return err
	}
	go func() {
		k.err = k.cmd.Wait()
		if errors.Is(k.err, exec.ErrWaitDelay) {
			// keepalived exited cleanly but left a stuck child behind. Kill it, as systemd would.
			if k.err = k.cmd.Cancel(); errors.Is(k.err, syscall.ESRCH) {
				k.err = nil
			}
		}
		_ = os.RemoveAll(k.dir) // these files are of no more use
		close(k.ended)
	}()
	return nil
}

// Stop ends keepalived as an operator does (SIGTERM), and returns when it has ended. It removes its addresses and tells
// its peers.
func (k *Keepalived) Stop() error {
	if err := k.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("stop keepalived: %w", err)
	}
	<-k.ended
	if k.err != nil {
		return fmt.Errorf("stop keepalived: %w", k.err)
	}
	return nil
}

// Kill ends all its processes at once (SIGKILL), as a crash would. Its addresses and its IPVS table
// stay in the kernel.
func (k *Keepalived) Kill() error {
	// The whole group, because a surviving child would notice the end of its parent and clean up.
	if err := syscall.Kill(-k.cmd.Process.Pid, syscall.SIGKILL); err != nil {
		return fmt.Errorf("kill keepalived: %w", err)
	}
	<-k.ended
	return nil
}

// PID returns its first process, which leads the process group of all.
func (k *Keepalived) PID() int { return k.cmd.Process.Pid }

// Log returns what it has logged.
func (k *Keepalived) Log() string { return k.log.String() }

// WaitForLog returns when a line of its log contains the text. The error has the log: keepalived has
// ended, or the context has.
func (k *Keepalived) WaitForLog(ctx context.Context, text string) error {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for !strings.Contains(k.Log(), text) {
		select {
		case <-tick.C:
		case <-k.ended:
			if !strings.Contains(k.Log(), text) {
				return errors.Join(fmt.Errorf("keepalived ended without logging %q:\n%s", text, k.Log()), k.err)
			}
		case <-ctx.Done():
			return fmt.Errorf("keepalived has not logged %q: %w:\n%s", text, context.Cause(ctx), k.Log())
		}
	}
	return nil
}
