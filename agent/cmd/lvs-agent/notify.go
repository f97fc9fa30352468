package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	systemd "github.com/coreos/go-systemd/v22/daemon"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
)

// agentHealth is what notifyManager needs of an agent.
type agentHealth interface {
	// Started is closed when the agent has started.
	Started() <-chan struct{}
	// Alive returns unless the agent hangs.
	Alive()
	// Warnings returns the current warnings.
	Warnings() []string
	// WithdrawDelay returns how long a stop waits for routers.
	WithdrawDelay() time.Duration
}

// stopTimeout is the unit's TimeoutStopSec. It covers all of a stop except withdraw_delay and the wait for connections.
const stopTimeout = 30 * time.Second

// extendStopBy returns the message that adds a wait to the time in which the agent has to stop.
func extendStopBy(wait time.Duration) string {
	return fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", (wait + stopTimeout).Microseconds())
}

// stopExtender returns daemon.Supervisor.ExtendStop.
func stopExtender(log *slog.Logger) func(time.Duration) {
	if os.Getenv("NOTIFY_SOCKET") == "" {
		return nil
	}
	return func(wait time.Duration) { notify(extendStopBy(wait), log) }
}

func notify(state string, log *slog.Logger) {
	if _, err := systemd.SdNotify(false, state); err != nil {
		log.Warn("cannot notify the service manager", "state", state, "error", err)
	}
}

// watchdogPeriod returns the time between two messages to a watchdog that waits for an interval at most. In an upgrade, the
// last message of one process and the first of the next one may be two periods apart.
func watchdogPeriod(interval time.Duration) time.Duration {
	return min(interval/4, housekeeping.Interval)
}

// notifyManager sends the ready, watchdog and stopping messages of sd_notify. The cause of ctx is the reason for stopping.
func notifyManager(ctx context.Context, a agentHealth, log *slog.Logger) {
	if os.Getenv("NOTIFY_SOCKET") == "" {
		return
	}

	select {
	case <-a.Started():
		notify(systemd.SdNotifyReady, log)
	case <-ctx.Done():
		return
	}

	defer func() {
		// Not if this process continues after a restore, because the service manager would kill it. Not after an
		// upgrade either, because another process is the service then.
		why := context.Cause(ctx)
		serviceContinues := errors.Is(why, daemon.ErrRestored) || errors.Is(why, daemon.ErrHandedOver)
		if !serviceContinues {
			notify(systemd.SdNotifyStopping, log)
			if delay := a.WithdrawDelay(); delay > 0 {
				notify(extendStopBy(delay), log)
			}
		}
	}()

	interval, err := systemd.SdWatchdogEnabled(false)
	if err != nil {
		log.Warn("cannot read the watchdog interval", "error", err)
	}
	period := housekeeping.Interval
	if interval > 0 {
		period = watchdogPeriod(interval)
	}

	for last := ""; ; {
		if line := strings.ReplaceAll(strings.Join(a.Warnings(), "; "), "\n", " "); line != last {
			notify("STATUS="+line, log)
			last = line
		}

		select {
		case <-housekeeping.Next(period):
		case <-ctx.Done():
			return
		}

		if interval > 0 {
			a.Alive() // blocks if the agent hangs, and the service manager then restarts it
			notify(systemd.SdNotifyWatchdog, log)
		}
	}
}
