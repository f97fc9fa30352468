package doctor

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/container"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/process"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func unitDisabled() Cause {
	return Cause{
		Name:    "unit_disabled",
		Symptom: "Advice: the agent is running, but will be missing after a reboot, because its systemd unit is not enabled",
		Remedy:  "Run `systemctl enable lvs-agent`",
		Advises: true,
		find:    findUnitDisabled,
	}
}

func findUnitDisabled(ctx context.Context, d *Director) (spec.Warnings, error) {
	if d.Own == nil || container.Inside() {
		return nil, nil
	}
	agents, err := process.Agents()
	if err != nil {
		return nil, err
	}

	// A host may have the packaged unit, and run its agent in another way.
	agents = slices.DeleteFunc(agents, func(p process.Process) bool { return !p.InAgentService() })
	if len(agents) != 1 {
		return nil, nil
	}
	return d.checkUnitFile(ctx, agents[0].PID)
}

// checkUnitFile reports a unit that runs the process, and that systemd will not start at boot.
func (d *Director) checkUnitFile(ctx context.Context, pid int) (spec.Warnings, error) {
	output, err := d.Run(ctx, "systemctl", "show", "lvs-agent", "--property=MainPID,UnitFileState")
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	properties := map[string]string{}
	for line := range strings.Lines(string(output)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		properties[name] = value
	}
	if properties["MainPID"] != strconv.Itoa(pid) {
		return nil, nil
	}

	commands := []string{"systemctl enable lvs-agent"}
	state := properties["UnitFileState"]
	switch state {
	case "disabled", "linked":
	case "enabled-runtime":
		state = "enabled only for this boot"
	case "masked":
		commands = slices.Insert(commands, 0, "systemctl unmask lvs-agent")
	default:
		return nil, nil
	}

	return spec.Warnings{{
		Object:  spec.Subject{Name: "lvs-agent"},
		Message: "the agent is running, but its unit is " + state + ", so this director will be missing after a reboot",
		Fix:     spec.FixByRunning("run", commands...),
	}}, nil
}
