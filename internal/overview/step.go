package overview

import (
	"cmp"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const terraformHost = "the Terraform host"

// Instruction returns the words before the command of a step. They name the host, and end with a colon.
func Instruction(s spec.Step) string {
	host := s.Host
	if s.Terraform {
		host = terraformHost
	}

	switch {
	case s.Condition != "":
		return s.Condition + ", run on " + host + ":"
	case s.Advice != "":
		return s.Advice + ". For details, run on " + host + ":"
	}
	return "on " + host + ", run:"
}

func runDoctor(advice string, hosts ...string) spec.Step {
	return spec.Inspect(advice, spec.DoctorCommand).On(listOf(hosts))
}

func undoFailover(condition, host, name string) spec.Step {
	return spec.Offer(condition, "lvs-agent failover --undo "+name).On(host)
}

// stepFor returns the step of a problem on some hosts.
func stepFor(w spec.Warning, hosts ...string) spec.Step {
	host := cmp.Or(w.Step.Host, listOf(hosts))

	isSafe := w.Step.Effect == spec.Reads || w.Step.Effect == spec.Repairs
	if w.Step.Command != "" && (isSafe || w.Step.Condition != "") {
		return w.Step.On(host)
	}

	// The problem has no command, or a risky one without its condition. The command of its code is safe.
	advice := nameHost(w.Step.Advice, host)
	w.Step = spec.Step{}
	step := w.WithStep().Step
	step.Advice = advice
	return step.On(host)
}

// checkCommand returns the command that shows why a check fails on a director. Only the agent's verdict has it, because a status
// lacks the configuration.
func checkCommand(c spec.Cluster, director string, object spec.Subject) string {
	if c.Serving != nil {
		for _, check := range c.Serving.FailingChecks {
			if check.Director == director && check.Object == object {
				return check.Step.Command
			}
		}
	}
	return spec.AgentLogCommand
}

// nameHost replaces the words with which a text refers to its director, because the reader may be logged in to another one.
func nameHost(text, host string) string {
	return strings.NewReplacer("that director", host, "this director", host).Replace(text)
}
