package overview

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Step is what to do next. The Instruction names a host and ends with a colon, and the Command is safe during an incident.
type Step struct {
	Instruction, Command string
}

// NeedsRoot reports whether the command runs on a director.
func (s Step) NeedsRoot() bool { return !strings.HasPrefix(s.Command, "terraform ") }

const terraformHost = "the Terraform host"

// safeCommands lose neither traffic nor data, even if an operator pastes them without reading on. terraform apply prompts first.
var safeCommands = []string{
	"lvs-agent doctor", "lvs-agent status", "lvs-agent catch-up", "lvs-agent hide-keys", "lvs-agent failover --undo",
	"systemctl status", "systemctl list-jobs", "systemctl start", "systemctl enable", "journalctl", "terraform plan", "terraform apply",
}

func isSafe(command string) bool {
	return slices.ContainsFunc(safeCommands, func(safe string) bool { return strings.HasPrefix(command+" ", safe+" ") })
}

// run returns the step of running a command on some hosts. advice may be empty.
func run(advice, command string, hosts ...string) Step {
	if advice == "" {
		return Step{"on " + listOf(hosts) + ", run:", command}
	}
	return Step{advice + ". For details, run on " + listOf(hosts) + ":", command}
}

func runDoctor(advice string, hosts ...string) Step { return run(advice, "lvs-agent doctor", hosts...) }

func undoFailover(condition, host, name string) Step {
	return Step{condition + ", run on " + host + ":", "lvs-agent failover --undo " + name}
}

// nameHost replaces the words with which a fix refers to its director, because the reader may be logged in to another one.
func nameHost(text, host string) string {
	return strings.NewReplacer("that director", host, "this director", host, "run there:", "run on "+host+":").Replace(text)
}

// follow turns the fix of a problem on some hosts into a step. Without one safe command, it adds a command that shows more.
func (d diagnosis) follow(fix string, hosts ...string) Step {
	host := listOf(hosts)
	instruction, commands, hasCommands := strings.Cut(fix, "\n")
	isOneCommand := hasCommands && !strings.Contains(commands, "\n")

	if isOneCommand && isSafe(commands) {
		step := Step{nameHost(instruction, host), commands}
		if !strings.Contains(step.Instruction, terraformHost) && d.named(step.Instruction) == "" {
			step.Instruction = "on " + host + ", " + step.Instruction
		}
		return step
	}

	// Later clauses have alternatives and background. The last one introduces the commands, which need a decision.
	advice, _, hasMore := strings.Cut(instruction, "; ")
	if hasCommands && !hasMore {
		advice = "" // doctor prints the whole fix
	}

	if unit := d.failedUnit(hosts[0]); unit != "" {
		return run(nameHost(advice, host), "systemctl status "+unit, hosts[0])
	}
	return runDoctor(nameHost(advice, host), host)
}

// unitFailure matches the result of a unit check. A script can print the same, so the name must be harmless in a shell.
var unitFailure = regexp.MustCompile(`^unit (\w[\w:.@-]*) `)

// failedUnit returns a systemd unit whose check fails on a host, or "".
func (d diagnosis) failedUnit(host string) string {
	for _, director := range d.Reachable() {
		if director.Name != host {
			continue
		}

		scripts := director.Status.CheckScripts
		for _, name := range slices.Sorted(maps.Keys(scripts)) {
			if found := unitFailure.FindStringSubmatch(scripts[name].Reason); found != nil && scripts[name].IsTrouble() {
				return found[1]
			}
		}
	}
	return ""
}

// named returns the first director that a text mentions, or "".
func (d diagnosis) named(text string) string {
	for word := range strings.FieldsSeq(text) {
		word = strings.TrimRight(strings.TrimSuffix(word, "'s"), ",:;")
		if slices.ContainsFunc(d.Directors, func(director spec.ClusterDirector) bool { return director.Name == word }) {
			return word
		}
	}
	return ""
}

// firstNamed is named, but defaults to the director that was queried.
func (d diagnosis) firstNamed(text string) string {
	return cmp.Or(d.named(text), d.Reachable()[0].Name)
}
