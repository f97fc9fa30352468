package agent

import (
	"context"
	"errors"

	"github.com/lvs-director/terraform-provider-lvs/agent/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// newSandbox returns what runs programs, with the rights that the agent's file gives them.
func newSandbox(c config.Config) *sandbox.Sandbox {
	return sandbox.New(sandbox.Config{
		Directory: c.Scripts.Directory, User: c.Scripts.User, AllowInline: c.Scripts.AllowInline,
		Limits: sandbox.Limits{
			CPUTime: spec.Duration(c.Scripts.Limits.CPUTime), Memory: c.Scripts.Limits.Memory,
			Processes: c.Scripts.Limits.Processes,
		},
		Grants: grants(c),
	})
}

// grants are the program blocks of the agent's file.
func grants(c config.Config) []sandbox.Grant {
	all := make([]sandbox.Grant, len(c.Programs))
	for i, p := range c.Programs {
		all[i] = sandbox.Grant{
			Program: p.Path, User: p.User, Capabilities: p.Capabilities, Arguments: p.Arguments,
			Place: p.Place, Mistake: p.Mistake,
		}
		for _, call := range p.Allow {
			all[i].Calls = append(all[i].Calls, sandbox.Call(call))
		}
	}
	return all
}

// CheckPrograms reports the program blocks of a configuration that cannot work on this machine, in the agent's service.
func CheckPrograms(ctx context.Context, c config.Config) error {
	if c.Dataplane == config.DataplaneMemory { // it runs none
		return nil
	}
	return errors.Join(newSandbox(c).GrantErrorsOfService(ctx)...)
}

// setPrograms puts the program blocks of another configuration into effect, from the next run of each program on.
func (a *Agent) setPrograms(c config.Config) {
	if a.plane.programs == nil {
		return
	}
	a.plane.programs.SetGrants(grants(c))
	for _, warning := range a.programWarnings() {
		a.logWarning(warning)
	}
}

// programWarnings returns the program blocks that cannot work.
func (a *Agent) programWarnings() (all spec.Warnings) {
	if a.plane.programs == nil {
		return nil
	}
	for _, err := range a.plane.programs.GrantErrors() {
		all = append(all, spec.Warning{Code: spec.WarningProgramUnusable, Message: err.Error()})
	}
	return all
}
