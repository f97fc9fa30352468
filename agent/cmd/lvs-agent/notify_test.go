package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
)

// Not parallel, because it changes the environment and signals itself.
func TestServiceManagerIsNotified(t *testing.T) {
	dir := t.TempDir()
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(dir, "notify"), Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = manager.Close() })
	t.Setenv("NOTIFY_SOCKET", filepath.Join(dir, "notify"))
	t.Setenv("WATCHDOG_USEC", "200000")
	t.Setenv("WATCHDOG_PID", fmt.Sprint(os.Getpid()))
	file := filepath.Join(dir, "agent.hcl")
	if err := os.WriteFile(
		file,
		fmt.Appendf(nil, "dataplane = \"memory\"\nlisten = \"unix://%s/agent.sock\"\n", dir),
		0o600,
	); err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		root := rootCommand()
		root.SetArgs([]string{"run", "--config", file})
		ended <- root.ExecuteContext(ctx)
	}()
	wait := func(want string) {
		t.Helper()
		buffer := make([]byte, 1024)
		_ = manager.SetReadDeadline(time.Now().Add(20 * time.Second))
		for {
			n, err := manager.Read(buffer)
			if err != nil {
				t.Fatalf("waited in vain for %s: %v", want, err)
			}
			if strings.HasPrefix(string(buffer[:n]), want) {
				return
			}
		}
	}
	wait("READY=1")
	wait("WATCHDOG=1")
	if err := syscall.Kill(os.Getpid(), syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	wait("RELOADING=1\nMONOTONIC_USEC=")
	wait("READY=1")
	stop()
	wait("STOPPING=1")
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestWatchdogBearsAnUpgradeBetweenTwoMessages(t *testing.T) {
	t.Parallel()
	const interval = 30 * time.Second
	if silence := 2 * watchdogPeriod(interval); silence > interval*3/4 {
		t.Errorf("it may hear nothing for %s, and ends the agent after %s", silence, interval)
	}
}

// healthyAgent is a healthy agent.
type healthyAgent struct {
	started  chan struct{}
	warnings func() []string
	delay    time.Duration
}

func (a healthyAgent) Started() <-chan struct{}     { return a.started }
func (a healthyAgent) WithdrawDelay() time.Duration { return a.delay }
func (a healthyAgent) Alive()                       {}
func (a healthyAgent) Warnings() []string           { return a.warnings() }

// Not parallel, because it changes the environment.
func TestServiceStatusContainsWarnings(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notify")
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = manager.Close() })
	t.Setenv("NOTIFY_SOCKET", path)
	started := make(chan struct{})
	close(started)
	var fixed atomic.Bool
	a := healthyAgent{started, func() []string {
		if fixed.Load() {
			return nil
		}
		return []string{"the port is in use", "a certificate ends"}
	}, time.Minute}
	ctx, end := context.WithCancel(t.Context())
	defer end()
	notified := make(chan struct{})
	go func() {
		defer close(notified)
		notifyManager(ctx, a, slog.New(slog.DiscardHandler))
	}()
	buffer := make([]byte, 1024)
	_ = manager.SetReadDeadline(time.Now().Add(20 * time.Second))
	for _, want := range []string{"READY=1", "STATUS=the port is in use; a certificate ends", "STATUS=", "STOPPING=1", "EXTEND_TIMEOUT_USEC=90000000"} {
		n, err := manager.Read(buffer)
		if got := string(buffer[:n]); err != nil || got != want {
			t.Fatalf("told %q (%v), want %q", got, err, want)
		}
		fixed.Store(want != "READY=1")
		if want == "STATUS=" {
			end()
		}
	}
	<-notified
}

// Not parallel, because it changes the environment.
func TestServiceManagerIsNotifiedOfAStopOnlyOnExit(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notify")
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = manager.Close() })
	t.Setenv("NOTIFY_SOCKET", path)
	started := make(chan struct{})
	close(started)
	for _, tt := range []struct {
		name  string
		cause error
		want  []string
	}{
		{"the agent was told to stop", nil, []string{"READY=1", "STOPPING=1"}},
		{"the agent failed", errors.New("no more sockets"), []string{"READY=1", "STOPPING=1"}},
		{"the state was restored", daemon.ErrRestored, []string{"READY=1"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			ctx, end := context.WithCancelCause(t.Context())
			notified := make(chan struct{})
			go func() {
				defer close(notified)
				notifyManager(ctx, healthyAgent{started, func() []string { return nil }, 0}, slog.New(slog.DiscardHandler))
			}()
			buffer := make([]byte, 1024)
			var got []string
			read := func(timeout time.Duration) {
				_ = manager.SetReadDeadline(time.Now().Add(timeout))
				if n, err := manager.Read(buffer); err == nil {
					got = append(got, string(buffer[:n]))
				}
			}
			read(20 * time.Second)
			end(tt.cause)
			<-notified
			read(50 * time.Millisecond) // earlier messages have arrived by now
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("told (-want +got):\n%s", diff)
			}
		})
	}
}
