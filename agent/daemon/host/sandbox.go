package host

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// NewSandbox returns the sandbox for scripts and hooks, with the privileges from agent.hcl.
func NewSandbox(c config.Config) *sandbox.Sandbox {
	return sandbox.New(sandbox.Config{
		Directory: c.Scripts.Directory, User: c.Scripts.User, AllowInline: c.Scripts.AllowInline,
		Limits: sandbox.Limits{
			CPUTime: spec.Duration(c.Scripts.Limits.CPUTime), Memory: c.Scripts.Limits.Memory,
			Processes: c.Scripts.Limits.Processes,
		},
		Grants: grants(c),
	})
}

// grants are the program blocks of agent.hcl.
func grants(c config.Config) []sandbox.Grant {
	all := make([]sandbox.Grant, len(c.Programs))
	for i, p := range c.Programs {
		all[i] = sandbox.Grant{
			Program: p.Path, User: p.User, Capabilities: p.Capabilities, Arguments: p.Arguments,
			HostEnvironment: p.HostEnvironment, Place: p.Place, Mistake: p.Mistake,
		}
		for _, call := range p.Allow {
			all[i].Calls = append(all[i].Calls, sandbox.Call(call))
		}
	}
	return all
}

// UsePrograms makes the host report and reload the grants of a sandbox.
func (h *Host) UsePrograms(programs *sandbox.Sandbox) {
	others := h.Reload
	h.GrantErrors = programs.GrantErrors
	h.Reload = func(c config.Config) {
		programs.SetGrants(grants(c))
		others(c)
	}
}
