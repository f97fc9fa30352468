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

// stepFor completes the step of a problem on some hosts. Without a command of its own, it gets one that shows more.
func (d diagnosis) stepFor(w spec.Warning, hosts ...string) spec.Step {
	step := w.Step.On(cmp.Or(w.Step.Host, listOf(hosts)))
	isSafe := step.Effect == spec.Reads || step.Effect == spec.Repairs
	if step.Command != "" && (isSafe || step.Condition != "") {
		return step
	}

	advice := nameHost(cmp.Or(step.Advice, abridge(w.Fix)), step.Host)
	return spec.Inspect(advice, d.inspection(w, hosts[0])).On(step.Host)
}

// inspection returns a command that shows more about a problem than the status does.
func (d diagnosis) inspection(w spec.Warning, host string) string {
	for _, check := range d.Serving.FailingChecks {
		if check.Director == host && check.Code == w.Code && check.Object == w.Object {
			return check.Step.Command
		}
	}

	if w.Reason == spec.ReasonNotRecent {
		return spec.AgentLogCommand // doctor sees only the present
	}

	switch w.Code {
	case spec.WarningAdvertsBlocked, spec.WarningOtherRouters, spec.WarningSyncBlocked,
		spec.WarningVIPNotAccepted, spec.WarningNotForwarded:
		// Doctor reads the firewall, captures adverts, and probes the VIP.
		return spec.DoctorCommand
	case spec.WarningNeighborLost, spec.WarningDuplicateAddress:
		return "ip neighbor"
	case spec.WarningNoRoute:
		return "ip route show table all"
	}

	// Commands without a step, such as those of an older agent, have an unknown effect. Doctor prints them with their conditions.
	if _, commands := w.Parts(); len(commands) > 0 {
		return spec.DoctorCommand
	}
	return spec.AgentLogCommand
}

// abridge returns the first clause of a fix, for display. Later ones have alternatives and background, and the last one
// introduces any commands.
func abridge(fix string) string {
	instruction, _, hasCommands := strings.Cut(fix, "\n")
	advice, _, hasMore := strings.Cut(instruction, "; ")
	if hasCommands && !hasMore {
		return ""
	}
	return advice
}

// nameHost replaces the words with which a text refers to its director, because the reader may be logged in to another one.
func nameHost(text, host string) string {
	return strings.NewReplacer("that director", host, "this director", host).Replace(text)
}
