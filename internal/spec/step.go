package spec

import (
	"regexp"
	"strings"
)

// Step is the first thing to do about a problem. The component that finds the problem sets it.
type Step struct {
	Advice    string `json:"advice,omitempty" doc:"what to do by hand; the command then shows the details"`
	Condition string `json:"condition,omitempty" doc:"when or why to run the command, and what it costs"`
	Host      string `json:"host,omitempty" doc:"the director on which to run the command; defaults to the one that has the problem"`
	Terraform bool   `json:"terraform,omitzero" doc:"the command runs on the Terraform host instead"`
	Command   string `json:"command,omitempty" doc:"one shell command"`
	Effect    Effect `json:"effect,omitempty" doc:"of the command: reads, repairs, or needs_decision, which must be shown with its condition"`
}

// Effect is what the command of a Step can do to clients and data.
type Effect string

// The effects.
const (
	// Reads changes nothing.
	Reads Effect = "reads"
	// Repairs loses neither traffic nor data, even if an operator pastes it without reading on.
	Repairs Effect = "repairs"
	// NeedsDecision can do harm unless its condition holds, which only the operator knows.
	NeedsDecision Effect = "needs_decision"
)

// Commands that only read.
const (
	DoctorCommand    = "lvs-agent doctor"
	AgentLogCommand  = "journalctl -u lvs-agent -n 50"
	ListenersCommand = "ss -lntup"
)

var plainWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// ShellCommand joins the words of a command, and quotes those that a shell would interpret.
func ShellCommand(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		if !plainWord.MatchString(word) {
			word = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		quoted[i] = word
	}
	return strings.Join(quoted, " ")
}

// Inspect returns a step whose command changes nothing. advice may be empty.
func Inspect(advice, command string) Step {
	return Step{Advice: advice, Command: command, Effect: Reads}
}

// Repair returns a step whose command is always safe.
func Repair(command string) Step { return Step{Command: command, Effect: Repairs} }

// Offer returns a step whose command is right only under a condition, such as "unless d1 is in maintenance".
func Offer(condition, command string) Step {
	return Step{Condition: condition, Command: command, Effect: NeedsDecision}
}

// ApplyAgain is the step for directors that differ from the configuration. It is safe, because Terraform prompts first.
func ApplyAgain() Step { return Step{Terraform: true, Command: "terraform apply", Effect: Repairs} }

// On returns the step for a director other than the one that has the problem.
func (s Step) On(director string) Step {
	s.Host = director
	return s
}
