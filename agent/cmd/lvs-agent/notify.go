package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/lvs-director/terraform-provider-lvs/agent"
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

// statusInterval is how often the service's status line is updated.
const statusInterval = time.Second

// stopTimeout is the unit's TimeoutStopSec. It covers all of a stop except withdraw_delay.
const stopTimeout = 30 * time.Second

// watchdogPeriod returns the time between two messages to a watchdog that waits for an interval at most. In an upgrade, the
// last message of one process and the first of the next one may be two periods apart.
func watchdogPeriod(interval time.Duration) time.Duration { return interval / 4 }

// notifyManager tells the service manager by sd_notify that the agent has started, that it is alive, and that it stops.
// The cause of ctx is why the agent ends.
func notifyManager(ctx context.Context, a agentHealth, log *slog.Logger) {
	notify := func(state string) {
		if _, err := daemon.SdNotify(false, state); err != nil {
			log.Warn("the service manager could not be told", "state", state, "error", err)
		}
	}
	select {
	case <-a.Started():
		notify(daemon.SdNotifyReady)
	case <-ctx.Done():
		return
	}
	defer func() {
		// Not if this process continues after a restore, because the service manager would kill it. Not after an
		// upgrade either, because another process is the service then.
		if why := context.Cause(ctx); !errors.Is(why, agent.ErrRestored) && !errors.Is(why, agent.ErrHandedOver) {
			notify(daemon.SdNotifyStopping)
			if delay := a.WithdrawDelay(); delay > 0 {
				notify(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", (delay + stopTimeout).Microseconds()))
			}
		}
	}()
	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil {
		log.Warn("the watchdog's interval cannot be read", "error", err)
	}
	var alive <-chan time.Time // nil without a watchdog
	if interval > 0 {
		ticker := time.NewTicker(watchdogPeriod(interval))
		defer ticker.Stop()
		alive = ticker.C
	}
	look := time.NewTicker(statusInterval)
	defer look.Stop()
	for last := ""; ; {
		if line := strings.ReplaceAll(strings.Join(a.Warnings(), "; "), "\n", " "); line != last {
			notify("STATUS=" + line)
			last = line
		}
		select {
		case <-alive:
			a.Alive() // blocks if the agent hangs, and the service manager then restarts it
			notify(daemon.SdNotifyWatchdog)
		case <-look.C:
		case <-ctx.Done():
			return
		}
	}
}
