// Package shutdownunit warns if a shutdown would not wait for open connections. systemd runs lvs-agent evacuate when it stops
// lvs-agent-shutdown.service, and so only if that unit is active. The package changes nothing.
package shutdownunit

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	unit = "lvs-agent-shutdown.service"

	queryTimeout = 5 * time.Second
	// queryInterval covers the changes that systemd does not signal, such as a new unit file.
	queryInterval = time.Minute
	// bootTime is how long the unit may wait for the rest of the boot.
	bootTime = 5 * time.Minute
)

// Systemd is a *probe.Units.
type Systemd interface {
	Status(ctx context.Context, unit string) (_ probe.UnitStatus, changed <-chan struct{}, _ error)
}

// Watcher follows the unit. The zero value has no warnings.
type Watcher struct {
	warning atomic.Pointer[spec.Warning]
}

// Warnings returns the result of the last query that systemd has responded to. It does not block.
func (w *Watcher) Warnings() spec.Warnings {
	if warning := w.warning.Load(); warning != nil {
		return spec.Warnings{*warning}
	}
	return nil
}

// Run works until the context is done. It queries systemd only while isNeeded returns true.
func (w *Watcher) Run(ctx context.Context, systemd Systemd, isNeeded func() bool) {
	began := time.Now()
	for {
		var changed <-chan struct{}
		period := housekeeping.Interval
		if isNeeded() {
			changed, period = w.query(ctx, systemd, time.Since(began)), queryInterval
		} else {
			w.warning.Store(nil)
		}

		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-housekeeping.Next(period):
		}
	}
}

func (w *Watcher) query(ctx context.Context, systemd Systemd, uptime time.Duration) (changed <-chan struct{}) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	// An unresponsive systemd is no evidence of trouble, or of its end.
	status, changed, err := systemd.Status(ctx, unit)
	if err == nil {
		w.warning.Store(warningFor(status, uptime))
	}
	return changed
}

// warningFor returns nil unless the unit needs an operator. uptime is that of the agent.
func warningFor(s probe.UnitStatus, uptime time.Duration) *spec.Warning {
	warn := func(problem, instruction string, step spec.Step) *spec.Warning {
		return &spec.Warning{
			Code:    spec.WarningShutdownUnitInactive,
			Object:  spec.Subject{Name: unit},
			Message: "a reboot would break open connections despite drain_timeout, because " + unit + " " + problem,
			Fix:     spec.FixByRunning(instruction, step.Command),
			Step:    step,
		}
	}
	enable := spec.Repair("systemctl enable --now lvs-agent-shutdown")

	switch {
	case s.Active != "inactive" && s.Active != "failed":
		return nil
	case s.Load == "masked":
		// That is an explicit request.
		return nil
	case s.Load == "not-found":
		enable.Condition = "after copying it from the release's packaging directory to /etc/systemd/system"
		return warn("is not installed", "copy it from the release's packaging directory to /etc/systemd/system, and run", enable)
	case s.Job == "":
		return warn("is not active", "run", enable)
	case uptime > bootTime:
		return warn("still waits for the boot to finish", "to find the unit that delays the boot, run", spec.Inspect("find the unit that delays the boot", "systemctl list-jobs"))
	}
	return nil
}
