package doctor

import (
	"context"
	"errors"
	"io/fs"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func agentDown() Cause {
	return Cause{
		Name:    "agent_down",
		Symptom: "The agent is not running, would fail to restart, or is degraded",
		Remedy:  "Follow the finding, then run `systemctl enable --now lvs-agent`",
		find:    findAgentDown,
	}
}

func findAgentDown(_ context.Context, d *Director) (spec.Warnings, error) {
	f := spec.Warning{Object: spec.Subject{Name: "lvs-agent"}}
	switch {
	case d.Down != nil && d.Unstartable != nil:
		f.Message = "the agent is not responding and would fail to start: " + d.Unstartable.Error()
		f.Fix = spec.FixByRunning("fix that, then run", "systemctl enable --now lvs-agent")
	case d.Unstartable != nil:
		f.Message = "the agent is running but would fail to restart: " + d.Unstartable.Error()
		f.Fix = spec.FixByRunning("fix that before the next restart, and confirm with", "lvs-agent validate")
	case errors.Is(d.Down, fs.ErrNotExist) || errors.Is(d.Down, syscall.ECONNREFUSED):
		f.Message = "the agent is not running"
		f.Fix = spec.FixByRunning("to start it and see why it stopped, run", "systemctl enable --now lvs-agent", "journalctl -u lvs-agent")
	case d.Down != nil:
		f.Message = "the agent is not responding: " + d.Down.Error()
		f.Fix = spec.FixByRunning("to read its log, run", "journalctl -u lvs-agent")
	case d.Status.Degraded != "":
		f.Message = "the agent is degraded, so it does not change the kernel or join VRRP elections: " + d.Status.Degraded
		f.Fix = spec.FixByRunning("without a backup, restore with --empty and apply immediately; otherwise run", "lvs-agent restore --from BACKUP")
	default:
		return nil, nil
	}
	return spec.Warnings{f}, nil
}
