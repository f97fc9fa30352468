package probe

import (
	"context"
	"os"

	"github.com/godbus/dbus/v5"
)

// IsShuttingDown reports whether systemd is shutting the host down.
func (u *Units) IsShuttingDown(ctx context.Context) (bool, error) {
	conn, err := u.connect(ctx)
	if err != nil {
		return false, err
	}

	var state string
	err = conn.Object(systemdService, systemdPath).CallWithContext(ctx, busProperties+".Get", 0, systemdManager, "SystemState").Store(&state)
	return state == "stopping", err
}

// IsRestarting reports whether systemd is restarting a service whose main process is this one.
func (u *Units) IsRestarting(ctx context.Context) (bool, error) {
	conn, err := u.connect(ctx)
	if err != nil {
		return false, err
	}
	property := func(object dbus.ObjectPath, kind, name string) *dbus.Call {
		return conn.Object(systemdService, object).CallWithContext(ctx, busProperties+".Get", 0, systemdService+"."+kind, name)
	}

	var unit dbus.ObjectPath
	pid, manager := uint32(os.Getpid()), conn.Object(systemdService, systemdPath)
	if err := manager.CallWithContext(ctx, systemdManager+".GetUnitByPID", 0, pid).Store(&unit); err != nil {
		return false, err
	}

	// The restart of another supervisor's unit does not prove that this program will run again.
	var mainPID uint32
	if err := property(unit, "Service", "MainPID").Store(&mainPID); err != nil || mainPID != pid {
		return false, err
	}

	var job struct {
		ID   uint32
		Path dbus.ObjectPath
	}
	if err := property(unit, "Unit", "Job").Store(&job); err != nil || job.ID == 0 {
		return false, err
	}

	// systemd turns a try-restart of a running unit into a restart.
	var jobType string
	err = property(job.Path, "Job", "JobType").Store(&jobType)
	return jobType == "restart", err
}

// UnitStatus has the states of a unit, as systemctl list-units prints them.
type UnitStatus struct {
	Load, Active string
	// Job is the type of the queued job, or "".
	Job string
}

// Status returns the status of a unit, and a channel that is closed at its next change.
func (u *Units) Status(ctx context.Context, name string) (_ UnitStatus, changed <-chan struct{}, _ error) {
	changed = u.NextChange(name)
	state, err := u.state(ctx, name)
	return UnitStatus{Load: state.load, Active: state.active, Job: state.job}, changed, err
}
