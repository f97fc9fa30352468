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
		Symptom: "the agent does not run, would not start again, or leaves the kernel alone",
		Remedy:  "what the finding says; then `systemctl enable --now lvs-agent`",
		find: func(_ context.Context, d *Director) (spec.Warnings, error) {
			f := spec.Warning{Object: spec.Subject{Name: "lvs-agent"}}
			switch {
			case d.Down != nil && d.Unstartable != nil:
				f.Message = "it does not answer, and would not start: " + d.Unstartable.Error()
				f.Fix = "mend that, then systemctl enable --now lvs-agent"
			case d.Unstartable != nil:
				f.Message = "it runs, and would not start again: " + d.Unstartable.Error()
				f.Fix = "mend that before the next restart; lvs-agent validate says whether it is done"
			case errors.Is(d.Down, fs.ErrNotExist) || errors.Is(d.Down, syscall.ECONNREFUSED):
				f.Message = "it does not run"
				f.Fix = "systemctl enable --now lvs-agent; if it ends again, journalctl -u lvs-agent says why"
			case d.Down != nil:
				f.Message = "it does not answer: " + d.Down.Error()
				f.Fix = "journalctl -u lvs-agent says what it does"
			case d.Status.Degraded != "":
				f.Message = "it changes nothing in the kernel and takes part in no election: " + d.Status.Degraded
				f.Fix = "lvs-agent restore --from BACKUP; without a backup, restore --empty and terraform apply right after it"
			default:
				return nil, nil
			}
			return spec.Warnings{f}, nil
		},
	}
}
