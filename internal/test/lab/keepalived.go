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
	err   error // exit error; valid after the process has exited
}

// StartKeepalived starts Debian's keepalived on the host. args are passed to keepalived, such as --vrrp on a kernel without
// IPVS. It runs until Stop or Kill is called, or ctx is canceled.
func (h *Host) StartKeepalived(ctx context.Context, config string, args ...string) (*Keepalived, error) {
	return h.StartSilentKeepalived(ctx, nil, config, append([]string{"--log-console", "--log-detail"}, args...)...)
}

// StartSilentKeepalived is StartKeepalived without a log, whose cost would distort a measurement. wrapper is a command that
// runs keepalived, such as nsenter, or nil.
func (h *Host) StartSilentKeepalived(ctx context.Context, wrapper []string, config string, args ...string) (*Keepalived, error) {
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
	// Run in the foreground, and use private PID files. The default ones would allow only one keepalived across all
	// namespaces.
	//
	// Without a syslog daemon, syslog would write to /dev/console. If that is a serial port, the log of 50 instances stalls
	// a CPU for longer than a VRRP timeout.
	argv := []string{"keepalived", "--dont-fork", "--no-syslog",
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

// Stop sends SIGTERM to keepalived and waits for it to exit. keepalived removes its addresses and notifies its peers.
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

// Kill sends SIGKILL to all keepalived processes, to simulate a crash. Its addresses and its IPVS table stay in the kernel.
func (k *Keepalived) Kill() error {
	// The whole group, because a surviving child would notice that its parent died and clean up.
	if err := syscall.Kill(-k.cmd.Process.Pid, syscall.SIGKILL); err != nil {
		return fmt.Errorf("kill keepalived: %w", err)
	}
	<-k.ended
	return nil
}

// PID returns the ID of the main process, which leads the process group.
func (k *Keepalived) PID() int { return k.cmd.Process.Pid }

// Log returns what it has logged.
func (k *Keepalived) Log() string { return k.log.String() }

// WaitForLog waits until a log line contains text. If keepalived exits or ctx is canceled first, the error includes the log.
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
