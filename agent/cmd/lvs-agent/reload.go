package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	systemd "github.com/coreos/go-systemd/v22/daemon"
	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/control/reloadsocket"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
)

func reloadCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "reload PID",
		Short: "Reload a running agent's configuration, tokens and certificates",
		Long: "Reload a running agent's configuration, tokens and certificates.\n\n" +
			"systemctl reload lvs-agent runs this command. Unlike SIGHUP, it waits for the result, and exits with status 1\n" +
			"if a file is unusable. Run it as root or as the agent's user.",
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			pid, err := strconv.Atoi(args[0])
			if err != nil || pid <= 0 {
				return fmt.Errorf("%q is not a process ID: pass the agent's, or run systemctl reload lvs-agent", args[0])
			}

			result, err := reloadsocket.Request(cmd.Context(), pid)
			switch {
			case errors.Is(err, reloadsocket.ErrNotListening) && args[0] == os.Getenv("MAINPID"):
				// The agent runs without its socket if it could not open it.
				fmt.Fprintf(cmd.ErrOrStderr(), "warning: %v: sending SIGHUP; see the log for the result\n", err)
				return syscall.Kill(pid, syscall.SIGHUP)
			case errors.Is(err, reloadsocket.ErrNotListening):
				return fmt.Errorf("%w: pass the process ID of lvs-agent run", err)
			case err != nil:
				return err
			}

			if len(result.Pending) > 0 {
				fmt.Fprintln(cmd.ErrOrStderr(), "warning: these settings need an upgrade or a restart:", strings.Join(result.Pending, ", "))
			}
			if result.Error != "" {
				return errors.New(result.Error)
			}
			return nil
		},
	}
}

// serveReloads reloads the agent on SIGHUP and for lvs-agent reload, until stop is called.
func serveReloads(ctx context.Context, a *daemon.Agent, load func() (config.Config, error), log *slog.Logger) (stop func()) {
	var reloading sync.Mutex
	reload := func() reloadsocket.Result {
		reloading.Lock()
		defer reloading.Unlock()

		pending, err := a.ReloadFrom(ctx, load)
		logReload(slices.Clone(pending), err, log)
		if err != nil {
			return reloadsocket.Result{Pending: pending, Error: printableLines(err.Error())}
		}
		return reloadsocket.Result{Pending: pending}
	}

	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	go func() {
		for range hangup {
			_, _ = systemd.SdNotify(false, systemd.SdNotifyReloading+"\n"+monotonic())
			reload()
			_, _ = systemd.SdNotify(false, systemd.SdNotifyReady)
		}
	}()

	closeSocket, err := reloadsocket.Serve(reload)
	if err != nil {
		log.Warn("lvs-agent reload cannot reach this agent; SIGHUP still works", "error", err)
		closeSocket = func() {}
	}

	return func() {
		closeSocket()
		signal.Stop(hangup)
		close(hangup)
	}
}

// logReload logs the result of a reload.
func logReload(left []string, err error, log *slog.Logger) {
	if err != nil {
		log.Error("reload failed", "error", err)
	} else {
		log.Info("reloaded the configuration, certificates and tokens")
	}

	restart := slices.DeleteFunc(slices.Clone(left), func(name string) bool { return !config.TakesRestart(name) })
	if len(restart) > 0 {
		log.Warn("settings take effect when the agent is restarted", "settings", restart)
	}
	if upgrade := slices.DeleteFunc(left, config.TakesRestart); len(upgrade) > 0 {
		log.Warn("settings take effect with lvs-agent upgrade", "settings", upgrade)
	}
}

// monotonic returns the time of a reload in the service manager's format.
func monotonic() string {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // every Linux has this clock
	return fmt.Sprintf("MONOTONIC_USEC=%d", now.Nano()/1000)
}
